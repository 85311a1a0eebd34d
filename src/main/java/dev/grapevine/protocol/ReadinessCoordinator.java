package dev.grapevine.protocol;

import dev.grapevine.protocol.step.Time;

/** Advances the initial sync with what membership and the overlay know. */
final class ReadinessCoordinator {

    private final Cores cores;

    ReadinessCoordinator(Cores cores) {
        this.cores = cores;
    }

    void tick(Time now) {
        if (!cores.stores.isInInitialSync()) {
            return;
        }
        if (cores.overlay.isPartial()) {
            cores.stores.awaitedPeers().forEach(peer -> cores.overlay.demand(peer, now, cores.out));
        }
        cores.stores.advanceInitialSync(
                cores.overlay.search(),
                peer -> cores.swim.knowsMembersOf(peer, now, cores.fromSwim) && hasMetMembers(now),
                now,
                cores.out);
        if (!cores.stores.isInInitialSync()) {
            cores.swim.initialSync(false);
        } else if (cores.stores.isInGracePeriod()) {
            cores.overlay.retrySoon(now, cores.out);
        }
    }

    /** Returns whether this member has yet to join, to try its seeds, or to learn the members that they know. */
    boolean mayLackMembers() {
        int members = cores.peers.present().size();
        return members == 0 || (cores.stores.isInInitialSync() && (members > 1 || cores.overlay.isSeeking()));
    }

    /** Returns whether this member is joining a running cluster, all of which has linked with it and reported it. */
    boolean hasJoinedAlone(Time now) {
        return cores.stores.joinsRunningCluster()
                && cores.swim.isKnownToAll(now, cores.fromSwim)
                && !cores.overlay.isSeeking();
    }

    /**
     * Returns whether readiness need not wait for the other members any longer. The initial sync has one source, but
     * the others may hold more, and a vote needs most of them. Those that do not answer delay it only as long as a burst of joins would.
     */
    private boolean hasMetMembers(Time now) {
        return !cores.joins.isHolding()
                && (!cores.stores.joinsRunningCluster()
                        || cores.joins.hasSettled(now.nanos())
                        || (hasJoinedAlone(now) && !cores.stores.isSyncing()));
    }
}
