package dev.grapevine.protocol.stores.readiness;

import dev.grapevine.crdt.CausalContext;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.StoreList;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PeerSearch;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.AntiEntropyCore;
import dev.grapevine.protocol.stores.StoreRegistry;
import dev.grapevine.protocol.stores.quorum.QuorumCore;
import dev.grapevine.protocol.time.ClockAnchor;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when this member is ready. It owns the progress of the initial sync, and the writes that precede its data.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>A member is not ready before it has joined. Once ready it stays so, even if its data is incomplete.
 *   <li>Each reachable peer has been sent whether this member is ready, refused or behind.
 *   <li>Early removals are repeated, and a wrong clock is corrected, before readiness is reported.
 * </ul>
 */
public final class ReadinessCore {

    /** What SWIM, the overlay, the batch of joins and the comparison of clocks contribute. */
    public interface Membership {

        PeerSearch search();

        /** Returns whether a first contact with a peer is pending. */
        boolean isSeeking();

        /** Returns whether all members that a peer knows are known here, and shown to the application. */
        boolean showsMembersOf(Origin peer, Time now);

        boolean isKnownToAll(Time now);

        /** Returns whether a burst of joins would have ended by now. */
        boolean hasSettled(Time now);

        boolean isComparingClocks();

        /** Redials the unreached addresses early. */
        void retrySoon(Time now);

        void initialSyncEnded();
    }

    private record Replicas(StoreRegistry stores) implements InitialSyncTracker.LocalState {
        @Override
        public boolean hasApplied(String store, CausalContext context) {
            return stores.hasApplied(store, context);
        }

        @Override
        public long entries(String store) {
            return stores.receivedEntries(store);
        }
    }

    private final ClusterView cluster;
    private final Membership membership;
    private final AntiEntropyCore stores;
    private final QuorumCore quorum;
    private final InitialSyncTracker tracker;
    private final EarlyRemovals earlyRemovals;
    private final EarlyDeadlines earlyDeadlines;
    private @Nullable Time lastTick;

    /** Whether the stores may still hide entries that had expired only by a wrong clock. */
    private boolean isRestoringEntries;

    public ReadinessCore(
            ClusterView cluster,
            Membership membership,
            AntiEntropyCore stores,
            QuorumCore quorum,
            AntiEntropySettings settings) {
        this.cluster = cluster;
        this.membership = membership;
        this.stores = stores;
        this.quorum = quorum;
        this.tracker = new InitialSyncTracker(settings, new Replicas(stores.registry()));
        this.earlyRemovals = new EarlyRemovals(stores.registry(), stores.localWriter());
        this.earlyDeadlines = new EarlyDeadlines(stores);
    }

    public void join(int possiblePeers, int expectedMembers, Time now) {
        tracker.join(possiblePeers, expectedMembers, now);
        lastTick = now;
    }

    /** Returns how long after its join a member without a ready peer waits at least for a running cluster to dial it. */
    public long dialWaitNanos() {
        return tracker.dialWaitNanos();
    }

    /** Sends the list of stores, so that a joining peer knows what to wait for. It must precede their digests. */
    public void linkUp(Origin peer, Time now, Effects out) {
        tracker.linkUp(peer, now);
        out.add(new Effect.Send(peer, Lane.DATA, storeList(now)));
    }

    public void linkDown(Origin peer, Time now) {
        tracker.linkDown(peer, now);
    }

    public void memberChanged(Origin member, MemberStatus status) {
        if (status == MemberStatus.LEFT) {
            tracker.left(member);
        }
    }

    public void receive(Origin from, StoreList list, Time now) {
        tracker.list(from, list, now);
    }

    public void digestReceived(Origin from, String store, CausalContext context, Time now) {
        tracker.digest(from, store, context, now);
    }

    public void beforeWrite(List<Input.Write> writes, Time now) {
        if (!tracker.hasData()) {
            writes.forEach(write -> earlyRemovals.record(write, now));
        }
        if (!tracker.filling().isReady()) {
            writes.forEach(earlyDeadlines::record);
        }
    }

    /** Repeats the early removals for the values that have arrived so far. */
    public void stopWriting(Time now, Effects out) {
        earlyRemovals.repeat(now, out);
    }

    /** Returns whether acknowledged removals are waiting for the initial sync to bring their values. */
    public boolean owesRemovals() {
        return isInInitialSync() && !earlyRemovals.isEmpty();
    }

    public boolean isInInitialSync() {
        return tracker.isInProgress();
    }

    public boolean lacksReadyPeer() {
        return isInInitialSync() && !tracker.hasReadyPeer();
    }

    public boolean awaitsStoredState() {
        return awaits(ReadinessCondition.STORED_STATE) && !awaits(ReadinessCondition.GRACE_PERIOD);
    }

