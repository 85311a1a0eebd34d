package dev.grapevine.swarm;

import static dev.grapevine.history.RegisterCall.UNKNOWN;

import dev.grapevine.history.LinearizabilityChecker;
import dev.grapevine.history.RegisterCall;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The calls on one key of an atomic map. An expiry counts as a removal that may happen once its time has come. */
@NullMarked
final class AtomicKeyHistory {

    /** A value that only one call, or one run of its function, writes. */
    record Version(int number, String payload, @Nullable Lifetime lifetime) {

        @Override
        public String toString() {
            return "v" + number;
        }
    }

    /** A time to live, which a version may inherit. It begins between its call's start and its first sighting. */
    static final class Lifetime {
        final long start;
        final long millis;
        long earliestEnd;
        long firstSeenAt = Instance.NEVER;

        Lifetime(long start, long millis) {
            this.start = start;
            this.millis = millis;
            earliestEnd = start;
        }
    }

    /** One call, and what its caller has learned. */
    static final class Call {
        final Instance caller;
        final long start;

        /** The changes of which it makes at most one. They stand for the call while its outcome is unknown. */
        final List<RegisterCall<Version>> effects = new ArrayList<>();

        @Nullable RegisterCall<Version> result;

        long endedAt = Instance.NEVER;
        boolean hadNoEffect;

        Call(Instance caller, long start) {
            this.caller = caller;
            this.start = start;
        }

        RegisterCall<Version> may(String label, Predicate<@Nullable Version> condition, @Nullable Version written) {
            RegisterCall<Version> effect = new RegisterCall<>(label, start, UNKNOWN, condition, true, written);
            effects.add(effect);
            return effect;
        }
    }

    final String map;
    final String key;
    final long createdAt;
    final boolean expires;
    final List<Call> calls = new ArrayList<>();

    /** The versions that calls have found or written, in the order of their results. */
    final List<Version> seen = new ArrayList<>();

    boolean wasLastReadAbsent;

    AtomicKeyHistory(String map, String key, long createdAt, boolean expires) {
        this.map = map;
        this.key = key;
        this.createdAt = createdAt;
        this.expires = expires;
    }

    long inFlight(Instance caller) {
        return calls.stream()
                .filter(call -> call.endedAt == Instance.NEVER && call.caller.equals(caller))
                .count();
    }

    /**
     * Describes the first call that no order explains, with the calls before it. A write that overlaps no other call
     * fixes the value, so the history is checked in parts between such writes. Otherwise the calls in doubt would add up.
     */
    Optional<String> findViolation() {
        List<RegisterCall<Version>> part = new ArrayList<>();
        Version initial = null;
        RegisterCall<Version> loneWrite = null;
        long busyUntil = -1;
        for (Call call : calls.stream().filter(call -> !call.hadNoEffect).toList()) {
            if (loneWrite != null && call.start > busyUntil) {
                Optional<String> violation = findViolation(initial, part);
                if (violation.isPresent()) {
                    return violation;
                }
                initial = loneWrite.written();
                part.clear();
            }
            RegisterCall<Version> result = call.result;
            long end = result == null ? deadline(call) : result.end();
            loneWrite = result != null && result.writes() && call.start > busyUntil ? result : null;
            busyUntil = Math.max(busyUntil, end);
            part.addAll(result == null ? effectsInDoubt(call, end) : List.of(result));
        }
        return findViolation(initial, part);
    }

    private Optional<String> findViolation(@Nullable Version initial, List<RegisterCall<Version>> part) {
        Stream<RegisterCall<Version>> expiries = Stream.concat(
                        Stream.ofNullable(initial), part.stream().flatMap(call -> Stream.ofNullable(call.written())))
                .flatMap(version -> Stream.ofNullable(version.lifetime()))
                .distinct()
                .map(AtomicKeyHistory::expiry);
        return LinearizabilityChecker.findViolation(
                        initial, Stream.concat(part.stream(), expiries).toList())
                .map(wrong -> key + " was " + initial + ", and no order explains " + wrong + " among "
                        + part.stream()
                                .filter(call -> call.start() <= wrong.end())
                                .toList());
    }

    private static RegisterCall<Version> expiry(Lifetime lifetime) {
        Predicate<@Nullable Version> isDue = held -> held != null && lifetime.equals(held.lifetime());
        return new RegisterCall<>("expiry", lifetime.earliestEnd, UNKNOWN, isDue, true, null);
    }

    /** A call in doubt may take effect only until a later call succeeds. */
    private long deadline(Call call) {
        long endedAt = Math.min(call.endedAt, call.caller.exitedAt);
        return calls.stream()
                .filter(later -> later.start > endedAt)
                .mapToLong(later -> later.result == null ? UNKNOWN : later.result.end())
                .min()
                .orElse(UNKNOWN);
    }

    /** If one of a call's versions was seen, that effect has happened, and no other. */
    private List<RegisterCall<Version>> effectsInDoubt(Call call, long deadline) {
        return call.effects.stream()
                .filter(effect -> seen.contains(effect.written()))
                .findFirst()
                .map(effect -> List.of(effect.withEnd(deadline)))
                .orElse(call.effects);
    }
}
