package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JobPolicy.History;
import dev.grapevine.protocol.step.Phase;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Keeps the jobs that have lost a worker away from a member whose crash would lose the cluster's data. */
final class LastCopyGuard {

    /**
     * How long a lost member has to be replaced: Kubernetes' longest restart backoff, 5 minutes, and a slow start. It counts
     * from the loss, so that jobs do not wait one after another.
     */
    private static final long WAIT_NANOS = 720_000_000_000L;

    /** One shutdown is usually a deploy or a scale-down, after which no other member may come. */
    private static final long FIRST_SHUTDOWN_WAIT_NANOS = 300_000_000_000L;

    private final ClusterView cluster;
    private final CallStep step;

    /** The linked peers that have completed their initial sync. */
    private final Set<Origin> copies = new HashSet<>();

    private @Nullable Long lostAt;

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

    /** A member that is leaving protects nothing, because its jobs would otherwise end with it. */
    boolean protects(Responder worker, History job) {
        if (!job.hasLostWorker()) {
            return false;
        }
        if (copies.removeIf(cluster::hasLeft)) { // its jobs return before its link ends
            memberLost();
        }
        long wait = job.crashes() == 0 && job.departures().count() == 1 ? FIRST_SHUTDOWN_WAIT_NANOS : WAIT_NANOS;
        return lostAt != null
                && !step.hasPassed(lostAt + wait)
                && copies.stream().allMatch(worker.origin()::equals)
                && !cluster.lifecycle().hasReached(Phase.LEAVING)
                && (worker.session.isLocal() || cluster.isInInitialSync())
                && cluster.hasUnstoredData();
    }
}
