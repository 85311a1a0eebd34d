package dev.grapevine.limit;

import dev.grapevine.internal.Arguments;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A token bucket, which holds up to {@link #burst()} permits and refills evenly at {@link #permits()} per
 * {@link #period()}, or a {@linkplain #perWindow window}. Immutable.
 */
public final class RateLimit {

    /** Keeps all arithmetic on nanoseconds within a {@code long}. */
    private static final Duration MAX_REFILL = Duration.ofDays(3_650);

    private final long permits;
    private final Duration period;
    private final long burst;
    private final boolean isWindow;

    private RateLimit(long permits, Duration period, long burst, boolean isWindow) {
        Arguments.check(period.compareTo(MAX_REFILL) <= 0, "period must be at most ten years", period);
        Arguments.positive(period, "period");
        Arguments.between(1, permits, period.toNanos(), "permits");
        Arguments.between(1, burst, MAX_REFILL.toNanos() / (period.toNanos() / permits), "burst");
        this.permits = permits;
        this.period = period;
        this.burst = burst;
        this.isWindow = isWindow;
    }

    /**
     * Returns a limit whose burst equals its permits.
     *
     * @param permits at least 1, and at most one per nanosecond
     * @param period at most ten years
     * @return the limit
     * @throws IllegalArgumentException if an argument is out of range
     */
    public static RateLimit of(long permits, Duration period) {
        return new RateLimit(permits, period, permits, false);
    }

    /**
     * Returns a limit whose permits return all at once, one period after the first of them was taken. Redis's
     * {@code INCR} with {@code EXPIRE} does the same. Refused calls do not extend the window.
     *
     * @param permits at least 1, and at most one per nanosecond
     * @param period the length of a window; at most ten years
     * @return the limit
     * @throws IllegalArgumentException if an argument is out of range
     */
    public static RateLimit perWindow(long permits, Duration period) {
        return new RateLimit(permits, period, permits, true);
    }

    /**
     * Returns a copy with another burst.
     *
     * @param burst how many permits an idle key can acquire at once; at least 1, and refilled within ten years
     * @return the modified copy
     * @throws IllegalArgumentException if the burst is out of range, or differs from the permits of a window
     */
    public RateLimit withBurst(long burst) {
        Arguments.check(!isWindow || burst == permits, "The burst of a window must equal its permits", burst);
        return new RateLimit(permits, period, burst, isWindow);
    }

    /** {@return whether this limit is a {@linkplain #perWindow window}} */
    public boolean isWindow() {
        return isWindow;
    }

    /** {@return the number of permits that are refilled in each period} */
    public long permits() {
        return permits;
    }

    /** {@return the period} */
    public Duration period() {
        return period;
    }

    /** {@return the capacity of a bucket} */
    public long burst() {
        return burst;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RateLimit limit
                && permits == limit.permits
                && period.equals(limit.period)
                && burst == limit.burst
                && isWindow == limit.isWindow;
    }

    @Override
    public int hashCode() {
        return Objects.hash(permits, period, burst, isWindow);
    }

    @Override
    public String toString() {
        return permits + (isWindow ? " per window of " + period : " per " + period + " with a burst of " + burst);
    }
}
