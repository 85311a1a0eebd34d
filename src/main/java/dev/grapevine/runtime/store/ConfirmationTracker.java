package dev.grapevine.runtime.store;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.Durations;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.cluster.QuorumView;
import dev.grapevine.runtime.support.CommandQueue;
import dev.grapevine.runtime.support.StoppedErrors;
import dev.grapevine.storage.StorageException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * Tracks calls that wait for other members: confirmed writes, {@code caughtUp} and {@code awaitConverged}. Calls can be
 * assembled and cancelled on any thread; everything else is confined to the event loop.
 */
public final class ConfirmationTracker {

    public static final String TOO_MANY_LINKS = "That needs links to more members than maxConnections"
            + " (grapevine.links.max-connections) allows. Raise it above the cluster's size on all members";

    private record Call(MonoSink<Effect.Confirmed> sink, String store, Replicas replicas, What condition) {}

    private final CommandQueue commands;
    private final Supplier<List<Member>> members;
    private final QuorumView quorum;
    /** Concurrent, because cancellation can come from any thread. */
    private final Map<Long, Call> calls = new ConcurrentHashMap<>();

    private Mono<Void> logged = Mono.empty();
    private Supplier<@Nullable Throwable> diskFailure = () -> null;
    private long lastId;
    private boolean closed;

    /**
     * Creates a tracker without pending calls.
     *
     * @param commands the queue of inputs to the core
     * @param members supplies the current members
     * @param quorum knows the expected cluster size and the absent members
     */
    public ConfirmationTracker(CommandQueue commands, Supplier<List<Member>> members, QuorumView quorum) {
        this.commands = commands;
        this.members = members;
        this.quorum = quorum;
    }

    /** Sets the wait after which this member's writes survive a kill, and the source of its disk's failure. */
    public void setStorage(Mono<Void> logged, Supplier<@Nullable Throwable> diskFailure) {
        this.logged = logged;
        this.diskFailure = diskFailure;
    }

    /**
     * Returns a call that waits until enough members meet a condition. It must be subscribed to on the event loop.
     *
     * @param store the store's name
     * @param replicas how many members are required
     * @param timeout the maximum time to wait
     * @param condition what to wait for
     * @return a {@code Mono} that completes, or fails with {@link NotConfirmedException} or {@link StorageException}
     */
    public Mono<Void> await(String store, Replicas replicas, Duration timeout, What condition) {
        check(timeout);
        return await(store, replicas, false, timeout, condition, request -> request)
                .then();
    }

    /** Like {@link #await}, for a write's wait under the read lease, or a renewal. Emits whether all granted a lease. */
    Mono<Boolean> awaitLease(String store, LeasedReader.Rule rule, Duration timeout, What condition) {
        Replicas replicas = rule == LeasedReader.Rule.NO_MAJORITY ? Replicas.to(1) : Replicas.majority();
        return await(store, replicas, rule == LeasedReader.Rule.LENIENT, timeout, condition, request -> request)
                .map(result -> result.verdict() == Effect.Confirmed.Verdict.LEASED);
    }

    /**
     * Like {@link #await(String, Replicas, Duration, What)}, for a number of members that depends on those present.
     */
    public Mono<Void> await(String store, IntUnaryOperator members, Duration timeout, What condition) {
        return await(
                        store,
                        Replicas.all(),
                        false,
                        timeout,
                        condition,
                        all -> new Input.Confirm(all.id(), store, members, false, false, condition, all.limit(), false))
                .then();
    }

    /**
     * Prepares a confirmed write, which catches up with other members, writes, and waits until they have the write.
     * A member that is a majority by itself waits at least for its log, which holds the only copy after a kill.
     *
     * @param store the store's name
     * @param replicas how many members are required
     * @param timeout the maximum time to wait
     * @param decision computes the writes when the core applies them
     * @return a function that turns a write into a call like that of {@link #await}
     */
    Function<Input.Write, Mono<Void>> confirmedWrite(
            String store, Replicas replicas, Duration timeout, Input.Update.Decision decision) {
        check(timeout);
        return write -> await(
                        store,
                        replicas,
                        false,
                        timeout,
                        What.WRITTEN,
                        request -> new Input.ConfirmedWrite(write.key(), new Input.Update(store, decision), request))
                .flatMap(result -> replicas.needsExpected() && result.by().isEmpty() ? logged : Mono.empty());
    }

