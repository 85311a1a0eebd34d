package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.Trait;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.Input.Confirm;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.protocol.stores.Voters;
import dev.grapevine.protocol.stores.quorum.VoterState.Event;
import dev.grapevine.protocol.stores.replica.VoterSet;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this member may vote, and how many votes a call needs.
 *
 * <p>A member syncs twice before it votes, each time with a majority. The first sync brings the confirmed
 * writes (Liskov and Cowling, "Viewstamped Replication Revisited", 2012, section 4.3), and the member then takes a slot in
 * the {@link Census}. The second is with <i>informed</i> peers, whose census has that change. They vote only for callers
 * with the same census, so no majority of the earlier voter set remains.
 *
 * <p>The second sync is counted against the voter set before the slot, so members that join together cannot vouch for
 * each other.
 */
final class VoterTracker implements Voters {

    final RetirementPolicy policy;

    private final Origin self;
    private final ClusterView cluster;
    private final WriterRegistry writers;
    private final Census census;
    private final FoundingGuard founding;
    private final Map<Origin, Peer> synced = new TreeMap<>();

    /** Synced peers without a vote whose link has closed since, as after a crash during the first start. */
    private final RunningPeers unlinked;

    /** The peers with which a sync began after they knew of this member's slot, or of the pending retirement. */
    private final Set<Origin> informed = new HashSet<>();

    /** The peers that this member has been linked to while it had no slot. */
    private final RunningPeers met;

    /** The peers that this member has been linked to since its leave. */
    private final Set<Origin> lastPeers = new HashSet<>();

    /** Those of the {@link #lastPeers} that have left too, and have then closed their links. */
    private final Set<Origin> stoppedPeers = new HashSet<>();

    /** The census at the leave, for as long as this member {@link #keepsSlot keeps its slot}. */
    private final Map<Origin, CensusEntry> censusAtLeave = new TreeMap<>();

    private VoterState state = VoterState.STARTING;

    /** The voter set before this member took its slot. Members that join with it cannot vouch for each other. */
    private VoterSet basis = new VoterSet(Set.of(), 0);

    /** The id of the pending retirement, or 0. */
    private long retirement;

    VoterTracker(
            Origin self,
            ClusterView cluster,
            WriterRegistry writers,
            Census census,
            ExitDetector exits,
            FoundingGuard founding) {
        this.self = self;
        this.cluster = cluster;
        this.writers = writers;
        this.census = census;
        this.policy = new RetirementPolicy(census, writers, exits);
        this.founding = founding;
        this.unlinked = new RunningPeers(writers);
        this.met = new RunningPeers(writers);
    }

    /** Records the end of the initial sync, after which the members are known. */
    void ready() {
        if (census.continuesVoter()) {
            apply(Event.STARTED_INTACT);
        } else {
            apply(hasRestartedWithoutSlot() ? Event.SLOT_LOST : Event.STARTED_INCOMPLETE);
        }
    }

    VoterState state() {
        return state;
    }

    boolean isReady() {
        return state != VoterState.STARTING;
    }

    @Override
    public boolean isRecovered() {
        return state == VoterState.VOTING;
    }

    /** Returns whether the cluster has continued without this member, which therefore stands in for no absent majority. */
    boolean isReturning() {
        return state == VoterState.RETURNING || (state == VoterState.RESUMING && hasRestartedWithoutSlot());
    }

    private boolean hasRestartedWithoutSlot() {
        return census.isRestarted() && !census.hasPredecessor(CensusEntry::counts);
    }

    @Override
    public boolean isJoiningVoters() {
        return !isRecovered()
                && census.isMajorityUsed()
                && synced.values().stream().anyMatch(Peer::isRecovered);
    }

    @Override
    public boolean isRestarted() {
        return census.isRestarted();
    }

    boolean hasLeft() {
        return cluster.hasReached(Phase.LEFT);
    }

