package dev.grapevine.protocol.stores;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Input.Confirm;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Decides when a member may count toward a majority.
 *
 * <p>It may replace a member that confirmed writes and lost them. So it first syncs with enough recovered peers to
 * intersect every such majority (Liskov and Cowling, "Viewstamped Replication Revisited", 2012, section 4.3). In a new
 * cluster no peer is recovered; there it syncs with every known member instead. A member that still has all that it
 * confirmed needs no peer, as long as the {@link Census} has a place for it.
 *
 * <p>An absent voter may be alive behind a partition. A member that takes its place therefore recovers once more, from
 * peers that already know of the replacement. Every majority with the old voter then has a member that rejects it.
 */
final class RecoveryTracker {

    /**
     * A linked peer whose state is applied here.
     *
     * @param censusHash the hash of its census when the sync began; 0 if it has none
     */
    record Peer(Origin origin, boolean isRecovered, boolean isRestarted, long censusHash) {}

    private final Origin self;
    private final Lifecycle lifecycle;
    private final WriterRegistry writers;
    private final Census census;
    private final Map<Origin, Peer> synced = new TreeMap<>();

    /** Synced peers whose link has closed since. */
    private final Set<Origin> unlinked = new HashSet<>();

    /** The latest {@link #knownMembers()} of each peer. It falls when a member leaves. */
    private final Map<Origin, Integer> reports = new TreeMap<>();

    /** The peers that this member has been linked to since its leave. */
    private final Set<Origin> lastPeers = new HashSet<>();

    /** The census at the leave, for as long as this member {@link #keepsSlot keeps its voter slot}. */
    private final Map<Origin, CensusEntry> censusAtLeave = new TreeMap<>();

    private boolean ready;
    private boolean recovered;

    /** Whether this member has every write that its previous run has confirmed, and may take a vacant place. */
    private boolean isIntact;

    /** Whether the cluster has continued without this member, which therefore replaces no absent one. */
    private boolean isReturning;

    /** Whether this member has taken an absent voter's place, and has not recovered since. */
    private boolean isReplacing;

    private boolean wasCounted;

    RecoveryTracker(Origin self, Lifecycle lifecycle, WriterRegistry writers, Census census) {
        this.self = self;
        this.lifecycle = lifecycle;
        this.writers = writers;
        this.census = census;
    }

    /** Records the end of the initial sync, after which the members are known. */
    void ready() {
        ready = true;
        isIntact = census.continuesVoter();
        isReturning = census.isRestarted() && !census.inheritsVote();
        recovered = isIntact && !isReturning;
        evaluate();
    }

    boolean isReady() {
        return ready;
    }

    boolean isRestarted() {
        return census.isRestarted();
    }

    boolean hasLeft() {
        return lifecycle.hasReached(Phase.LEFT);
    }

    void synced(Peer peer) {
        synced.put(peer.origin, peer);
        unlinked.remove(peer.origin);
        evaluate();
    }

    void linkDown(Origin origin) {
        Peer peer = synced.remove(origin);
        if (peer != null && !recovered && isInformed(peer)) {
            unlinked.add(origin);
        }
    }

    /** Records that this member is writing its replacement of an absent voter. */
    void replacing() {
        isReplacing = true;
        isIntact = false;
        recovered = false;
        unlinked.clear();
    }

    private boolean isInformed(Peer peer) {
        return !isReplacing || peer.censusHash == 0 || peer.censusHash == census.hash();
    }

    /**
     * Returns the peers to sync with again, because this member recovers if enough of them have recovered, or learned of
     * its replacement or of a leave, meanwhile.
     */
    List<Origin> worthRescanning() {
        boolean areEnough = synced.size() > size() - majority();
        return recovered || !ready
                ? List.of()
                : synced.values().stream()
                        .filter(peer -> (areEnough && (!peer.isRecovered || !isInformed(peer)))
                                || reports.getOrDefault(peer.origin, 0) > census.holders())
                        .map(Peer::origin)
                        .toList();
    }

    /** Records a peer's {@link #knownMembers()}. */
    void reported(Origin peer, int members) {
        if (!recovered) {
            reports.put(peer, members);
        }
    }

    /** Returns how many members may hold state, both present and lost. */
    int knownMembers() {
        return reports.values().stream().reduce(census.holders(), Math::max);
    }

    /**
     * Returns how many members with stored state have yet to be synced with. Those that only a backup names are not
     * awaited, because a restored cluster does not have their directories. A majority has every confirmed write, and
     * continues without the rest.
     */
    int unaccountedMembers() {
        if (2 * count(peer -> census.counts(peer.origin)) > Math.max(writers.expected(), census.voters())) {
            return 0;
        }
        int missing = count(Peer::isRestarted) == 0 ? 0 : census.missing();
        return Math.max(missing, writers.expected() - 1 - synced.size());
    }

    /** Returns whether the expected members have started from backups or empty, so that no earlier member will return. */
    boolean isRestoredCluster() {
        return !recovered
                && census.isCopy()
                && count(peer -> peer.isRestarted || peer.isRecovered) == 0
                && synced.size() + 1 >= writers.expected();
    }

    /** Returns how many absent members the present ones must outnumber to be a majority. */
    int opposingMembers() {
        if (census.absentVoters() == 0) {
            return 0;
        }
        // A restarted peer has no entry until it is ready, and probably stands for an absent run.
        int starting = count(peer -> peer.isRestarted && census.get(peer.origin) == null);
        int absent = Math.max(0, census.absentVoters() - starting);
        return starting == 0 && census.mayAbsentBeMajority() ? Math.max(absent, writers.present()) : absent;
    }

