package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.internal.Invariants;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effect.AbsenceChanged.Voting;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.LinkLoss;
import dev.grapevine.protocol.step.SeedListing;
import dev.grapevine.protocol.step.SeedReach;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import dev.grapevine.protocol.stores.StoreReader;
import dev.grapevine.protocol.stores.StoreRegistry;
import dev.grapevine.protocol.stores.Voters;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.List;

/**
 * The protocol core of majorities. It owns the {@link Census}, this member's vote and the calls that wait for other members.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A member does not vote before its initial sync has brought the data, or has timed out.
 *   <li>A slot is written to the census in the step that takes it.
 *   <li>A peer's vote counts only under the census with which it was requested.
 *   <li>An absent voter is reported in the step that removes the member, so that the quorum never
 *       counts a smaller cluster.
 * </ul>
 */
public final class QuorumCore {

    /** How many times longer than a call a vote may take before further peers are dialled. */
    private static final int VOTE_PATIENCE = 8;

    /** In a larger cluster, idle links rest, and half of it is rarely killed at once. */
    private static final int MAX_WATCHED = 16;

    /** The rest of the node. */
    public interface Node {

        /** Applies and spreads local writes. */
        void apply(String store, List<Input.Write> writes, Time now);

        /** Returns whether readiness waits for members that may have the stored state. */
        boolean awaitsStoredState();

        SeedReach seedReach();

        void ping(Origin peer);
    }

    private final ClusterView cluster;
    private final AntiEntropyCore stores;
    private final Node node;
    private final List<Origin> links;
    private final Census census;
    private final CensusWriter censusWriter;
    private final ExitDetector exits;
    private final FoundingGuard founding;
    private final VoterTracker voters;
    private final ConfirmationCoordinator confirmations;
    private Effect.AbsenceChanged absence = Effect.AbsenceChanged.NONE;
    private long voteWaitFrom;
    private boolean needsTick;

    /** The version of the census that the latest tick has seen. */
    private long evaluated;

    /** Whether that tick found nothing to do until the census changes or ages. */
    private boolean isSettled;

    public QuorumCore(Origin self, ClusterView cluster, AntiEntropyCore stores, Node node, Time now) {
        this.cluster = cluster;
        this.stores = stores;
        this.node = node;
        this.links = cluster.peers().reachable();
        StoreRegistry registry = stores.registry();
        WriterRegistry writers = stores.writers();
        this.census = new Census(
                self, writers, stores.absentees(), () -> registry.entries(StoreReader.CENSUS), this::isSyncing, now);
        this.exits = new ExitDetector(now);
        this.founding = new FoundingGuard(census, writers, exits, node::seedReach);
        this.voters = new VoterTracker(self, cluster, writers, census, exits, founding);
        this.censusWriter = new CensusWriter(self, census, voters, exits, writers, links, now);
        this.confirmations = new ConfirmationCoordinator(self, registry, stores.linkDemand(), cluster, voters);
        this.voteWaitFrom = now.nanos();
    }

    public Voters voters() {
        return voters;
    }

    public ConfirmationCoordinator confirmations() {
        return confirmations;
    }

    public ExitDetector exits() {
        return exits;
    }

    /** Records the join, and for how long the members of a running cluster may take to dial this one. */
    public void join(long dialWaitNanos, Time now, Effects out) {
        founding.join(dialWaitNanos, now);
        reportAbsence(out);
    }

    /** Starts to keep track of the voters. A member that has left takes no slot, and counts the members that it has seen. */
    public void trackVoters(Time now, Effects out) {
        if (!voters.hasLeft() && census.useMajority()) {
            isSettled = false;
            tick(now, out);
        }
    }

    public void seedsChanged(SeedListing listing) {
        exits.listed(listing);
        needsTick |= isWaiting();
    }

    public void dialFailed(Input.DialFailed dial, Time now) {
        exits.dialFailed(dial, now);
        needsTick |= isWaiting();
    }

    private boolean isWaiting() {
        return !isSettled && census.isSelfSizing() && census.isMajorityUsed();
    }

    /** Records the directory whose stores have just been restored. */
    public void restored(Input.Restore restore) {
        census.restored(restore);
    }

    /** Records that the initial sync no longer waits for data, so that this member may seek its vote. */
    public void dataArrived() {
        if (!voters.isReady()) {
            voters.ready();
            confirmations.checkSoon();
        }
    }

    public void linkUp(Origin peer, Time now) {
        voters.linked(peer);
        confirmations.linkUp(now);
    }

    public void linkDown(Origin peer, LinkLoss cause) {
        exits.linkDown(peer, cause);
        confirmations.linkDown(peer);
        voters.linkDown(peer, cause);
    }

    /** Handles a change of a member's status, and passes it to the stores: the census must see it before they do. */
    public void memberChanged(Member changed, MemberStatus status, Time now, Effects out) {
        Origin member = changed.origin();
        if (status.isPresent() && census.sawFail(member)) {
            confirmations.memberReturned(now);
        }
        if (status == MemberStatus.LEFT && census.awaitsLeavers() && links.contains(member)) {
            census.voters(); // notes their number before the sync
            stores.inventories().begin(member, now, out);
        }
        exits.memberChanged(changed, status);
        census.memberChanged(member, status, now);
        stores.memberChanged(member, status, now);
        needsTick = true;
        boolean mayChangeAbsence = !status.isPresent() || absence.voters() > 0;
        if (mayChangeAbsence) {
            reportAbsence(out);
        }
    }

