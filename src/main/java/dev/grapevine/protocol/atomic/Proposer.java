package dev.grapevine.protocol.atomic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.protocol.atomic.AtomicCall.Result;
import dev.grapevine.protocol.atomic.AtomicEffect.Reason;
import dev.grapevine.protocol.atomic.RegisterEntry.Ballot;
import dev.grapevine.protocol.atomic.RegisterEntry.Promise;
import dev.grapevine.protocol.atomic.RegisterEntry.Receipt;
import dev.grapevine.protocol.step.Time;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Runs the Paxos rounds for this member's calls on one key (Gafni and Lamport, "Disk Paxos", 2003; Rystsov, "CASPaxos",
 * 2018). A round writes a promise, and then a proposal. An exchange follows each write, and the round is lost if its
 * ballot then no longer leads the register.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A proposal supersedes only entries that were in the register when one of its round's exchanges began. A higher
 *       round supersedes those too, so a proposal that is written after any pause removes nothing that still counts.
 *   <li>A call is evaluated again only on a value whose receipt shows that it does not include the call.
 *   <li>Only a removal that a quorum has confirmed is purged.
 * </ul>
 */
final class Proposer {

    /** What must happen before the next {@link #advance}. */
    enum Wait {
        EXCHANGE,
        EVALUATION,
        TIMER,
        /** There are no calls left. */
        NOTHING
    }

    private enum Phase {
        IDLE,
        /** Calls that change nothing wait for the confirmation of a settled register. */
        VERIFYING,
        PROMISING,
        /** The first exchange brought new entries, which a second one confirms. */
        CONFIRMING,
        EVALUATING,
        PROPOSING
    }

    private static final int MAX_BATCH = 256;
    private static final long LATEST_START_NANOS =
            AtomicCore.TIMEOUT.minusMillis(500).toNanos();

    /** A stale replica costs one verification. Beyond that the key is busy, and a read takes a round like a write. */
    private static final int MAX_VERIFICATIONS = 2;

    final Bytes key;
    long wakeAt;

    private final AtomicCore core;
    private final Set<AtomicCall> calls = new LinkedHashSet<>();

    /** By serial, this member's proposals that a value may include, with the results of all calls that each includes. */
    private final NavigableMap<Long, Map<AtomicCall, Result>> proposed = new TreeMap<>();

    private Phase phase = Phase.IDLE;
    private Ballot ballot = new Ballot(0, 0, 0);

    /** The register that the round builds on. */
    private Register basis = new Register(null);

    private @Nullable Evaluation evaluation;
    private boolean isEvaluated;
    private final Backoff backoff;
    private int verifications;

    Proposer(Bytes key, AtomicCore core) {
        this.key = key;
        this.core = core;
        this.backoff = new Backoff(core);
    }

    Set<AtomicCall> calls() {
        return calls;
    }

    /** Accepts an evaluation that has run, and returns whether this proposer was waiting for it. */
    boolean evaluated(Evaluation ended) {
        backoff.evaluationNanos = ended.tookNanos;
        return endWait(ended);
    }

    private boolean endWait(Evaluation ended) {
        boolean isAwaited = ended.equals(evaluation) && !isEvaluated;
        isEvaluated |= isAwaited;
        return isAwaited;
    }

    /** Removes a call. Returns true if that ends the wait for an evaluation, whose function may never return. */
    boolean remove(AtomicCall call) {
        calls.remove(call);
        Evaluation running = evaluation;
        return running != null && !isEvaluated && running.calls.contains(call) && endWait(running);
    }

    /** Abandons the round, whose exchange has failed. */
    void restart() {
        phase = Phase.IDLE;
    }

    Wait advance(Register current, Time now) {
        if (!current.isReadable()) {
            List.copyOf(calls).forEach(call -> core.fail(call, Reason.UNREADABLE));
        }
        if (calls.isEmpty() || phase == Phase.IDLE) {
            return begin(current, now);
        } else if (phase == Phase.VERIFYING) {
            return verified(current, now);
        } else if (!current.isLedBy(ballot)) {
            core.emit(new AtomicEffect.Conflict());
            return sleep(backoff.afterLoss(), now);
        } else if (phase == Phase.PROPOSING) {
            if (current.hasProposal(ballot)) { // otherwise the store has refused the write
                complete(Objects.requireNonNull(proposed.get(ballot.serial())));
            }
            return begin(current, now);
        } else if (phase == Phase.PROMISING) {
            boolean isConfirmed = basis.dots().containsAll(current.dots(other -> !other.equals(ballot)));
            basis = current;
            phase = Phase.CONFIRMING;
            return isConfirmed ? evaluate(now) : Wait.EXCHANGE;
        }
        // A call that has failed in the meantime was reported as having no effect.
        Evaluation result = phase == Phase.EVALUATING ? evaluation : null;
        return result == null || result.calls.stream().anyMatch(call -> call.hasEnded)
                ? evaluate(now)
                : propose(result);
    }