    @Override
    public void synced(Peer peer) {
        synced.put(peer.origin(), peer);
        unlinked.remove(peer.origin());
        if (state.hasTakenSlot()) {
            evaluate();
        }
    }

    void linkDown(Origin origin, LinkLoss cause) {
        Peer peer = synced.remove(origin);
        if (census.isSelfSizing()) {
            if (cause == LinkLoss.LOST && census.hasLeft(origin) && lastPeers.contains(origin)) {
                stoppedPeers.add(origin);
            }
        } else if (peer != null && isFellowStarter(peer)) {
            unlinked.add(origin);
        }
        informed.remove(origin);
    }

    private boolean isFellowStarter(Peer peer) {
        return !peer.isRecovered() && !isRecovered() && isInformed(peer);
    }

    /** Applies the event that is due. If that takes a slot, the caller must write it to the census in the same step. */
    void evaluate() {
        if (!keepsSlot()) {
            censusAtLeave.clear(); // the newcomer's entry may be removed again
        }
        CensusEntry suspended = isRecovered() ? census.suspended() : null;
        long pending = suspended == null ? 0 : suspended.retirement();
        if (pending != retirement) {
            retirement = pending;
            informed.clear();
        }
        synced.values().stream().filter(this::hasSameCensus).forEach(peer -> informed.add(peer.origin()));
        unlinked.removeEnded();
        met.removeEnded();
        if (state.hasTakenSlot()) {
            met.clear();
        }

        if (hasLostSlot()) {
            apply(Event.SLOT_LOST);
        } else if (state == VoterState.RESUMING && isSlotAvailable()) {
            apply(Event.SLOT_AVAILABLE);
        } else if (isReady() && !isRecovered()) {
            if (hasSyncedWithVoters()) {
                apply(Event.SYNCED_WITH_VOTERS);
            } else if (hasSyncedWithAll() || hasOutwaitedTheRest()) {
                apply(Event.SYNCED_WITH_ALL);
            }
        }
    }

    private void apply(Event event) {
        state = state.after(event);
        if (!census.isInUse()) {
            state = state.after(event); // there is no slot to announce, so one sync serves as both
        }
        basis = votersOrPresent();
        informed.clear();
        if (state.hasTakenSlot()) {
            unlinked.clear();
        }
    }

    private boolean hasLostSlot() {
        return state.hasTakenSlot()
                ? !hasLeft() && !mayVote()
                : state == VoterState.RESUMING && census.hasPredecessor(CensusEntry::isSuspended);
    }

    /** If the previous run was retired or replaced, a member of every majority knows that. */
    private boolean isSlotAvailable() {
        return census.hasPredecessor(CensusEntry::counts)
                ? census.voters().intersectsEveryMajority(1 + count(peer -> census.hasSlot(peer.origin())))
                : census.listedVoters() < census.floor() && mayFound();
    }

    private boolean hasSyncedWithVoters() {
        VoterSet current = census.voters();
        return switch (state) {
            case ANNOUNCING ->
                current.isMajority(syncedVoters(current))
                        || isAnnouncedTo(basis.without(census::hasLeft, census.floor()));
            case FOUNDING -> current.isMajority(syncedVoters(current));
            default -> isAdmittedBy(current);
        };
    }

    /** Half of the voters have every confirmed write, but must not give out a slot: the other half could do so too. */
    private boolean isAdmittedBy(VoterSet voters) {
        int peers = syncedVoters(voters);
        return voters.contains(self) ? voters.intersectsEveryMajority(peers) : voters.isMajority(peers);
    }

    private boolean isAnnouncedTo(VoterSet voters) {
        return isAdmittedBy(voters)
                || policy.mayChangeVoters(voters, voter -> isSynced(voter, peer -> isSyncedVoter(voters, peer)));
    }

    private int syncedVoters(VoterSet voters) {
        return count(peer -> isSyncedVoter(voters, peer));
    }

    private boolean isSyncedVoter(VoterSet voters, Peer peer) {
        return peer.isRecovered() && isInformed(peer) && hasVoteIn(voters, peer);
    }