    /** Follows a frame that the stores have handled. An inventory can change any store, and this member's vote. */
    public void received(AntiEntropyFrame frame, Time now, Effects out) {
        if (frame instanceof AntiEntropyFrame.Inventory
                || (frame.store().equals(StoreReader.CENSUS) && census.version() != evaluated)) {
            needsTick = true;
            confirmations.check(now, out);
        } else {
            confirmations.check(frame.store(), now, out);
        }
    }

    public long untilTick(Time now) {
        return needsTick ? 0 : confirmations.untilTick(now);
    }

    /** Tells the stores, ahead of their tick, which expired values an absent member may have renewed. */
    public void protectRenewals(Time now) {
        stores.writers().tick(now, census.renewalHorizon(), census.isMinority(), isSyncing());
    }

    /** Advances this member's vote, and maintains the census. */
    public void tick(Time now, Effects out) {
        needsTick = false;
        census.voters(); // notes their number between syncs
        pingQuietPeers(now);
        if (isSettled && census.version() == evaluated && !censusWriter.isAging(now) && !node.awaitsStoredState()) {
            assert Invariants.UNCHECKED
                            || (censusWriter.isSettled() && currentAbsence().equals(absence))
                    : "the census has work";
            voteWaitFrom = now.nanos();
            return;
        }
        evaluated = census.version();
        founding.tick(now, voters.votes());
        List<Input.Write> writes = censusWriter.tick(now);
        int peers = census.isMajorityUsed()
                ? Math.max(voters.neededPeers(), censusWriter.isRetiring() ? voters.majority() : 0)
                : 0;
        voteWaitFrom = peers == 0 ? now.nanos() : voteWaitFrom;
        stores.linkDemand().add(peers, (now.nanos() - voteWaitFrom) / VOTE_PATIENCE);
        write(writes, now, out);
        reportAbsence(out);
        confirmations.checkSoon();
        isSettled = writes.isEmpty() && censusWriter.isSettled() && !node.awaitsStoredState();
    }

    /** Probes reach each of several peers too rarely for the {@link ExitDetector}. */
    private void pingQuietPeers(Time now) {
        boolean isWatched = links.size() > 1 && links.size() < MAX_WATCHED;
        if (isWatched && census.isSelfSizing() && census.isMajorityUsed() && census.listedVoters() > 0) {
            links.stream().filter(peer -> exits.isQuiet(peer, now)).forEach(node::ping);
        }
    }

    /** Records this member's leave in the census. */
    public void leave(Time now, Effects out) {
        links.forEach(voters::linked);
        voters.leave();
        isSettled = false;
        needsTick = true;
        write(censusWriter.leave(now), now, out);
    }

    /** Retires all absent voters without a majority, permits a new voter set, and returns their number. */
    public int retireAbsent(Time now, Effects out) {
        trackVoters(now, out);
        founding.override();
        needsTick = true;
        List<Input.Write> writes = censusWriter.retireAbsent();
        write(writes, now, out);
        reportAbsence(out);
        return writes.size();
    }

    /** Returns how many more of the expected members may have stored state that this one lacks. */
    public int awaitedMembers(boolean hasReadyPeer) {
        boolean lacksState = stores.writers().expected() > 0 && census.lacksStoredState(hasReadyPeer);
        return lacksState ? voters.unaccountedMembers() : 0;
    }

    /** Returns whether this member is expected to vote and has peers, but no vote. */
    public boolean lacksVote() {
        return census.isMajorityUsed() && !links.isEmpty() && !voters.votes();
    }

    private boolean isSyncing() {
        return !stores.inventories().isIdle();
    }

    private void write(List<Input.Write> writes, Time now, Effects out) {
        if (!writes.isEmpty()) {
            node.apply(StoreReader.CENSUS, writes, now);
            needsTick |= census.version() != evaluated;
            stores.inventories().rescan(now, out);
            confirmations.check(now, out);
        }
    }

    private Effect.AbsenceChanged currentAbsence() {
        return new Effect.AbsenceChanged(
                voters.opposingMembers(),
                census.mayBeStale(),
                node.awaitsStoredState() ? voters.unaccountedMembers() : 0,
                census.isMajorityUsed() ? voting() : null);
    }

    private Voting voting() {
        List<String> absent = census.absentVoterEntries().stream()
                .map(entry -> exits.nameOf(entry.member()))
                .toList();
        boolean lacksVoters = !voters.hasLeft() && voters.policy.lacksVoters();
        String obstacle = lacksVoters ? voters.foundingObstacle() : null;
        boolean isBlocked = lacksVoters
                && voters.isReady()
                && !cluster.isInInitialSync()
                && (absent.isEmpty()
                        ? obstacle != null
                        : !voters.policy.mayPresentChangeVoters() && !voters.mayTakeOver());
        return new Voting(absent, obstacle, isBlocked);
    }

    private void reportAbsence(Effects out) {
        Effect.AbsenceChanged current = currentAbsence();
        if (!current.equals(absence)) {
            absence = current;
            out.add(current);
        }
    }
}
