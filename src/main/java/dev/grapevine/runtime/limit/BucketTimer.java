package dev.grapevine.runtime.limit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

/**
 * The time of a {@link BucketCore}, and its next tick. Timeouts run on a clock that stops while the tick is late, so a
 * member does not blame its peers for its own pause.
 */
final class BucketTimer {

    /** A pause of twice this time is always noticed, and no peer stands in for a shorter one. */
    static final long IDLE_NANOS = MILLISECONDS.toNanos(350);

    private long now;
    private long tickAt;
    private long pausedNanos;

    BucketTimer(long now) {
        this.now = now;
        this.tickAt = now;
    }

    /** Returns whether this member has been paused. */
    boolean advance(long time) {
        pausedNanos += Math.max(0, Math.min(time - tickAt, time - now));
        now = time;
        boolean hasPaused = now - tickAt > IDLE_NANOS;
        tickAt = hasPaused ? now : tickAt;
        return hasPaused;
    }

    /** Returns the node's time, by which buckets expire and ticks are scheduled. */
    long now() {
        return now;
    }

    long tickAt() {
        return tickAt;
    }

    /** Returns the time of the timeouts, which the other methods take. */
    long clock() {
        return now - pausedNanos;
    }

    boolean isDue(long time) {
        return clock() - time >= 0;
    }

    void onTick() {
        tickAt = now + IDLE_NANOS;
    }

    void tickBy(long time) {
        tickAt = now + Math.min(tickAt - now, Math.max(0, time - clock()));
    }
}
