package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.JobPolicy.History;
import dev.grapevine.protocol.step.Phase;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the jobs that have lost a worker away from a member whose crash would lose the cluster's data.
 *
 * <p>Such a member has unstored data, while no other member that stays is known to have completed its initial sync. A
 * job waits for up to {@code lastCopyTimeout} after the loss, and at most 5 minutes after the first generation of
 * shutdowns.
 */
final class LastCopyGuard {

    /** One shutdown is usually a deploy or a scale-down, after which no other member may come. */
    private static final long FIRST_SHUTDOWN_WAIT_NANOS = 300_000_000_000L;

    private final ClusterView cluster;
    private final CallStep step;

    /** The linked peers that have completed their initial sync. */
    private final Set<Origin> copies = new HashSet<>();

    private @Nullable Long lostAt;

    /** How long a lost member has to be replaced. It counts from the loss, so that jobs do not wait one after another. */
    long timeoutNanos;

    LastCopyGuard(ClusterView cluster, CallStep step) {
        this.cluster = cluster;
        this.step = step;
    }

    void peerChanged(Origin peer, boolean hasCopy) {
        if (hasCopy) {
            copies.add(peer);
        } else if (copies.remove(peer)) {
            memberLost();
        }
    }

    void memberLost() {
        lostAt = step.now();
    }

    /** Returns the session with the other member, if the loss of either would leave the last copy; otherwise null. */
    @Nullable Session onlyPeer(SessionTable sessions) {
        Session only = timeoutNanos == 0 || cluster.hasReached(Phase.LEAVING) ? null : sessions.only(copies);
        return only != null && !cluster.peers().hasLeft(only.peer.origin()) && cluster.hasUnstoredData() ? only : null;
    }

    /** A member that is leaving protects nothing, because its jobs would otherwise end with it. */
    boolean protects(Responder worker, History job) {
        if (copies.removeIf(cluster.peers()::hasLeft)) { // its jobs return before its link ends
            memberLost();
        }
        boolean isFirstShutdown = job.crashes() == 0 && job.departures().count() == 1;
        long wait = isFirstShutdown ? Math.min(FIRST_SHUTDOWN_WAIT_NANOS, timeoutNanos) : timeoutNanos;
        return lostAt != null
                && !step.hasPassed(lostAt + wait)
                && copies.stream().allMatch(worker.origin()::equals)
                && !cluster.hasReached(Phase.LEAVING)
                && (worker.session.isLocal() || cluster.isInInitialSync())
                && cluster.hasUnstoredData();
    }
}
