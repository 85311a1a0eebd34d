package dev.grapevine.swarm;

import static dev.grapevine.history.RegisterCall.UNKNOWN;

import dev.grapevine.codec.Codecs;
import dev.grapevine.history.RegisterCall;
import dev.grapevine.replicated.AtomicCallException;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.storage.StorageException;
import dev.grapevine.swarm.AtomicKeyHistory.Call;
import dev.grapevine.swarm.AtomicKeyHistory.Lifetime;
import dev.grapevine.swarm.AtomicKeyHistory.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Makes one call of the {@link AtomicMapWorkload}, and translates its result into a call on a register. */
@NullMarked
final class AtomicCaller {

    private static final long TIMEOUT = 10_000;
    private static final long TIME_TO_LIVE = 3_000;

    /** A call that loses several rounds backs off for up to 400 ms each time. */
    private static final long CONTENDED = 2 * Workload.PROMPT;

    private final AtomicMapWorkload workload;
    private final SwarmRun run;
    private final AtomicKeyHistory history;
    private final String key;
    private final AtomicMap<String, String> map;
    private final SimulationRandom random;
    private final Call call;

    /** The call's own time to live, if it sets one. */
    private final @Nullable Duration ttl;

    private boolean cancels;

    AtomicCaller(AtomicMapWorkload workload, Instance instance, AtomicKeyHistory history, SimulationRandom random) {
        this.workload = workload;
        this.history = history;
        this.random = random;
        run = workload.run;
        key = history.key;
        AtomicMapOptions options = AtomicMapOptions.defaults();
        map = instance.node.atomicMap(
                history.map,
                Codecs.utf8(),
                Replicas.majority(),
                history.expires ? options.withTimeToLive(Duration.ofMillis(TIME_TO_LIVE)) : options);
        call = new Call(instance, workload.now());
        ttl = history.expires && random.nextBoolean() ? Duration.ofMillis(random.nextLong(1, 8_000)) : null;
    }

    void callAny() {
        cancels = random.nextInt(16) == 0;
        // The checker's cost is exponential in the concurrent writes whose results do not show their order.
        boolean isCrowded = history.inFlight(call.caller) >= 2;
        switch (random.nextInt(history.map.equals(AtomicMapWorkload.COUNTER) || isCrowded ? 5 : 12)) {
            case 0, 1 -> get();
            case 2, 3, 4 -> update(false);
            case 5 -> update(true);
            case 6 -> put();
            case 7 -> putIfAbsent();
            case 8, 9 -> compareAndSet();
            case 10 -> remove();
            default -> getAndRemove();
        }
    }

    void get() {
        submit(map.get(key), value -> {
            history.wasLastReadAbsent = value == null;
            return read(value);
        });
    }

    private void put() {
        Version next = create(null);
        RegisterCall<Version> effect = call.may("put " + next, held -> true, next);
        submit(ttl == null ? map.put(key, next.payload()) : map.put(key, next.payload(), ttl), done -> effect);
    }

    private void putIfAbsent() {
        Version next = create(null);
        RegisterCall<Version> effect = maySwap(null, next);
        submit(
                ttl == null ? map.putIfAbsent(key, next.payload()) : map.putIfAbsent(key, next.payload(), ttl),
                existing -> existing == null ? effect : read(existing));
    }

    private void compareAndSet() {
        List<Version> seen = history.seen;
        Version expected = seen.isEmpty() || random.nextInt(3) == 0 ? null : seen.get(seen.size() - 1);
        Version next = random.nextInt(4) == 0 ? null : create(expected);
        RegisterCall<Version> effect = maySwap(expected, next);
        String from = expected == null ? null : expected.payload();
        String to = next == null ? null : next.payload();
        submit(
                ttl == null ? map.compareAndSet(key, from, to) : map.compareAndSet(key, from, to, ttl),
                isSet -> Objects.requireNonNull(isSet)
                        ? found(expected, effect)
                        : RegisterCall.mismatch(call.start, UNKNOWN, expected));
    }

    /** Each run of the function writes a version of its own, so the result shows which run has taken effect. */
    private void update(boolean removes) {
        boolean refuses = random.nextInt(8) == 0;
        List<@Nullable Version> arguments = new ArrayList<>();
        Map<String, @Nullable Version> predecessors = new HashMap<>();
        Function<@Nullable String, @Nullable String> function = value -> {
            if (refuses) {
                throw new Refusal(value);
            }
            Version held = version(value);
            Version next = removes ? null : create(held);
            arguments.add(held);
            maySwap(held, next);
            if (next == null) {
                return null;
            }
            predecessors.put(next.payload(), held);
            return next.payload();
        };
        submit(
                (ttl == null ? map.update(key, function) : map.update(key, function, ttl))
                        .onErrorResume(Refusal.class, refusal -> Mono.justOrEmpty(refusal.getMessage())),
                value -> {
                    if (refuses) {
                        return read(value);
                    }
                    Version held = predecessors.get(value);
                    return value == null
                            ? call.may("update to null", arguments::contains, null)
                            : found(held, maySwap(held, version(value)));
                });
    }

