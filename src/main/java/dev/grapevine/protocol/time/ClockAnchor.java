package dev.grapevine.protocol.time;

import org.jspecify.annotations.NullMarked;

/**
 * A recent time of a member, from which any thread derives the current one. That is the system clock, unless it is over
 * a minute away from where the monotonic clock has moved the anchor.
 *
 * @param nanos the monotonic clock when the anchor was set
 * @param millis the member's time then
 * @param holds false if the member follows its system clock wherever it goes
 * @hidden
 */
@NullMarked
public record ClockAnchor(long nanos, long millis, boolean holds) {

    public static final ClockAnchor NONE = new ClockAnchor(0, 0, false);

    /** Clocks that differ by no more than this agree. */
    public static final long TOLERANCE_MILLIS = 60_000;

    /** A running member renews its anchor every second. */
    private static final long RECENT_MILLIS = 2_000;

    /** Returns whether a reading of the system clock is the member's time, without a reading of the monotonic clock. */
    public boolean confirms(long systemMillis) {
        return !holds || (systemMillis >= millis && systemMillis - millis <= RECENT_MILLIS);
    }

    /** Returns the member's time, given a reading of each clock. */
    public long timeAt(long nowNanos, long systemMillis) {
        long expected = millis + (toMillis(nowNanos) - toMillis(nanos));
        return !holds || agree(expected, systemMillis) ? systemMillis : expected;
    }

    static boolean agree(long one, long other) {
        return Math.abs(one - other) <= TOLERANCE_MILLIS;
    }

    /** Rounds each reading instead of their difference, so that renewing an anchor loses no time. */
    static long toMillis(long nanos) {
        return Math.floorDiv(nanos, 1_000_000L);
    }
}
