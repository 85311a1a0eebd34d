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
 * Decides when a member may count toward a majority.
 *
 * <p>It may replace a member that confirmed writes and lost them. So it first syncs with enough recovered peers to
 * intersect every such majority (Liskov and Cowling, "Viewstamped Replication Revisited", 2012, section 4.3). In a new
 * cluster no peer is recovered; there it syncs with every known member instead. A member whose directory has all that it
 * confirmed has lost nothing, and needs no peer.
 */
final class RecoveryTracker {

    private final Origin self;
    private final WriterRegistry writers;
    private final Census census;

    /** The linked peers whose state is applied here, and whether each was recovered. */
    private final Map<Origin, Boolean> synced = new TreeMap<>();

    /** Synced peers whose link has closed since. */
    private final Set<Origin> unlinked = new HashSet<>();

    private int reportedMembers;
    private boolean ready;
    private boolean recovered;
    private boolean left;

    RecoveryTracker(Origin self, WriterRegistry writers, Census census) {
        this.self = self;
        this.writers = writers;
        this.census = census;
    }

    /** Records the end of the initial sync, after which the members are known. */
    void ready() {
        ready = true;
        recovered = census.continuesVoter();
        evaluate();
    }

    boolean isReady() {
        return ready;
    }

    void leave() {
        left = true;
    }

    boolean hasLeft() {
        return left;
    }

    /** Returns the number of members whose state is applied here, including this one. */
    int syncedMembers() {
        return synced.size() + 1;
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
        return recovered || !ready || synced.size() <= size() - majority()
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
        return Math.max(census.holders(), reportedMembers);
    }

    /** Returns the size from which a majority is computed. */
    int size() {
        return census.size();
    }

    int majority() {
        return size() / 2 + 1;
    }

    boolean isRecovered() {
        return recovered;
    }

    /** Returns whether this member counts toward its own majority calls. */
    boolean votes() {
        return recovered && (left || isCounted());
    }

    /**
     * Returns whether this member counts toward a peer's majority call. Both must agree on who counts, or a member and
     * its replacement could each complete a majority.
     *
     * @param censusHash the hash of the peer's census; 0 if it has none
     */
    boolean votesFor(long censusHash) {
        return recovered && (censusHash == 0 || (censusHash == census.hash() && isCounted()));
    }

    long censusHash() {
        return census.hash();
    }

    private boolean isCounted() {
        CensusEntry own = census.get(self);
        return own == null ? !census.isInUse() : own.counts();
    }

    /** Returns whether the synced peers have every write that a member which this one may replace has confirmed. */
    boolean hasSyncedWithEnough() {
        int size = size();
        int majority = size / 2 + 1;
        // A peer that has left no longer counts toward the size, although its link may still be open.
        List<Boolean> remaining = synced.entrySet().stream()
                .filter(peer -> !census.hasLeft(peer.getKey()))
                .map(Map.Entry::getValue)
                .toList();
        return Collections.frequency(remaining, true) > size - majority
                || remaining.size() + 1 >= Math.max(majority, Math.min(size, knownMembers() - unlinked.size()));
    }

    void evaluate() {
        if (ready && !recovered) {
            unlinked.removeIf(writers::hasEnded);
            recovered = hasSyncedWithEnough();
        }
        if (recovered) {
            unlinked.clear();
            reportedMembers = 0;
        }
    }
}
