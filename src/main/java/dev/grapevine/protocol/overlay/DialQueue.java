package dev.grapevine.protocol.overlay;

import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.peer.RepairThrottle;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/**
 * Starts the dials of targets that are needed and whose backoff has expired, up to the concurrency limit. An overload
 * lowers that limit, and the rate of the dials that are repairs.
 */
final class DialQueue {

    private static final int REPAIRS_PER_SECOND = 32;

    private final ClusterView cluster;
    private final RepairThrottle repairs;
    private final int maxDials;
    private final DialTargets targets;
    private final OpenLinks links;
    private final LostMembers lost;
    private final PartialView view;

    /** Whether nothing needs dialling until the next change. This is the steady state, in which ticks cost nothing. */
    private boolean settled;

    private long nextDial;

    DialQueue(
            ClusterView cluster,
            int maxDials,
            DialTargets targets,
            OpenLinks links,
            LostMembers lost,
            PartialView view) {
        this.cluster = cluster;
        this.repairs = new RepairThrottle(cluster, REPAIRS_PER_SECOND);
        this.maxDials = maxDials;
        this.targets = targets;
        this.links = links;
        this.lost = lost;
        this.view = view;
    }

    boolean isDue(long now) {
        return !settled && now - nextDial >= 0;
    }

    /** Returns the nanoseconds until the next dial is due. */
    long untilDue(long now) {
        return settled ? Long.MAX_VALUE : nextDial - now;
    }

    void dialDue(long now, Effects out) {
        int inFlight = refresh(now);
        if (!isDue(now)) {
            return;
        }
        List<DialTarget> due = targets.select(target -> isWaiting(target) && now - target.notBefore >= 0);
        // Members first, then seeds, then lost members; within each group, the fewest failures first.
        due.sort(Comparator.comparingInt(this::rank).thenComparingInt(target -> target.failures));
        int slots = Math.max(1, maxDials / (cluster.overload() + 1)) - inFlight;
        for (int i = 0; i < due.size() && slots > 0; i++) {
            DialTarget target = due.get(i);
            long wait = isRepair(target) ? repairs.acquire(now) : 0;
            if (wait > 0) {
                target.notBefore = now + wait;
            } else {
                slots--;
                target.dialling = true;
                target.dialledAt = now;
                out.add(new Effect.Dial(target.address));
            }
        }
    }

    /** Without an overload, only the replacements of stalled links are limited. */
    private boolean isRepair(DialTarget target) {
        boolean canWait = target.failures > 0 || target.candidate != null;
        return links.isStalledAt(target.address) || (cluster.overload() > 0 && canWait && !links.isEmpty());
    }

    /** Returns whether a probe may have a link dialled. */
    boolean mayDialForProbe(long now) {
        return cluster.overload() == 0 || repairs.acquire(now) == 0;
    }

    /**
     * Computes the time of the next dial and removes obsolete targets, in one pass because it runs on every link or
     * membership change. Returns the number of dials in flight.
     */
    private int refresh(long now) {
        int inFlight = 0;
        settled = true;
        for (Iterator<DialTarget> all = targets.all().iterator(); all.hasNext(); ) {
            DialTarget target = all.next();
            if (target.dialling) {
                inFlight++;
            } else if (!links.worksAt(target.address)) {
                boolean needed = isNeeded(target);
                if (needed && target.mayLeadToPeer()) {
                    nextDial = settled || target.notBefore - nextDial < 0 ? target.notBefore : nextDial;
                    settled = false;
                } else if (!needed && !target.seed && !isAvoided(target, now)) {
                    all.remove();
                }
            }
        }
        return inFlight;
    }

    /** Returns whether the target is kept only to enforce its backoff. */
    private boolean isAvoided(DialTarget target, long now) {
        return view.isActive() && now - target.notBefore < 0;
    }

    private boolean isWaiting(DialTarget target) {
        return !target.dialling && isNeeded(target) && !links.worksAt(target.address) && target.mayLeadToPeer();
    }

    private boolean isUnlinkedMember(DialTarget target) {
        return target.member != null && !links.isLinked(target.member);
    }

    /** Returns whether a link to the target is needed. */
    private boolean isNeeded(DialTarget target) {
        if (links.isStalledAt(target.address)) {
            return true;
        }
        if (view.isActive()) {
            // A seed that is already a known member gets no preference, or every node would dial it.
            return target.asked
                    || target.candidate != null
                    || (target.seed && (target.member == null || links.isEmpty()));
        }
        return isUnlinkedMember(target) || target.seed || lost.isAt(target.address);
    }

    private int rank(DialTarget target) {
        return isUnlinkedMember(target) || links.isStalledAt(target.address) ? 0 : target.seed ? 1 : 2;
    }
}