    private boolean hasVoteIn(VoterSet voters, Peer peer) {
        return !census.isInUse() || (voters.contains(peer.origin()) && census.is(peer.origin(), CensusEntry::mayVote));
    }

    /** Only new members suggest that absent ones have crashed. Those that return suggest a partition. */
    private boolean hasSyncedWithAll() {
        boolean mayBeOutvoted = census.isHalfAbsent() || census.hasLostVoter();
        int members = 1
                + count(peer -> isInformed(peer)
                        && (!mayBeOutvoted || census.is(peer.origin(), entry -> entry.replacement() == null)));
        int size = (state == VoterState.FOUNDING ? basis : votersOrPresent()).size();
        boolean hasVoter = count(Peer::isRecovered) > 0;
        // Where the founding guard applies, it tells the lost members that may run from those that have ended.
        boolean isGuarded = census.isSelfSizing() && census.isInUse();
        int known = hasVoter || isGuarded ? knownMembers() : Math.max(knownMembers(), writers.known());
        // While no more members are known than are expected, all majorities are drawn from the same ones.
        boolean isFixed = state == VoterState.FOUNDING && size <= writers.expected();
        boolean mayStandIn = !(mayBeOutvoted && isReturning());
        boolean coversKnownMembers = isFixed || members >= Math.min(size, known - (hasVoter ? 0 : unlinked.size()));
        return mayStandIn
                && restoresSizeBeforeLoss(members)
                && census.voters().isMajority(members)
                && members >= VoterSet.majorityOf(Math.min(size, known))
                && coversKnownMembers
                && (!isGuarded || mayFound());
    }

    /**
     * Returns the voters if the first use of a majority comes while the cluster runs, or else nothing. No write has been
     * confirmed yet, so all members qualify without a sync, and a paused one delays nothing.
     */
    List<Origin> firstVoters() {
        boolean isFirstUse = isRecovered()
                && census.isMajorityUsed()
                && census.all().isEmpty()
                && !hasLeft()
                && !cluster.isPartial();
        return isFirstUse && mayFound()
                ? Stream.concat(writers.members().stream(), founding.strangers().stream())
                        .toList()
                : List.of();
    }

    boolean mayFound() {
        return foundingObstacle() == null;
    }

    @Nullable String foundingObstacle() {
        return founding.obstacle(count(Peer::isRecovered) > 0);
    }

    private boolean restoresSizeBeforeLoss(int members) {
        return state.hasTakenSlot() || members >= census.votersBeforeLoss();
    }

    private VoterSet votersOrPresent() {
        VoterSet voters = census.voters();
        return new VoterSet(voters.members(), Math.max(voters.size(), writers.present()));
    }

    /** Returns whether a majority has restarted in its own directories, and the others have had an hour to return. */
    private boolean hasOutwaitedTheRest() {
        return census.isRestarted()
                && census.absent().stream().allMatch(entry -> !entry.counts() || entry.isOverdue())
                && !census.isHalfAbsent()
                && census.voters().isMajority(1 + count(Peer::isRestarted))
                && 1 + count(this::isInformed) >= writers.present();
    }

    private boolean hasSameCensus(Peer peer) {
        return peer.censusHash() == census.hash();
    }

    private boolean isInformed(Peer peer) {
        return !state.hasTakenSlot() || informed.contains(peer.origin());
    }

    /** Returns the id of the pending retirement if this member has all that the suspended voter can have confirmed; else 0. */
    long acknowledgedRetirement() {
        VoterSet voters = census.voters();
        boolean hasSuspendedVotersWrites =
                retirement != 0 && isRecovered() && voters.intersectsEveryMajority(1 + syncedVoters(voters));
        return hasSuspendedVotersWrites ? retirement : 0;
    }

    /** Returns whether this member and its synced peers hold enough slots to retire a voter. */
    boolean mayRetire() {
        return votes()
                && policy.mayChangeVoters(
                        census.voters(),
                        voter -> (voter.equals(self) || isSynced(voter, peer -> true))
                                && census.is(voter, CensusEntry::mayVote));
    }