    private void check(Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("The timeout must be positive, but was " + timeout);
        }
    }

    private Mono<Effect.Confirmed> await(
            String store,
            Replicas replicas,
            boolean isLenient,
            Duration timeout,
            What condition,
            Function<Input.Confirm, Input> input) {
        return Mono.create(sink -> {
            long id = ++lastId;
            calls.put(id, new Call(sink, TypedValue.name(store), replicas, condition));
            sink.onDispose(() -> calls.remove(id));
            Input.Confirm request = new Input.Confirm(
                    id,
                    store,
                    present -> replicas.of(present, quorum.expected()),
                    replicas.isOfAll(),
                    replicas.needsExpected(),
                    condition,
                    Durations.toNanos(timeout, Duration.ofDays(365).toNanos()),
                    isLenient);
            if (closed || !commands.accept(input.apply(request))) {
                sink.error(StoppedErrors.create());
            }
        });
    }

    /** Completes or fails a call with the core's verdict. */
    public void confirmed(Effect.Confirmed result) {
        Call call = calls.get(result.id());
        if (call == null) {
            return; // cancelled
        }
        if (result.verdict() == Effect.Confirmed.Verdict.LEASED || result.verdict() == Effect.Confirmed.Verdict.DONE) {
            call.sink.success(result);
        } else if (result.verdict() == Effect.Confirmed.Verdict.TOO_FEW_DISKS) {
            call.sink.error(notStored(call, result));
        } else {
            call.sink.error(notConfirmed(call, result));
        }
    }

    private StorageException notStored(Call call, Effect.Confirmed result) {
        Throwable own = diskFailure.get();
        String cause = own == null ? "Disks are full, have failed or hang; see the members' logs" : own.getMessage();
        return new StorageException(
                "The change of '" + call.store
                        + "' is in memory and may take effect, but too few disks have it (required: " + result.needed()
                        + "). " + cause,
                own);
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
                    case APPLIED, WRITTEN, WRITTEN_THEN_READ, VISIBLE, VISIBLE_AND_CAUGHT_UP ->
                        "The write to map '" + call.store
                                + "' was applied locally and will replicate, but was not confirmed";
                    case CAUGHT_UP, LATEST -> "Map '" + call.store + "' did not catch up";
                    case CONVERGED -> "Map '" + call.store + "' did not converge";
                };
        String cause =
                switch (result.verdict()) {
                    case RECOVERING ->
                        " in time. A recently started member does not count until it has synced with"
                                + " enough other members";
                    case NOT_STORED -> " in time. This member holds it in memory, but its disk is slow or has failed";
                    case UNORDERED -> ". Another member wrote the same key, and that write may win";
                    case TOO_MANY_LINKS -> ". " + TOO_MANY_LINKS;
                    default -> " in time";
                };
        boolean lacksVotes = result.verdict() == Effect.Confirmed.Verdict.RECOVERING
                || result.verdict() == Effect.Confirmed.Verdict.TOO_MANY_LINKS;
        String counts = ". Members required: " + result.needed() + "; confirmed: " + (confirmedBy.size() + 1) + " ("
                + names + ")";
        if (lacksVotes && confirmedBy.size() + 1 >= result.needed()) {
            counts += ", not all of which count";
        }
        int present = members.get().size();
        boolean isOutvoted = quorum.absence().voters() > 0 || !quorum.isMajority(present, present);
        if (call.replicas.needsExpected() && isOutvoted && !isLocalFailure(result.verdict())) {
            counts += ". " + quorum.explainNoMajority(present);
        }
        NotConfirmedException error = new NotConfirmedException(summary + cause + counts, confirmedBy, result.needed());
        if (result.verdict() == Effect.Confirmed.Verdict.TOO_MANY_LINKS) {
            error.initCause(new IllegalStateException(TOO_MANY_LINKS));
        }
        return error;
    }

    private static boolean isLocalFailure(Effect.Confirmed.Verdict verdict) {
        return verdict == Effect.Confirmed.Verdict.NOT_STORED || verdict == Effect.Confirmed.Verdict.UNORDERED;
    }

    /** Fails all pending and future calls because the node is stopping. */
    public void close() {
        closed = true;
        List.copyOf(calls.values()).forEach(call -> call.sink.error(StoppedErrors.create()));
    }
}
