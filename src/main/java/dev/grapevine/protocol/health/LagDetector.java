package dev.grapevine.protocol.health;

import dev.grapevine.protocol.step.LinkLoad;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether publishers skip one peer instead of waiting for it. Every burst is paced by its slowest link, so a
 * peer is skipped only if it takes nothing, or is much slower than the others or than the callers.
 *
 * <p>A peer that has held up publishers for a second is skipped in any of these cases:
 *
 * <ul>
 *   <li>Its link took nothing, or too little to free capacity, as in a pause or an outage.
 *   <li>Its link carried less than 32 MiB/s, and was busy four times as long as half of the other links.
 *   <li>Its link carried less than 4 MiB/s while a {@code publish} call waited for a second, and is the only link or
 *       slower than another. If no call waited, such a link is lagging but not skipped.
 * </ul>
 *
 * <p>Links are compared by the time for which they await acknowledgements. Outbox sizes would mislead: behind a paced
 * publisher, every outbox but the slowest is empty, however small the difference.
 *
 * <p>A skipped peer fetches busy topics from the retained window, and gets a gap for what is evicted first. In a full
 * mesh, {@code publishAll} keeps waiting for the only receiver of its topic; a local subscriber counts as another. It
 * gives up when that peer takes nothing for 5 s more (up to 10 s in all with large messages), or stalls on new
 * connections too.
 */
final class LagDetector {

    /** The time for which a peer holds up publishers before it is judged. */
    static final long GRACE_NANOS = 1_000_000_000L;

    /** The bytes per second at which a link is never slow, however fast the others are. */
    private static final long FAST_BYTES = 32 << 20;

    /** The bytes per second below which a link may not let calls queue up. A default subscriber must drain as much. */
    private static final long THIN_BYTES = 4 << 20;

    /** How many times longer than the others a slow link is busy. */
    private static final int SLOW_FACTOR = 4;

    /** How long a skipped peer's link must have spare capacity before publishers wait for it again. */
    private static final long RECOVERY_NANOS = 5_000_000_000L;

    /** A peer that is skipped twice within this time was not merely paused. */
    private static final long RELAPSE_NANOS = 30_000_000_000L;

    private @Nullable LinkLoad latest;

    // The totals since the last verdict.
    private long elapsed;
    private long held;
    private long busy;
    private long sent;
    private boolean hasFinishedEarly;

    /** The time for which a skipped link has taken nothing. */
    private long silence;

    /** Until when the link counts as lagging because it has paced publishers at a thin rate. */
    private long thinUntil;

    /** The time for which an outbox has been full without a dip. */
    private long stuck;

    private boolean isSkipped;
    private boolean wasPaused;
    private @Nullable Long saturatedAt;

    boolean isSkipped() {
        return isSkipped;
    }

    boolean isLagging(long now) {
        return isSkipped || now < thinUntil;
    }

    boolean isSilent() {
        return silence >= RECOVERY_NANOS;
    }

    /** Records that the peer took its part of a burst before the first sample, so that it counts as a receiver. */
    void finishedEarly() {
        hasFinishedEarly = true;
    }

    /** A new connection takes a window of frames, which does not show that a pause has ended. */
    void connected() {
        wasPaused = false;
    }

    /**
     * Records a sample.
     *
     * @param isHolding whether publishers would have to wait for the peer
     * @param isBroken whether the pings show that waiting would be futile
     * @param interval the time since the previous sample, or 0 if this is the first of a series
     */
    void sample(LinkLoad load, boolean isHolding, boolean isBroken, long interval, long now) {
        LinkLoad previous = latest == null || interval == 0 ? load : latest;
        elapsed += interval;
        held += isHolding ? interval : 0;
        busy += Math.max(0, load.busyNanos() - previous.busyNanos());
        long taken = Math.max(0, load.sentBytes() - previous.sentBytes());
        sent += taken;
        silence = isSkipped && taken == 0 ? silence + interval : 0;
        hasFinishedEarly &= interval > 0;
        boolean hasStayedFull = load.isFull() && latest != null && load.dips() == latest.dips();
        stuck = hasStayedFull ? stuck + interval : 0;
        latest = load;
        if (isSkipped) {
            // A lossy link also takes a whole window at times, but then neither acknowledges it nor takes more.
            boolean isFlowing = load.busyNanos() - previous.busyNanos() < interval || sent >= THIN_BYTES / 2;
            boolean hasResumedAtSpeed = wasPaused && !isHolding && isFlowing && taken > THIN_BYTES * (interval / 1e9);
            checkRecovery(hasResumedAtSpeed, isBroken, now);
        } else if (stuck >= GRACE_NANOS || (isHolding && isBroken)) {
            skip(true, now);
        }
    }

