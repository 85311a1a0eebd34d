package dev.grapevine.limit;

import java.time.Duration;

/** Signals that {@link RateLimiter#acquire} would have to wait longer than its bound. No permit was taken. */
public final class RateLimitExceededException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** The time until a permit is free. */
    private final Duration retryAfter;

    /**
     * Creates the exception.
     *
     * @param limiter the name of the limiter
     * @param retryAfter the time until a permit is free
     * @param maxWait the bound of the wait
     */
    public RateLimitExceededException(String limiter, Duration retryAfter, Duration maxWait) {
        super("The next permit of rate limiter '" + limiter + "' is free in " + retryAfter.toMillis()
                + " ms, but the caller waits at most " + maxWait);
        this.retryAfter = retryAfter;
    }

    /** {@return the time until a permit is free, unless other callers reserve it} */
    public Duration retryAfter() {
        return retryAfter;
    }
}
