package dev.grapevine.protocol.step;

import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/**
 * The rate of one kind of gossip: its fanout, round interval and byte limits.
 *
 * @param fanout the number of peers contacted per round; at least 1
 * @param interval the minimum time between rounds
 * @param batchBytes the maximum number of bytes sent to a peer per round, unless a single item is larger; at least 1
 * @param bytesPerSecond the total byte budget, or 0 for no limit. A round that exceeds its share delays the next one by
 *     at most 5 s, and any remaining debt delays the following rounds
 * @param reasons the reasons why the rate differs from the configured one; empty if it does not
 */
public record Pace(int fanout, Duration interval, int batchBytes, long bytesPerSecond, Set<Reason> reasons) {

    /**
     * The maximum delay that the budget can impose on a round. A member that is silent for longer drops out of the
     * epidemic.
     */
    private static final long LONGEST_NANOS = 5_000_000_000L;

    /** A reason why a rate differs from the configured one. */
    public enum Reason {
        /** The cluster size requires a higher fanout. */
        SIZE,
        /** Message loss requires a higher fanout. */
        LOSS,
        /** The interval was raised to cover the round-trip time, and the batch size was raised in proportion. */
        ROUND_TRIP,
        /** The rate was reduced to fit the byte budget. */
        BUDGET
    }

    /**
     * Validates the components and copies the reasons.
     *
     * @throws IllegalArgumentException if a value is below its minimum
     */
    public Pace {
        if (fanout < 1 || interval.isNegative() || interval.isZero() || batchBytes < 1 || bytesPerSecond < 0) {
            throw new IllegalArgumentException(
                    "fanout, interval and batchBytes must be positive and bytesPerSecond must not be negative, but they were "
                            + fanout + ", " + interval + ", " + batchBytes + " and " + bytesPerSecond);
        }
        Set<Reason> ordered = EnumSet.noneOf(Reason.class);
        ordered.addAll(reasons);
        reasons = Collections.unmodifiableSet(ordered);
    }

    /**
     * Returns a configured rate, without adjustments.
     *
     * @param fanout the number of peers per round
     * @param interval the time between rounds
     * @param batchBytes the maximum number of bytes per peer and round
     * @return a rate without a byte budget
     */
    public static Pace of(int fanout, Duration interval, int batchBytes) {
        return new Pace(fanout, interval, batchBytes, 0, Set.of());
    }

    /**
     * Returns when the next round is due.
     *
     * @param now the time of this round in nanoseconds
     * @param sent the number of sent bytes that the budget has not covered yet
     * @return the time in nanoseconds
     */
    public long next(long now, long sent) {
        double pays = bytesPerSecond == 0 ? 0 : sent * 1e9 / bytesPerSecond;
        return now + Math.max(interval.toNanos(), (long) Math.min(LONGEST_NANOS, pays));
    }

    /**
     * Returns the debt that remains after the wait for the next round.
     *
     * @param sent the number of sent bytes that the budget has not covered yet
     * @return the number of bytes to carry over to the next round
     */
    public long owed(long sent) {
        double paid = bytesPerSecond * (Math.max(interval.toNanos(), LONGEST_NANOS) / 1e9);
        return bytesPerSecond == 0 ? 0 : Math.max(0, sent - (long) paid);
    }

    @Override
    public String toString() {
        return fanout + (fanout == 1 ? " peer" : " peers") + " every " + interval.toMillis() + " ms, " + batchBytes
                + " bytes each"
                + (reasons.isEmpty() ? ", as configured" : ", adapted for " + reasons);
    }
}
