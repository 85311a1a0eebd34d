package dev.grapevine.protocol.overlay;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.Effects;
import org.jspecify.annotations.Nullable;

/**
 * Applies membership changes to the dial targets, and switches between full mesh and partial-view mode. Partial-view
 * mode starts above {@link OverlaySettings#maxPeers} and ends an eighth below it. The hysteresis keeps a cluster near
 * the threshold from constantly opening and closing links.
 *
 * <p>A joiner that knows too few members to switch does so when a peer sends it {@code Keep}. It would otherwise be in
 * no view.
 */
final class MemberChangeHandler {

    /** How long members go on forwarding after a leave, because in a full mesh only its publisher repairs a stream. */
    private static final long FORWARDING_NANOS = 10_000_000_000L;

    private final Origin self;
    private final ClusterView cluster;
    private final int maxPeers;
    private final DialBackoff backoff;
    private final RemoteMembers present;
    private final OpenLinks links;
    private final DialTargets targets;
    private final LostMembers lost;
    private final PartialView view;

    private @Nullable Long lastLeaveAt;

    /** When the full mesh returns; null while the cluster is too large for it. */
    private @Nullable Long meshAt;

    /** When a peer last showed that it is in partial-view mode. */
    private @Nullable Long peerPartialAt;

    private boolean hasReturnedToMesh;
    private boolean isFollowing;

    MemberChangeHandler(
            Origin self,
            ClusterView cluster,
            int maxPeers,
            DialBackoff backoff,
            RemoteMembers present,
            OpenLinks links,
            DialTargets targets,
            LostMembers lost,
            PartialView view) {
        this.self = self;
        this.cluster = cluster;
        this.maxPeers = maxPeers;
        this.backoff = backoff;
        this.present = present;
        this.links = links;
        this.targets = targets;
        this.lost = lost;
        this.view = view;
    }

    void changed(Member member, MemberStatus status, long now) {
        if (status.isPresent()) {
            // The other side of a partition may have been deployed meanwhile.
            if (!lost.isEmpty() && !present.contains(member.origin())) {
                view.returned(now);
            }
            lost.replaced(member);
            Member known = present.put(member);
            if (known == null || !known.address().equals(member.address())) {
                appeared(member, known, now);
            }
        } else {
            lost.remove(member.origin());
            present.remove(member.origin());
            vanished(member, status, now);
            targets.expectRestart(member.address(), backoff, now);
        }
    }

    /** Returns how many peers each remaining member has, so that one that has left chooses the same mode as they do. */
    private int peers() {
        return present.size() - (view.hasLeft() ? 1 : 0);
    }

    boolean isFewEnoughForMesh() {
        return peers() <= maxPeers - maxPeers / 8;
    }

    /** Returns whether a joiner could not tell from the size of the cluster that it is in partial-view mode. */
    boolean isModeAmbiguous() {
        return view.isActive() && present.size() <= maxPeers + maxPeers / 8 && !(isFollowing && isFewEnoughForMesh());
    }

    void peerIsPartial(long now) {
        peerPartialAt = now;
    }

    boolean isReturningToMesh() {
        return meshAt != null;
    }

    /** A joiner in a full mesh of its own would receive nothing, because it is in no view. */
    private boolean mustFollowPeers(long now) {
        return !hasReturnedToMesh
                && !view.isLeaving()
                && peerPartialAt != null
                && now - peerPartialAt < FORWARDING_NANOS
                && present.size() > maxPeers / 2;
    }

    /** Later leaves do not extend the wait: those members have returned to a full mesh, and serve all others directly. */
    private boolean isMeshDue(long now) {
        if (!isFewEnoughForMesh()) {
            meshAt = null;
            return false;
        } else if (meshAt == null) {
            meshAt = lastLeaveAt == null ? now : lastLeaveAt + FORWARDING_NANOS;
        }
        return now - meshAt >= 0 || view.isLeaving() || present.isEmpty();
    }

    private void appeared(Member member, @Nullable Member before, long now) {
        if (before != null) {
            forget(before);
        }
        DialTarget target = targets.get(member.address());
        if (!view.isActive() && peers() <= maxPeers) {
            found(member, now);
        } else if (target != null) {
            target.member = member.origin();
        }
    }

    private void vanished(Member member, MemberStatus status, long now) {
        forget(member);
        view.gone(member.origin());
        if (status != MemberStatus.DEAD) {
            lastLeaveAt = now;
            return;
        }
        lost.add(member.origin(), member.address(), now);
        if (!view.isActive()) {
            DialTarget target = targets.at(member.address(), now);
            boolean lastResort = target.seed && links.isEmpty();
            target.notBefore = now + (lastResort ? backoff.exponential(target.failures) : backoff.slow());
        }
    }

    private void forget(Member member) {
        DialTarget target = targets.get(member.address());
        if (target != null && member.origin().equals(target.member)) {
            target.member = null;
            target.candidate = null;
            target.asked = false;
        }
    }

    /** Ends a batch of membership changes, and switches the mode if the cluster size requires it. */
    void settle(long now, Effects out) {
        view.settle(now, out);
        boolean mustLeaveMesh = !view.isActive() && (peers() > maxPeers || mustFollowPeers(now));
        if (mustLeaveMesh) {
            isFollowing = isFewEnoughForMesh();
            meshAt = isFollowing ? now + FORWARDING_NANOS : null;
            view.enter(now, out);
        } else if (view.isActive() && isMeshDue(now)) {
            meshAt = null;
            hasReturnedToMesh = true;
            view.leave(out);
            for (Member member : present.all()) {
                if (!links.isLinked(member.origin())) {
                    found(member, now);
                }
            }
            for (Address address : lost.addresses()) {
                targets.at(address, now).notBefore = now + backoff.slow();
            }
        }
    }

    /**
     * Schedules a dial of an unlinked member. The younger side dials first, because a joiner learns of the members before
     * gossip tells them of it. The smaller id breaks a tie. Nobody dials a member that has left, so that one does not wait.
     */
    private void found(Member member, long now) {
        DialTarget target = targets.of(member, now);
        target.failures = 0;
        Origin other = member.origin();
        boolean isYounger = self.epoch() == other.epoch() ? self.compareTo(other) < 0 : self.epoch() > other.epoch();
        boolean first = isYounger || view.hasLeft();
        if (!target.dialling && (first || !target.seed)) {
            // A joiner with a slow clock seems older, but must not wait long for members that have yet to learn of it.
            int peers = cluster.isInInitialSync() ? 0 : present.size();
            target.notBefore = now + (first ? 0 : backoff.deferred(peers) * (cluster.overload() + 1));
        }
    }
}