    private void checkRecovery(boolean hasResumed, boolean isBroken, long now) {
        if (sent >= FAST_BYTES || hasResumed) {
            isSkipped = false;
            reset();
        } else if (elapsed >= GRACE_NANOS) {
            boolean isSaturated = isBroken || held > 0 || 2 * busy > elapsed;
            if (isSaturated) {
                saturatedAt = now;
            }
            isSkipped = wasSaturatedWithin(RECOVERY_NANOS, now);
            reset();
        }
    }

    private boolean wasSaturatedWithin(long nanos, long now) {
        return saturatedAt != null && now - saturatedAt < nanos;
    }

    /**
     * Compares the peers that are waited for, once one of them has used up its grace period.
     *
     * @param areCallsLate whether a single {@code publish} call has waited for that long
     */
    static void judge(Collection<LagDetector> peers, boolean areCallsLate, long now) {
        if (peers.stream().anyMatch(peer -> peer.held >= GRACE_NANOS || (areCallsLate && peer.isBottleneck()))) {
            peers.stream()
                    .filter(peer -> deservesSkipping(peer, peers, areCallsLate))
                    .toList()
                    .forEach(peer -> peer.skip(peer.stuck >= GRACE_NANOS / 2, now));
            peers.stream()
                    .filter(peer -> peer.isBottleneck() && peer.isThinAmong(peers))
                    .forEach(peer -> peer.thinUntil = now + 2 * GRACE_NANOS);
            peers.forEach(LagDetector::reset);
        }
    }

    private static boolean deservesSkipping(LagDetector peer, Collection<LagDetector> peers, boolean areCallsLate) {
        return peer.isBottleneck() && (peer.isSlowAmong(peers) || (areCallsLate && peer.isThinAmong(peers)));
    }

    private boolean isBottleneck() {
        return held >= GRACE_NANOS / 2;
    }

    /** Peers that get little of the traffic, because they have muted it, are no measure. */
    private boolean isSlowAmong(Collection<LagDetector> peers) {
        int receivers = 0;
        int faster = 0;
        for (LagDetector other : peers) {
            boolean isComparable = other != this && (other.hasFinishedEarly || 2 * other.sent >= sent);
            if (isComparable) {
                receivers++;
                faster += SLOW_FACTOR * other.busy < busy ? 1 : 0;
            }
        }
        return isSlowerThan(FAST_BYTES) && faster > 0 && 2 * faster >= receivers;
    }

    /** If all of several links are full, this member's own is the thin one. */
    private boolean isThinAmong(Collection<LagDetector> peers) {
        return isSlowerThan(THIN_BYTES)
                && (peers.size() == 1
                        || peers.stream().anyMatch(other -> 2 * other.held < held && 4 * other.busy <= 3 * busy));
    }

    private boolean isSlowerThan(long bytesPerSecond) {
        return sent < bytesPerSecond * (held / 1e9);
    }

    private void skip(boolean isSilent, long now) {
        wasPaused = isSilent && !wasSaturatedWithin(RELAPSE_NANOS, now);
        isSkipped = true;
        saturatedAt = now;
        reset();
    }

    private void reset() {
        elapsed = 0;
        held = 0;
        busy = 0;
        sent = 0;
        hasFinishedEarly = false;
    }
}