    /** Returns the size from which a majority is computed. */
    int size() {
        return census.size();
    }

    /** Records the leave, before it is written to the census. One that lowers the size leaves no slot to keep. */
    void leave() {
        if (census.counts(self) && census.voters() <= writers.expected()) {
            census.all().forEach(entry -> censusAtLeave.put(entry.member(), entry));
        }
    }

    /**
     * Returns whether this member still counts after its leave, because no other can have taken its slot. All majorities
     * are then drawn from the same expected members. A newcomer syncs with a member of each before it votes, so the peers
     * that answer must know of none either.
     */
    private boolean keepsSlot() {
        return !censusAtLeave.isEmpty()
                && census.knowsOnlyVoters()
                && census.all().stream().noneMatch(this::isNewcomer);
    }

    private boolean isNewcomer(CensusEntry entry) {
        CensusEntry before = censusAtLeave.get(entry.member());
        return before == null || (entry.isVoter() && !before.isVoter()) || (entry.counts() && !before.counts());
    }

    /** Returns whether a peer has left, and no member that is known here could take its slot. */
    boolean isSlotVacant(Origin peer) {
        return census.hasLeft(peer) && census.knowsOnlyVoters();
    }

    void linked(Origin peer) {
        if (hasLeft()) {
            lastPeers.add(peer);
        }
    }

    /**
     * Returns whether all members have left, so that those that still drain confirm a majority call among themselves. It
     * then needs every linked one, and more than half of the {@link #lastPeers}, in case a link was lost to a partition.
     */
    boolean isAmongLeavers(Confirm call, Set<Origin> members) {
        return hasLeft()
                && call.majority()
                && members.isEmpty()
                && writers.expected() > 1
                && census.absentVoters() == 0;
    }

    int neededAmongLeavers(int linked) {
        return Math.max(linked, Math.max(size(), lastPeers.size() + 1) / 2) + 1;
    }

    /** Returns whether a peer abstains only because it has left, like this member. */
    boolean isFellowLeaver(Origin peer) {
        CensusEntry entry = hasLeft() ? census.get(peer) : null;
        return entry != null && entry.isVoter() && writers.hasEnded(peer);
    }

    /**
     * Returns how many members a call needs, including this one. One that has left is ignored by the others, including those
     * that have left too. It therefore needs all or a majority of the remaining members without counting itself,
     * unless it {@link #keepsSlot keeps its slot}.
     *
     * @param isSlotVacant whether every peer that has voted reported {@link #isSlotVacant}
     */
    int needed(Confirm call, Set<Origin> members, boolean isSlotVacant) {
        int needed = call.members().applyAsInt(call.majority() ? size() : members.size());
        if (!hasLeft() || !call.ofAll() || members.contains(self) || (call.majority() && isSlotVacant && keepsSlot())) {
            return needed;
        }
        int remaining = Math.max(members.size(), call.majority() ? census.learnedSize() - 1 : 0);
        return Math.max(needed, 1 + (call.majority() && remaining > 0 ? remaining / 2 + 1 : remaining));
    }

    int majority() {
        return size() / 2 + 1;
    }

    boolean isRecovered() {
        return recovered;
    }

    /** Returns whether this member counts toward its own majority calls. */
    boolean votes() {
        return recovered && (hasLeft() || isCounted());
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
        return census.counts(self) || !census.isInUse();
    }

    /** Returns whether the synced peers have every write that a member which this one may replace has confirmed. */
    boolean hasSyncedWithEnough() {
        int size = size();
        int majority = size / 2 + 1;
        if (count(peer -> peer.isRecovered && isInformed(peer) && !census.hasLostVote(peer.origin)) > size - majority) {
            return true;
        }
        return count(this::isInformed) + 1 >= Math.max(majority, Math.min(size, knownMembers() - unlinked.size()))
                && !(isReturning && census.mayAbsentBeMajority());
    }

    /** Returns whether a majority has restarted in its own directories, and the others have had their time to return. */
    private boolean hasOutwaitedTheRest() {
        return census.isRestarted()
                && census.absentVoters() == 0
                && count(Peer::isRestarted) + 1 >= majority()
                && count(this::isInformed) + 1 >= writers.present();
    }

    /** A peer that has left no longer counts toward the size, although its link may still be open. */
    private int count(Predicate<Peer> condition) {
        return (int) synced.values().stream()
                .filter(peer -> condition.test(peer) && !census.hasLeft(peer.origin))
                .count();
    }

    void evaluate() {
        if (!keepsSlot()) {
            censusAtLeave.clear(); // the newcomer's entry may be removed again
        }
        if (recovered && !hasLeft() && wasCounted && !isCounted() && census.isInUse()) {
            recovered = false; // the others replaced this member, or gave it up, during a partition
            isIntact = false;
            isReturning = true;
        }
        if (ready && !recovered) {
            unlinked.removeIf(writers::hasEnded);
            reports.keySet().removeIf(census::hasLeft);
            recovered = (isIntact && census.voters() < writers.expected())
                    || hasSyncedWithEnough()
                    || hasOutwaitedTheRest();
        }
        wasCounted = recovered && census.get(self) != null && isCounted();
        if (recovered) {
            isReplacing = false;
            unlinked.clear();
            reports.clear();
        }
    }
}
