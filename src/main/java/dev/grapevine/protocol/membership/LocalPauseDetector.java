package dev.grapevine.protocol.membership;

/**
 * Measures periods in which this node could not receive anything, so that silence during them does not count against
 * other members. A late timer reveals a paused process. If timers ran but even the relays of an indirect probe did not
 * answer, the node is <em>deaf</em>: its inbound traffic has stalled.
 */
final class LocalPauseDetector {

    private static final long NEVER = Long.MIN_VALUE;

    private final long threshold;
    private long lastTick;
    private long restingUntil;
    private long lastHeard;
    private long deafSince = NEVER;

    LocalPauseDetector(MembershipSettings settings, long now) {
        threshold = settings.probeInterval().toNanos() / 2;
        lastTick = now;
        restingUntil = now;
        lastHeard = now;
    }

    /** Returns how long the process was paused before this input, or 0. */
    long awake(long now) {
        long gap = gap(now);
        if (gap <= threshold) {
            return 0;
        }
        lastTick = now;
        return gap;
    }

    private long gap(long now) {
        return now - (restingUntil - lastTick > 0 ? restingUntil : lastTick);
    }

    /** Records a tick. */
    void ticked(long now) {
        lastTick = now;
    }

    /** Records that no tick is scheduled before {@code until}, unless that would hide a pause that has just ended. */
    void resting(long now, long until) {
        if (gap(now) <= threshold) {
            restingUntil = until;
        }
    }

    /** Records an inbound frame from any peer. Returns how long the node was deaf, or 0. */
    long heard(long now) {
        long gap = isDeaf() ? now - deafSince : 0;
        lastHeard = now;
        deafSince = NEVER;
        return gap;
    }

    /** Returns whether no frame has arrived since the given time. */
    boolean receivedNothingSince(long then) {
        return then - lastHeard > 0;
    }

    /** Records that neither the answers due since the given time nor any other frame arrived. */
    void deaf(long since) {
        if (!isDeaf()) {
            deafSince = since;
        }
    }

    /** Records that no peer is left, so silence is not evidence of deafness. */
    void alone() {
        deafSince = NEVER;
    }

    boolean isDeaf() {
        return deafSince != NEVER;
    }
}