    /** Returns whether this member may retire all absent voters without a majority. */
    boolean mayTakeOver() {
        return policy.mayTakeOver(state.hasTakenSlot() && !isRecovered())
                && (census.suspended() == null || 1 + count(this::isInformed) >= writers.present());
    }

    /** Returns whether the present members are fewer than half, so that no retirement is about to restore a majority. */
    boolean isMinority() {
        VoterSet voters = census.settledVoters();
        return !hasLeft()
                && (writers.present() < VoterSet.majorityOf(census.floor())
                        || !voters.intersectsEveryMajority(writers.present()));
    }

    int voters() {
        return census.voters().size();
    }

    /** Returns with how many peers this member has to sync to gain its vote, or to acknowledge a retirement. */
    int neededPeers() {
        if (hasLeft() || !isWaiting()) {
            return 0;
        }
        long voters = writers.members().stream()
                .filter(member -> census.is(member, CensusEntry::mayVote))
                .count();
        boolean needsAll = state != VoterState.RESUMING && !isRecovered() && voters < majority();
        return writers.present() < majority() ? 0 : needsAll ? writers.present() - 1 : majority();
    }

    private boolean isWaiting() {
        return isRecovered() ? retirement != 0 && acknowledgedRetirement() != retirement : isReady();
    }

    @Override
    public List<Origin> worthRescanning() {
        boolean areEnough = state.hasTakenSlot() || census.voters().intersectsEveryMajority(synced.size());
        return isWaiting() && areEnough
                ? synced.values().stream()
                        .filter(peer -> !peer.isRecovered() || !isInformed(peer))
                        .map(Peer::origin)
                        .toList()
                : List.of();
    }

    @Override
    public int knownMembers() {
        return census.holders();
    }

    /**
     * Returns how many members with stored state have yet to be synced with. Those that only a backup names are not
     * awaited, because a restored cluster does not have their directories. A majority has every confirmed write, and
     * continues without the rest.
     */
    int unaccountedMembers() {
        if (census.voters().isMajority(count(peer -> census.hasSlot(peer.origin())))) {
            return 0;
        }
        int missing = count(Peer::isRestarted) == 0 ? 0 : census.missing();
        return Math.max(missing, writers.expected() - 1 - synced.size());
    }

    /** Returns whether the expected members have started from backups or empty, so that no earlier member will return. */
    boolean isRestoredCluster() {
        return !isRecovered()
                && census.isCopy()
                && count(peer -> peer.isRestarted() || peer.isRecovered()) == 0
                && synced.size() + 1 >= writers.expected()
                && founding.isUnopposed();
    }

    /** Returns how many absent members the present ones must outnumber to be a majority. */
    int opposingMembers() {
        boolean isUnfounded = census.isSelfSizing()
                && census.isMajorityUsed()
                && !hasLeft()
                && policy.lacksVoters()
                && (census.absentVoters() > 0 || !mayFound());
        if (isUnfounded) {
            return Math.max(census.absentVoters(), writers.present());
        } else if (census.absentVoters() == 0) {
            return 0;
        }
        // A restarted peer has no entry until it is ready, and probably stands for an absent run.
        int starting = count(peer -> peer.isRestarted() && census.get(peer.origin()) == null);
        int absent = Math.max(0, census.absentVoters() - starting);
        return starting == 0 && census.mayAbsentBeMajority() ? Math.max(absent, writers.present()) : absent;
    }