    void remove() {
        RegisterCall<Version> effect = call.may("remove", Objects::nonNull, null);
        submit(map.remove(key), had -> Objects.requireNonNull(had) ? effect : read(null));
    }

    private void getAndRemove() {
        call.may("remove", Objects::nonNull, null);
        submit(
                map.getAndRemove(key),
                value -> value == null ? read(null) : found(version(value), maySwap(version(value), null)));
    }

    private RegisterCall<Version> maySwap(@Nullable Version expected, @Nullable Version next) {
        return call.may("swap " + expected + " for " + next, held -> Objects.equals(held, expected), next);
    }

    private RegisterCall<Version> read(@Nullable String value) {
        return found(version(value), RegisterCall.read(call.start, UNKNOWN, version(value)));
    }

    private RegisterCall<Version> found(@Nullable Version version, RegisterCall<Version> result) {
        see(version);
        Lifetime lifetime = version == null ? null : version.lifetime();
        if (lifetime != null) {
            long overdue = call.start - lifetime.firstSeenAt - lifetime.millis - run.clockSkew();
            run.audit.check(
                    "an atomic key expires",
                    overdue <= 0,
                    () -> key + ": " + result + " of " + call.caller + " was " + overdue + " ms late",
                    run.clocks.upToError(overdue, lifetime.start));
        }
        return result;
    }

    private void see(@Nullable Version version) {
        if (version != null && !workload.isVoid(history)) {
            history.seen.add(version);
        }
        if (version != null && version.lifetime() != null) {
            version.lifetime().firstSeenAt = Math.min(version.lifetime().firstSeenAt, workload.now());
        }
    }

    private Version create(@Nullable Version replaced) {
        Lifetime lifetime = replaced == null ? null : replaced.lifetime();
        if (history.expires && (ttl != null || replaced == null)) {
            Lifetime own = new Lifetime(call.start, ttl == null ? TIME_TO_LIVE : ttl.toMillis());
            long end = own.start + own.millis - run.clockSkew();
            workload.after(
                    Math.max(0, end - workload.now()), () -> own.earliestEnd = end - run.clocks.errorSince(own.start));
            lifetime = own;
        }
        int number = workload.versions.size();
        Version version = new Version(number, workload.payload(number, random), lifetime);
        workload.versions.add(version);
        return version;
    }

    /** Once the key's history is void, the calls in flight stay in doubt, and later ones are not checked. */
    private <T> void submit(Mono<T> pending, Function<@Nullable T, RegisterCall<Version>> meaning) {
        if (!workload.isVoid(history)) {
            history.calls.add(call);
        }
        Mono<T> recorded = pending.doOnSuccess(value -> {
                    RegisterCall<Version> result = meaning.apply(value).withEnd(workload.now());
                    see(result.written());
                    call.result = workload.isVoid(history) ? null : result;
                    workload.succeeded(call.caller, history, result.writes(), random);
                })
                .doOnError(error -> {
                    Throwable failure = error instanceof StorageException ? error.getCause() : error;
                    if (failure instanceof AtomicCallException ofCall) {
                        failed(ofCall);
                    }
                })
                .doFinally(signal -> call.endedAt = workload.now());
        workload.callMajority(
                call.caller,
                "an atomic call",
                CONTENDED,
                cancels ? recorded.takeUntilOther(call.caller.delay(random.nextLong(12))) : recorded);
    }

    /** Even on a minority side, contention is no reason to give up. A failed confirmation is a cause. */
    private void failed(AtomicCallException error) {
        call.hadNoEffect = !error.mayHaveTakenEffect();
        run.audit.check(
                "an atomic call is not given up early",
                workload.now() - call.start >= TIMEOUT || error.getCause() != null || !call.caller.makesCalls,
                () -> key + ": the call of " + call.caller + " at " + call.start + " ended at " + workload.now() + ": "
                        + error,
                run.voters.onDisk.unlessRefoundedSince(history.createdAt));
    }

    private @Nullable Version version(@Nullable String value) {
        return value == null ? null : workload.versions.get(Workload.number(value));
    }

    /** Thrown by a function, with the value that it has received. */
    private static final class Refusal extends RuntimeException {
        private static final long serialVersionUID = 1;

        Refusal(@Nullable String value) {
            super(value, null, false, false);
        }
    }
}
