package dev.grapevine.protocol.conduct;

/** A token bucket that starts full and is refilled over time or by grants, up to its size. */
final class TokenBucket {

    private final double size;
    private final double perSecond;
    private double tokens;
    private long last;

    /**
     * Creates a full bucket.
     *
     * @param size the capacity in tokens
     * @param perSecond the refill rate in tokens per second
     * @param now the current time in nanoseconds
     */
    TokenBucket(double size, double perSecond, long now) {
        this.size = size;
        this.perSecond = perSecond;
        this.tokens = size;
        this.last = now;
    }

    void grant(long more) {
        tokens = Math.min(size, tokens + (double) more);
    }

    /** Takes {@code count} tokens, going into debt if necessary. Returns whether there were enough. */
    boolean take(long count, long now) {
        tokens = Math.min(size, tokens + (now - last) / 1e9 * perSecond) - (double) count;
        last = now;
        return tokens >= 0;
    }
}