    private boolean awaits(ReadinessCondition condition) {
        return isInInitialSync() && tracker.unmet().contains(condition);
    }

    /** See {@link ClusterView#mayLackMembers}. */
    public boolean mayLackMembers() {
        int members = cluster.peers().present().size();
        return members == 0 || (isInInitialSync() && (members > 1 || membership.isSeeking()));
    }

    /** Returns whether this member is joining a running cluster, all of which has linked with it and reported it. */
    public boolean hasJoinedAlone(Time now) {
        return tracker.joinsRunningCluster() && membership.isKnownToAll(now) && !membership.isSeeking();
    }

    /**
     * The initial sync has one source, but the other members may hold more, and a vote needs most of them. Those that do
     * not answer delay readiness only as long as a burst of joins would.
     */
    private boolean hasMetMembers(Time now) {
        return !tracker.joinsRunningCluster()
                || membership.hasSettled(now)
                || (hasJoinedAlone(now) && stores.inventories().isIdle());
    }

    public void tick(Time now, Effects out) {
        if (!isInInitialSync()) {
            return;
        }
        if (cluster.isPartial()) {
            tracker.awaitedPeers().forEach(peer -> out.add(new Effect.LinkDemanded(peer, false)));
        }
        followClock(now, out);
        boolean hasRightTime = !membership.isComparingClocks() && !isRestoringEntries;
        advance(
                membership.search(),
                peer -> membership.showsMembersOf(peer, now) && hasMetMembers(now) && hasRightTime,
                now,
                out);
        if (!isInInitialSync()) {
            earlyDeadlines.clear();
            membership.initialSyncEnded();
        } else if (awaits(ReadinessCondition.GRACE_PERIOD)) {
            membership.retrySoon(now);
        }
        if (awaits(ReadinessCondition.STORED_STATE)) {
            stores.linkDemand().add(stores.writers().present() - 1, 0);
        }
    }

    /** Redates the early writes if the clock has been corrected since the last tick. */
    private void followClock(Time now, Effects out) {
        long moved = lastTick == null ? 0 : now.jumpSince(lastTick);
        lastTick = now;
        if (Math.abs(moved) > ClockAnchor.TOLERANCE_MILLIS && now.wallMillis() != now.systemMillis()) {
            earlyRemovals.shift(moved);
            earlyDeadlines.repeat(moved, now, out);
            isRestoringEntries = true;
        }
        isRestoringEntries = isRestoringEntries && stores.isUnfinished();
    }

    /** Completes an initial sync that has timed out, if its data has arrived since. */
    public void checkLateData(Time now, Effects out) {
        if (tracker.incompleteMillis(now) > 0) {
            advance(new PeerSearch(false, false, List.of()), peer -> true, now, out);
        }
    }

    private void advance(PeerSearch search, Predicate<Origin> knowsMembers, Time now, Effects out) {
        InitialSyncTracker.Flags announced = tracker.flags();
        InitialSyncTracker.Cluster known = new InitialSyncTracker.Cluster(
                search,
                knowsMembers.and(peer -> !stores.inventories().isPending(peer)),
                search.standalone() ? 0 : quorum.awaitedMembers(tracker.hasReadyPeer()),
                quorum.lacksVote(),
                cluster.peers().present().size());
        boolean changed = tracker.evaluate(known, now, (peer, name) -> {
            if (!stores.expander().holdsFramesOf(peer)) { // otherwise the digest has probably arrived
                stores.registry().requestDigest(peer, name, now, out);
            }
        });
        if (changed && tracker.hasData()) {
            earlyRemovals.repeat(now, out);
            if (tracker.incompleteMillis(now) == 0) { // otherwise the values may still arrive
                earlyRemovals.clear();
            }
        }
        if (tracker.hasData()) {
            quorum.dataArrived();
        }
        if (changed) {
            List<String> unmet =
                    tracker.unmet().stream().map(ReadinessCondition::label).toList();
            out.add(new Effect.FillingChanged(tracker.filling(), unmet, tracker.silentSeeds()));
        }
        boolean isListOutdated =
                (changed && tracker.filling().isReady()) || !tracker.flags().equals(announced);
        if (isListOutdated) {
            StoreList list = storeList(now);
            cluster.peers().reachable().forEach(peer -> out.add(new Effect.Send(peer, Lane.DATA, list)));
        }
    }

    private StoreList storeList(Time now) {
        InitialSyncTracker.Flags flags = tracker.flags();
        return new StoreList(
                tracker.filling().isReady(),
                stores.registry().list(),
                flags.refused(),
                flags.behind(),
                tracker.incompleteMillis(now));
    }
}