    /** Records the leave, before it is written to the census. One that lowers the size leaves no slot to keep. */
    void leave() {
        if (!census.isSelfSizing()
                && census.is(self, CensusEntry::mayVote)
                && census.listedVoters() <= writers.expected()) {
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
                && knowsEveryVoter()
                && census.all().stream().noneMatch(this::isNewcomer);
    }

    private boolean isNewcomer(CensusEntry entry) {
        CensusEntry before = censusAtLeave.get(entry.member());
        return entry.isVoter() && (before == null || !before.isVoter() || (entry.counts() && !before.counts()));
    }

    /** Peers that resume in a vacant slot vote before others have their entries. */
    private boolean knowsEveryVoter() {
        return count(peer -> peer.isRestarted() && !census.hasSlot(peer.origin())) == 0;
    }

    /** Returns whether a peer has left, and no member that is known here could take its slot. */
    boolean isSlotVacant(Origin peer) {
        return census.hasLeft(peer) && knowsEveryVoter();
    }

    /**
     * Returns whether this member may take an absent voter's slot. One that it has met may be on the larger side of a
     * partition that followed the sync, so that both sides would report a majority. A real majority retires it instead.
     */
    boolean mayReplace(Origin voter) {
        return state == VoterState.FOUNDING || !met.contains(voter);
    }

    void linked(Origin peer) {
        met.add(peer);
        if (hasLeft()) {
            lastPeers.add(peer);
        }
    }

    /**
     * Returns whether all members have left, so that those that still drain confirm a majority call among themselves. It
     * then needs every linked one, and more than half of the {@link #lastPeers}, in case a link was lost to a partition.
     */
    boolean isAmongLeavers(Confirm call, Set<Origin> members) {
        return hasLeft() && call.majority() && members.isEmpty() && census.absentVoters() == 0;
    }

    /**
     * Without a configured size, the last member may finish its work alone. But any one directory can found the next voter
     * set, so each must have all that the application has written.
     */
    int neededAmongLeavers(Confirm call, int linked) {
        if (census.isSelfSizing()
                && census.storage().directory() != 0
                && !Trait.BOOKKEEPING.appliesToStore(TypedValue.name(call.store()))) {
            return lastPeers.size() + 1;
        }
        int running = lastPeers.size() - stoppedPeers.size();
        return Math.max(linked + 1, Math.max(majority(), VoterSet.majorityOf(running + 1)));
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
        int needed = call.members().applyAsInt(call.majority() ? census.voters().size() : members.size());
        boolean countsItself = !hasLeft()
                || !call.ofAll()
                || members.contains(self)
                || (call.majority() && isSlotVacant && keepsSlot());
        if (countsItself) {
            return needed;
        }
        if (!call.majority()) {
            return Math.max(needed, 1 + members.size());
        }
        VoterSet remaining =
                census.voters().without(self::equals, knowsEveryVoter() ? Math.min(1, members.size()) : members.size());
        return remaining.size() == 0 ? needed : Math.max(needed, 1 + remaining.majority());
    }

    @Override
    public int majority() {
        return census.voters().majority();
    }

    /** Returns whether this member counts toward its own majority calls. */
    boolean votes() {
        return isRecovered() && (hasLeft() || mayVote());
    }

    /**
     * Returns whether this member counts toward a peer's majority call. Both must agree on who counts, or a member and
     * its replacement could each complete a majority.
     *
     * @param censusHash the hash of the peer's census; 0 if it has none
     */
    boolean votesFor(long censusHash) {
        return isRecovered() && (censusHash == 0 || (censusHash == census.hash() && mayVote()));
    }

    @Override
    public long censusHash() {
        return census.hash();
    }

    private boolean mayVote() {
        return census.is(self, CensusEntry::mayVote) || !census.isInUse();
    }

    /** A peer that has left or failed does not count, although its link may still be open. */
    private int count(Predicate<Peer> condition) {
        return (int) synced.values().stream()
                .filter(peer -> condition.test(peer) && remains(peer))
                .count();
    }

    private boolean isSynced(Origin member, Predicate<Peer> condition) {
        Peer peer = synced.get(member);
        return peer != null && condition.test(peer) && remains(peer);
    }

    private boolean remains(Peer peer) {
        return writers.isPresent(peer.origin()) && !census.hasLeft(peer.origin());
    }
}
