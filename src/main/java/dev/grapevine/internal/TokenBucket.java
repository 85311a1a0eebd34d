package dev.grapevine.internal;

import org.jspecify.annotations.NullMarked;

/** A token bucket that starts full and is refilled over time or by grants. Times are in nanoseconds. */
@NullMarked
public final class TokenBucket {

    /** Amounts are in billionths of a token, so that a nanosecond adds a whole number and no rounding accumulates. */
    private static final double TOKEN = 1e9;

    private final double capacity;
    private final long perSecond;
    private final long stepNanos;
    private double level;
    private long refilledAt;

    /** Creates a bucket that is refilled continuously. */
    public TokenBucket(long capacity, long perSecond, long now) {
        this(capacity, perSecond, 1, now);
    }

    /** Creates a bucket that is refilled once every {@code stepNanos}. */
    public TokenBucket(long capacity, long perSecond, long stepNanos, long now) {
        this.capacity = capacity * TOKEN;
        this.perSecond = perSecond;
        this.stepNanos = stepNanos;
        this.level = this.capacity;
        this.refilledAt = now;
    }

    public void grant(long count) {
        level = Math.min(capacity, level + count * TOKEN);
    }

    /** Takes {@code count} tokens, going into debt if necessary. Returns whether there were enough. */
    public boolean take(long count, long now) {
        level = refill(now) - count * TOKEN;
        return level >= 0;
    }

    /** Takes {@code count} tokens only if there are enough, and returns whether it did. */
    public boolean tryTake(long count, long now) {
        return refill(now) >= count * TOKEN && take(count, now);
    }

    /** Returns how long a continuous refill needs to pay off the debt, or 0 if there is none. */
    public long nanosInDebt(long now) {
        return refill(now) >= 0 ? 0 : (long) Math.ceil(-level / perSecond);
    }

    private double refill(long now) {
        long elapsed = (now - refilledAt) / stepNanos * stepNanos;
        refilledAt += elapsed;
        level = Math.min(capacity, level + (double) elapsed * perSecond);
        return level;
    }
}
