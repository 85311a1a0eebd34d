package dev.grapevine.runtime.store;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/** Calls that wait for what other members have of a store. Confined to the node's thread, but for the making of such calls. */
public final class ConfirmationTracker {

    private record Call(MonoSink<Void> sink, String store, Replicas replicas, What condition) {}

    private final CommandQueue commands;
    private final Supplier<List<Member>> members;
    private final int expected;
    /** Whoever cancels does so from any thread. */
    private final Map<Long, Call> calls = new ConcurrentHashMap<>();

    private long lastId;
    private boolean closed;

    /**
     * Nobody waits.
     *
     * @param commands the way to the core
     * @param members those that are present
     * @param expected how many are expected, 0 if that is not known
     */
    public ConfirmationTracker(CommandQueue commands, Supplier<List<Member>> members, int expected) {
        this.commands = commands;
        this.members = members;
        this.expected = expected;
    }

    /**
     * Waits for members; to be subscribed to on the node's thread.
     *
     * @param store the store
     * @param replicas how many
     * @param limit how long at the most
     * @param what who is to have what
     * @return completes, or fails with {@link NotConfirmedException}
     */
    Mono<Void> await(String store, Replicas replicas, Duration timeout, What condition) {
        check(replicas, timeout);
        return await(store, replicas, timeout, condition, request -> request);
    }

    /**
     * Catches up with members, writes, and waits until they have the write.
     *
     * @param store the store
     * @param replicas how many
     * @param limit how long at the most
     * @param decision gives the writes when their time has come
     * @return makes a call of a write, as {@link #call}
     */
    Function<Input.Write, Mono<Void>> confirmedWrite(
            String store, Replicas replicas, Duration timeout, Input.Update.Decision decision) {
        check(replicas, timeout);
        return write -> await(
                store,
                replicas,
                timeout,
                What.WRITTEN,
                request -> new Input.ConfirmedWrite(write.key(), new Input.Update(store, decision), request));
    }

    private void check(Replicas replicas, Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("The time limit is positive, not " + timeout);
        }
        if (replicas.needsExpected() && expected == 0) {
            throw new IllegalStateException(
                    "Nobody knows what " + replicas + " is: set expectedMembers (grapevine.expected-members)");
        }
    }

    private Mono<Void> await(
            String store, Replicas replicas, Duration timeout, What condition, Function<Input.Confirm, Input> input) {
        return Mono.create(sink -> {
            long id = ++lastId;
            calls.put(id, new Call(sink, TypedValue.name(store), replicas, condition));
            sink.onDispose(() -> calls.remove(id));
            Input.Confirm request = new Input.Confirm(
                    id,
                    store,
                    present -> replicas.of(present, expected),
                    replicas.isOfAll(),
                    replicas.needsExpected(),
                    condition,
                    nanos(timeout));
            if (closed || !commands.accept(input.apply(request))) {
                sink.error(StoppedErrors.create());
            }
        });
    }

    private static long nanos(Duration timeout) {
        return timeout.compareTo(Duration.ofDays(365)) > 0
                ? Duration.ofDays(365).toNanos()
                : timeout.toNanos();
    }

    /** The core says how it ended. */
    public void confirmed(Effect.Confirmed result) {
        Call call = calls.get(result.id());
        if (call == null) {
            return; // cancelled
        }
        switch (result.verdict()) {
            case DONE -> call.sink.success();
            case LATE, RECOVERING, UNORDERED -> call.sink.error(notConfirmed(call, result));
            case NOT_KNOWN ->
                call.sink.error(new IllegalStateException("Beyond a full mesh nobody knows whether " + call.replicas
                        + " have the writes to map '" + call.store + "'; Replicas.to(n) can be waited for"));
        }
    }

    private NotConfirmedException notConfirmed(Call call, Effect.Confirmed result) {
        List<Member> confirmedBy = new ArrayList<>();
        for (Member member : members.get()) {
            if (result.by().contains(member.origin())) {
                confirmedBy.add(member);
            }
        }
        String names = Stream.concat(
                        Stream.of("this member"), confirmedBy.stream().map(Member::name))
                .collect(Collectors.joining(", "));
        String summary =
                switch (call.condition) {
                    case WRITTEN ->
                        "The write to map '" + call.store + "' stands and will spread, but was not confirmed";
                    case CAUGHT_UP -> "Map '" + call.store + "' did not catch up";
                    case CONVERGED -> "Map '" + call.store + "' did not converge";
                };
        String cause =
                switch (result.verdict()) {
                    case RECOVERING ->
                        " in time. A recently started member does not count until it has synced with enough other members";
                    case UNORDERED -> ". Another member wrote the same key, and that write may win";
                    default -> " in time";
                };
        String counts = ". Members required: " + result.needed() + "; confirmed: " + (confirmedBy.size() + 1) + " ("
                + names + ")";
        return new NotConfirmedException(summary + cause + counts, confirmedBy, result.needed());
    }

    /** The node stops: nobody answers any more. */
    public void close() {
        closed = true;
        List.copyOf(calls.values()).forEach(call -> call.sink.error(StoppedErrors.create()));
    }
}
