package dev.grapevine.protocol.stores;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides when a new member may count toward a majority read.
 *
 * <p>It may replace a member that confirmed writes and lost them. So it first syncs with enough recovered peers to
 * intersect every such majority (Liskov and Cowling, "Viewstamped Replication Revisited", 2012, section 4.3). In a new
 * cluster no peer is recovered; there it syncs with every known member instead.
 */
final class RecoveryTracker {

    private final WriterRegistry writers;

    /** The linked peers whose state is applied here, and whether each was recovered. */
    private final Map<Origin, Boolean> synced = new TreeMap<>();

    /** Synced peers whose link has closed since. */
    private final Set<Origin> unlinked = new HashSet<>();

    private int reportedMembers;
    private boolean ready;
    private boolean recovered;

    RecoveryTracker(WriterRegistry writers) {
        this.writers = writers;
    }

    /** Records the end of the initial sync, after which the members are known. */
    void ready() {
        ready = true;
        evaluate();
    }

    boolean isReady() {
        return ready;
    }

    void synced(Origin peer, boolean peerRecovered) {
        synced.put(peer, peerRecovered);
        unlinked.remove(peer);
        evaluate();
    }

    void linkDown(Origin peer) {
        if (synced.remove(peer) != null && !recovered) {
            unlinked.add(peer);
        }
    }

    /**
     * Returns the peers to sync with again, because this member recovers if enough of them have recovered meanwhile.
     */
    List<Origin> worthRescanning() {
        return recovered || !ready || synced.size() <= writers.clusterSize() - majority()
                ? List.of()
                : synced.entrySet().stream()
                        .filter(peer -> !peer.getValue())
                        .map(Map.Entry::getKey)
                        .toList();
    }

    /** Records a peer's {@link #knownMembers()}. */
    void reported(int members) {
        reportedMembers = recovered ? 0 : Math.max(reportedMembers, members);
    }

    /** Returns how many members may hold state, both present and lost. */
    int knownMembers() {
        return Math.max(writers.known(), reportedMembers);
    }

    int majority() {
        return writers.clusterSize() / 2 + 1;
    }

    boolean isRecovered() {
        return recovered;
    }

    void evaluate() {
        if (ready && !recovered) {
            int size = writers.clusterSize();
            unlinked.removeIf(writers::hasEnded);
            recovered = Collections.frequency(synced.values(), true) > size - majority()
                    || synced.size() + 1 >= Math.max(majority(), Math.min(size, knownMembers() - unlinked.size()));
            reportedMembers = recovered ? 0 : reportedMembers;
        }
    }
}