    private Wait begin(Register current, Time now) {
        phase = Phase.IDLE;
        List<Dot> abandoned = current.dots(other -> other.proposer() == core.self && !current.hasProposal(other));
        if (calls.isEmpty()) {
            if (!abandoned.isEmpty()) {
                core.emit(new AtomicEffect.Write(key, null, abandoned));
            }
            return Wait.NOTHING;
        }
        if (mayVerify() && current.isSettled()) {
            Evaluation trial = new Evaluation(key, batch(Map.of(), now), current.value(), now.wallMillis());
            if (!trial.mayBlock()) {
                trial.run(now::nanos);
                if (!trial.hasChanges()) {
                    return verify(current, trial);
                }
            }
        }
        long waited = now.nanos() - calls.iterator().next().submittedAt;
        long untilTurn = backoff.untilTurn(current, waited, now);
        if (untilTurn > 0) {
            return sleep(untilTurn, now);
        }
        Promise promise = backoff.promise(current, waited);
        ballot = promise.ballot();
        basis = current;
        phase = Phase.PROMISING;
        core.emit(new AtomicEffect.Write(key, promise.encode(), abandoned));
        return Wait.EXCHANGE;
    }

    private boolean mayVerify() {
        return proposed.isEmpty() && verifications < MAX_VERIFICATIONS;
    }

    private Wait verify(Register settled, Evaluation reads) {
        verifications++;
        basis = settled;
        evaluation = reads;
        isEvaluated = true;
        phase = Phase.VERIFYING;
        return Wait.EXCHANGE;
    }

    /** The exchange has repeated the second phase of the register's round, or shown that the key has none. */
    private Wait verified(Register current, Time now) {
        if (current.dots().equals(basis.dots())) {
            Evaluation reads = Objects.requireNonNull(evaluation);
            complete(reads.results);
            boolean isPurgeable = !current.dots().isEmpty()
                    && current.value().bytes() == null
                    && reads.calls.stream().anyMatch(read -> read.purgeable.equals(current.dots()));
            if (isPurgeable && calls.isEmpty()) {
                core.emit(new AtomicEffect.Write(key, null, List.copyOf(current.dots())));
            }
        }
        return begin(current, now);
    }

    private Wait sleep(long nanos, Time now) {
        phase = Phase.IDLE;
        wakeAt = now.nanos() + nanos;
        return Wait.TIMER;
    }

    private Wait evaluate(Time now) {
        Evaluation next = new Evaluation(key, batch(adopted(), now), basis.value(), now.wallMillis());
        evaluation = next;
        phase = Phase.EVALUATING;
        isEvaluated = !next.mayBlock();
        if (!isEvaluated) {
            core.emit(new AtomicEffect.Evaluate(next));
            return Wait.EVALUATION;
        }
        next.run(now::nanos);
        return propose(next);
    }

    /** Behind a backlog, the oldest calls would time out during each evaluation, and so void it. */
    private List<AtomicCall> batch(Map<AtomicCall, Result> adopted, Time now) {
        Predicate<AtomicCall> hasTime = call -> now.nanos() - call.submittedAt < LATEST_START_NANOS;
        return calls.stream()
                .filter(calls.stream().anyMatch(hasTime) ? hasTime : call -> true)
                .filter(call -> !adopted.containsKey(call))
                .limit(MAX_BATCH)
                .toList();
    }

    /** Returns the calls that the basis already includes. If it cannot tell, the calls in doubt fail. */
    private Map<AtomicCall, Result> adopted() {
        proposed.values().removeIf(results -> results.keySet().stream().allMatch(call -> call.hasEnded));
        if (proposed.isEmpty()) {
            return Map.of();
        }
        Receipt receipt = basis.receipt(core.self);
        if (receipt != null && receipt.since() <= proposed.firstKey()) {
            return proposed.getOrDefault(receipt.applied(), Map.of());
        }
        proposed.clear();
        List.copyOf(calls).stream().filter(call -> call.isProposed).forEach(call -> core.fail(call, Reason.NO_RECEIPT));
        return Map.of();
    }

    private Wait propose(Evaluation result) {
        if (!result.hasChanges() && mayVerify() && basis.isSettledBelow(ballot)) {
            return verify(basis, result); // its promise is then withdrawn, so that an absent key stores nothing
        }
        Map<AtomicCall, Result> included = new LinkedHashMap<>(adopted());
        included.putAll(result.results);
        included.forEach((call, outcome) -> call.isProposed |= outcome.isChange());
        proposed.put(ballot.serial(), included);
        Bytes proposal = basis.successor(ballot, result.value, core.isPresent, core.maxEntryBytes - key.length())
                .encode();
        core.emit(new AtomicEffect.Write(key, proposal, basis.dots(other -> other.compareTo(ballot) < 0)));
        phase = Phase.PROPOSING;
        return Wait.EXCHANGE;
    }

    /** The other proposals can no longer be adopted, so the calls that only they include have had no effect yet. */
    private void complete(Map<AtomicCall, Result> results) {
        results.forEach(core::complete);
        proposed.values().forEach(lost -> lost.keySet().forEach(call -> call.isProposed = false));
        proposed.clear();
        backoff.reset();
        verifications = 0;
    }
}
