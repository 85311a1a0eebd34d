package dev.grapevine.protocol.atomic;

import dev.grapevine.protocol.atomic.RegisterEntry.Ballot;
import dev.grapevine.protocol.atomic.RegisterEntry.Promise;
import dev.grapevine.protocol.step.Time;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides when one member's calls may compete for a key. It affects only progress, never safety.
 *
 * <p>A member lets a rival's round finish. Once it has waited for several, it interrupts the next round, unless that one's calls have
 * waited too. A busy member therefore cannot keep the key.
 */
final class Backoff {

    private static final long NANOS_PER_MICRO = 1_000;
    private static final long MAX_NANOS = Duration.ofMillis(200).toNanos();

    /** A distant member or a slow function gets this much for a round, but only once its calls are starving. */
    private static final long MAX_STARVING_NANOS = Duration.ofMillis(750).toNanos();

    private static final long STARVING_AFTER_NANOS = Duration.ofSeconds(2).toNanos();

    /** An interruption wastes a round, so a busy rival keeps the key for several. */
    private static final int PATIENCE_EXCHANGES = 32;

    private static final long MAX_PATIENCE_NANOS = Duration.ofMillis(50).toNanos();

    private final AtomicCore core;
    private @Nullable Ballot awaited;
    private long awaitedUntil;
    private int losses;

    /** How long the last functions took. */
    long evaluationNanos;

    Backoff(AtomicCore core) {
        this.core = core;
    }

    void reset() {
        awaited = null;
        losses = 0;
    }

    private boolean isContended() {
        return losses > 0 || awaited != null;
    }

    /** Records a lost round, and returns the nanoseconds until the next attempt. */
    long afterLoss() {
        losses++;
        return core.random.nextLong(Math.min(roundNanos(), limit(MAX_NANOS)));
    }

    /** Returns the nanoseconds until the register is worth another look, or 0 if a round may begin. */
    long untilTurn(Register current, long waitedNanos, Time now) {
        Ballot leader = current.highest();
        Promise rival = leader == null || leader.proposer() == core.self ? null : current.promise(leader);
        if (rival == null) {
            return 0;
        }
        boolean hasProposed = current.hasProposal(rival.ballot());
        if (!rival.ballot().equals(awaited)) {
            boolean isImpatient = waitedNanos >= Math.min(PATIENCE_EXCHANGES * core.exchangeNanos, MAX_PATIENCE_NANOS);
            if (!rival.isContended() && (isContended() ? isImpatient : hasProposed)) {
                return 0;
            }
            awaited = leader;
            awaitedUntil = now.nanos() + Math.min(rival.roundMicros() * NANOS_PER_MICRO, limit(MAX_STARVING_NANOS));
        }
        long remaining = awaitedUntil - now.nanos();
        if (hasProposed) {
            remaining = Math.min(remaining, rival.exchangeMicros() * NANOS_PER_MICRO);
            awaitedUntil = now.nanos() + remaining;
        }
        return remaining <= 0 ? 0 : 1 + core.random.nextLong(2 * core.exchangeNanos);
    }

    /** The longer the calls have waited, the further their ballot leaps, or a busy rival would stay ahead of it. */
    Promise promise(Register current, long waitedNanos) {
        Ballot leader = current.highest();
        long leap = isContended() ? waitedNanos / NANOS_PER_MICRO : 0;
        long round = Math.min(roundNanos(), limit(waitedNanos < STARVING_AFTER_NANOS ? MAX_NANOS : MAX_STARVING_NANOS));
        return new Promise(
                new Ballot((leader == null ? 0 : leader.number()) + 1 + leap, core.self, core.nextSerial()),
                (int) (round / NANOS_PER_MICRO),
                (int) (core.exchangeNanos / NANOS_PER_MICRO),
                isContended());
    }

    /** A round takes up to three exchanges and an evaluation. The estimate doubles with each loss. */
    private long roundNanos() {
        return (4 * core.exchangeNanos + 2 * evaluationNanos) << Math.min(losses, 12);
    }

    /** On a slow network, even an undisturbed round exceeds the usual limits. */
    private long limit(long usual) {
        return Math.max(usual, 4 * core.exchangeNanos);
    }
}
