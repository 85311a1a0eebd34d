package dev.grapevine.runtime.topic;

import dev.grapevine.protocol.frame.Demand;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides from one subscriber's progress whether publishers wait for it. The current time is passed as an argument.
 *
 * <p>With backpressure they wait whenever a window of messages is pending, until the subscriber stalls. By default they
 * wait only under a large backlog, and only while it drains fast.
 */
final class SubscriberPacer {

    /**
     * The window is what the subscriber consumes in this time, so it covers a round trip and publishers never wait much
     * longer.
     */
    private static final long WINDOW_NANOS = 500_000_000L;

    /** A default subscriber must drain this much per {@link #GRACE_NANOS} to keep publishers paused. */
    private static final long MIN_DRAIN_BYTES = 4 << 20;

    private static final long GRACE_NANOS = 1_000_000_000L;

    /** Idle times below this are scheduling noise. */
    private static final long MIN_IDLE_NANOS = 10_000_000L;

    /** Scales the lag of protected subscribers below all others while preserving their relative order. */
    private static final double PROTECTED_LAG = 1e-18;

    enum State {
        FLOWING,
        /** Publishers wait for the subscriber. */
        PAUSED,
        /** The subscriber has stalled or is too slow, and publishers ignore it. */
        RELEASED
    }

    private final long stallNanos;
    private State state = State.FLOWING;
    private long taken;
    private long consumed;
    private long pending;
    private boolean hasRequested;
    private long idleSince;
    private long takenAtRelease;
    private long periodStart;
    private long consumedAtPeriodStart;
    private long consumedInLastPeriod;
    private long pauseAt;
    private long resumeAt;

    /**
     * The backlog left by a stall. It is worked off at half the subscriber's rate, instead of blocking publishers until
     * it is gone.
     */
    private long excess;

    /** Creates a pacer; a null timeout stands for a default subscriber. */
    SubscriberPacer(@Nullable Duration stallTimeout, long now) {
        this.stallNanos = stallTimeout == null ? 0 : TimeUnit.NANOSECONDS.convert(stallTimeout);
        this.idleSince = now;
        this.periodStart = now;
    }

    /** Records when the subscriber's next message arrived, because it is not idle before then. */
    void waitsSince(long arrival) {
        if (arrival - idleSince > 0) {
            idleSince = arrival;
        }
    }

    void sample(long takenMessages, long consumedBytes, long pendingBytes, boolean hasDemand, long now) {
        if (takenMessages != taken) {
            idleSince = now;
        }
        hasRequested |= hasDemand || takenMessages > 0;
        excess = Math.max(0, Math.min(pendingBytes, excess - (consumedBytes - consumed) / 2));
        taken = takenMessages;
        consumed = consumedBytes;
        pending = pendingBytes;
    }

    /**
     * Decides on the latest sample.
     *
     * @param share the part of the budget that the stream may fill before publishers are slowed
     * @param mayPause whether default subscribers have any pause time left
     * @param replaying whether retained messages wait in addition to those that are pending
     */
    void decide(long share, boolean mayPause, boolean replaying, long now) {
        if (hasBackpressure()) {
            decideWithBackpressure(share, replaying, now);
        } else {
            decideByDefault(share, mayPause, now);
        }
    }

    private void decideWithBackpressure(long share, boolean replaying, long now) {
        if (now - periodStart >= WINDOW_NANOS) {
            consumedInLastPeriod = (consumed - consumedAtPeriodStart) / ((now - periodStart) / WINDOW_NANOS);
            startPeriod(now);
        }
        long rate = Math.max(consumedInLastPeriod, consumed - consumedAtPeriodStart);
        pauseAt = Math.max(Demand.MIN_WINDOW, Math.min(rate, Math.min(share / 3, Demand.MAX_WINDOW)));
        resumeAt = pauseAt / 2;
        if (state == State.RELEASED) {
            if (taken == takenAtRelease) {
                return;
            }
            excess = pending;
        }
        state = replaying || isFull() ? State.PAUSED : State.FLOWING;
        if (state == State.PAUSED && now - idleSince >= stallNanos) {
            release();
        }
    }

    private void decideByDefault(long share, boolean mayPause, long now) {
        long drain = Math.min(MIN_DRAIN_BYTES, share / 2);
        pauseAt = share;
        resumeAt = share - drain;
        if (state == State.RELEASED && (taken == takenAtRelease || pending > resumeAt / 2)) {
            return;
        }
        if (!hasRequested || !isFull()) {
            state = State.FLOWING;
        } else if (mayPause && (state != State.PAUSED || consumed - consumedAtPeriodStart >= drain)) {
            state = State.PAUSED;
            startPeriod(now);
        } else if (!mayPause || now - periodStart >= GRACE_NANOS) {
            release();
        }
    }

    private boolean isFull() {
        return state == State.PAUSED ? untilResume() > 0 : untilPause() <= 0;
    }

    private void startPeriod(long now) {
        periodStart = now;
        consumedAtPeriodStart = consumed;
    }

    private void release() {
        state = State.RELEASED;
        takenAtRelease = taken;
    }

    State state() {
        return state;
    }

    boolean hasBackpressure() {
        return stallNanos > 0;
    }

    /** Returns whether backpressure is in force. */
    boolean isStrict() {
        return hasBackpressure() && state != State.RELEASED;
    }

    long stallMillis() {
        return stallNanos / 1_000_000;
    }

    long window() {
        return pauseAt;
    }

    /** Returns the pending bytes for which publishers are, or may be, slowed. */
    long pacedBytes() {
        return state == State.RELEASED || !(hasRequested || hasBackpressure()) ? 0 : pending;
    }

    /** Returns the bytes that may still arrive before publishers are paused. */
    long untilPause() {
        return pauseAt - (pending - excess);
    }

    /** Returns the bytes that the subscriber must take before publishers resume. */
    long untilResume() {
        return pending - excess - resumeAt;
    }

    /**
     * Returns how far the subscriber is behind: pending bytes weighted by the time since it last took a message, which
     * approximates its time to catch up. A stuck subscriber thus ranks above a healthy one with a larger burst, and one
     * with working backpressure ranks last.
     */
    double lag(boolean backpressureWorks, long now) {
        double lag = (double) pending * (now - idleSince + (hasRequested ? MIN_IDLE_NANOS : GRACE_NANOS));
        return backpressureWorks && isStrict() ? lag * PROTECTED_LAG : lag;
    }
}
