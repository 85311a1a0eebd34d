package dev.grapevine.protocol.calls;

/**
 * A sender's circuit breaker for one worker. A broken worker fails fast and is therefore always the least busy one.
 * While it is throttled it gets single jobs as probes, and one success restores it.
 *
 * <p>While all workers fail, none is throttled: a common cause, such as a database outage, must not slow the recovery.
 */
final class WorkerHealth {

    /** The failures in a row that a few bad jobs do not explain. */
    private static final int FAILING_STREAK = 5;

    private static final long MIN_PAUSE_NANOS = 100_000_000L;
    private static final long MAX_PAUSE_NANOS = 10_000_000_000L;

    /** The bounds of the wait for a probe's result. One that takes longer than the last failure did is promising. */
    private static final long MIN_PROBE_NANOS = 1_000_000_000L;

    private static final long MAX_PROBE_NANOS = 60_000_000_000L;

    private int streak;
    private long failingSince;
    private long failureNanos;

    private boolean isThrottled;
    private long throttledAt;
    private long pause;
    private long nextProbeAt;

    /** Whether the current failures have been reported as a stall of the queue. */
    boolean isReported;

    boolean isFailing() {
        return streak >= FAILING_STREAK;
    }

    /** Returns when the worker began to fail, if it {@linkplain #isFailing is failing}. */
    long failingSince() {
        return failingSince;
    }

    boolean isThrottled() {
        return isThrottled;
    }

    boolean acceptsJob(long now) {
        return !isThrottled || now - nextProbeAt >= 0;
    }

    void sent(long now) {
        nextProbeAt = now + Math.min(MAX_PROBE_NANOS, Math.max(MIN_PROBE_NANOS, failureNanos));
    }

    /** A job that the worker refused was no probe. */
    void refused(long now) {
        nextProbeAt = now;
    }

    void succeeded() {
        streak = 0;
        isThrottled = false;
        isReported = false;
    }

    void failed(long sentAt, long now) {
        failureNanos = now - sentAt;
        if (!isFailing() && ++streak == FAILING_STREAK) {
            failingSince = now;
        }
        if (isFailing() && !isThrottled) {
            isThrottled = true;
            throttledAt = now;
            pause = MIN_PAUSE_NANOS;
        } else if (isThrottled && sentAt - throttledAt > 0) { // the jobs that were in flight before do not count
            pause = Math.min(MAX_PAUSE_NANOS, 2 * pause);
        }
        nextProbeAt = now + pause;
    }

    /** Lifts the throttle until the next failure. */
    void release() {
        isThrottled = false;
    }
}
