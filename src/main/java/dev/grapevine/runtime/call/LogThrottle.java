package dev.grapevine.runtime.call;

/** Allows one warning of a kind in 10 s. Thread-safe. */
final class LogThrottle {

    private static final long INTERVAL_NANOS = 10_000_000_000L;

    private long nextAt;
    private long count;

    /** Counts an occurrence. Returns the total so far if a warning is due, and otherwise 0. */
    synchronized long occurred(long now) {
        if (++count > 1 && now - nextAt < 0) {
            return 0;
        }
        nextAt = now + INTERVAL_NANOS;
        return count;
    }
}
