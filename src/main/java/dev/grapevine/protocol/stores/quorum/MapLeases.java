package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Applied;
import dev.grapevine.protocol.frame.AntiEntropyFrame.AppliedQuery;
import dev.grapevine.protocol.peer.ClusterView;
import dev.grapevine.protocol.peer.PeerView;
import dev.grapevine.protocol.peer.ReadLease;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effect.Confirmed.Verdict;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.LinkDemand;
import dev.grapevine.protocol.stores.quorum.PendingCall.Part;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies the {@link ReadLease} to the calls of maps. Both stores of a map are one scope. */
@NullMarked
final class MapLeases {

    /** Link health notices a frozen peer only after a second or more, and never notices one whose disk hangs. */
    private static final Duration SKIP = Duration.ofSeconds(3);

    /** Longer than an initial sync takes by default. A refused member never becomes ready, and must not collect calls. */
    private static final long READY_WAIT_NANOS = Duration.ofMinutes(3).toNanos();

    /**
     * A call's progress toward its majority.
     *
     * @param by the peers that have voted for it
     * @param needed the size of the majority, for error messages
     */
    record Votes(List<Origin> by, int neededPeers, int needed) {
        boolean areEnough() {
            return by.size() >= neededPeers;
        }
    }

    final ReadLease lease = new ReadLease(ReadLease.LENGTH, SKIP);

    private final Origin self;
    private final ClusterView cluster;
    private final PeerView view;
    private final LinkDemand demand;
    private final VoterTracker tracker;

    /** The latest write that each linked peer has missed. */
    private final Map<Origin, Part> missed = new HashMap<>();

    MapLeases(Origin self, ClusterView cluster, LinkDemand demand, VoterTracker tracker) {
        this.self = self;
        this.cluster = cluster;
        this.view = cluster.peers();
        this.demand = demand;
        this.tracker = tracker;
    }

    /** Includes those that have left but still run. Nobody declares them dead, so a stalled link stands for that. */
    Set<Origin> peers() {
        Set<Origin> peers = new LinkedHashSet<>(canLinkAll() ? view.present().keySet() : Set.of());
        for (Origin peer : view.reachable()) {
            if (view.isPresent(peer) || (view.hasLeft(peer) && view.health(peer) != LinkState.STALLED)) {
                peers.add(peer);
            }
        }
        peers.remove(self);
        return peers;
    }

    private boolean canLinkAll() {
        return demand.isPossible(view.present().size() - 1);
    }

    long view() {
        return ReadLease.view(self, peers());
    }

    boolean grant(Origin reader, AppliedQuery query, Time now) {
        // A lease would make writes wait for a reader that they otherwise skip, so its view counts as a wrong one.
        long accepted = cluster.isResponsive(reader) ? query.view() : 0;
        return query.view() != 0
                && lease.grant(TypedValue.name(query.store()), reader, accepted, self, peers(), now.nanos());
    }

    /** Returns the outcome of a write's wait or of a renewal, or null while it is pending. */
    Effect.@Nullable Confirmed advance(PendingCall call, Votes votes, Set<Origin> peers, Time now) {
        demand.add(view.present().size() - 1, 0);
        return call.visibility != null
                ? advanceWrite(call, call.visibility, votes, peers, now)
                : advanceRenewal(call, Objects.requireNonNull(call.renewal), votes, peers, now);
    }

    private boolean needsMajority(PendingCall call) {
        return call.wanted.majority()
                && !(call.wanted.isLenient() && (!canLinkAll() || tracker.policy.isMajorityWaived()));
    }

    private Effect.@Nullable Confirmed advanceWrite(
            PendingCall call, ReadLease.Write write, Votes votes, Set<Origin> peers, Time now) {
        call.hasOutlastedLeases = call.hasOutlastedLeases
                || write.isComplete(
                        peers,
                        peer -> call.lackedBy(peer) == null,
                        peer -> view.isPresent(peer) && cluster.isResponsive(peer),
                        peer -> missed.compute(
                                peer, (same, old) -> view.isReachable(peer) ? call.lackedBy(peer) : null),
                        now.nanos());
        if (!call.hasOutlastedLeases) {
            return null;
        }
        // After a partition, a voter that this member has not met again may hold a lease that omits it.
        boolean mayMissReader = lease.hasJustJoined(now.nanos()) && votes.by.size() + 1 < tracker.voters();
        Verdict verdict;
        if (!needsMajority(call)) {
            verdict = Verdict.DONE;
        } else if (!tracker.isReady() && !tracker.hasLeft() && now.nanos() - call.startedAt < READY_WAIT_NANOS) {
            call.limitFrom = now.nanos();
            return null;
        } else if (tracker.isReady() && votes.areEnough()) {
            verdict = mayMissReader ? null : Verdict.DONE;
        } else if (!demand.isPossible(votes.needed - 1)) {
            verdict = Verdict.TOO_MANY_LINKS;
        } else {
            boolean isLate = tracker.isMinority() || now.nanos() - call.limitFrom >= call.wanted.limit();
            verdict = !isLate ? null : tracker.isReady() ? Verdict.LATE : Verdict.RECOVERING;
        }
        return verdict == null
                ? null
                : new Effect.Confirmed(call.wanted.id(), verdict, new TreeSet<>(votes.by), votes.needed);
    }

    private Effect.@Nullable Confirmed advanceRenewal(
            PendingCall call, ReadLease.Renewal renewal, Votes votes, Set<Origin> peers, Time now) {
        List<Origin> caughtUp = call.peers(peers, peer -> peer.caughtUp);
        List<Origin> granted = call.peers(peers, peer -> peer.caughtUp && peer.isLeased);
        boolean isReady = tracker.isReady() && !cluster.isInInitialSync();
        boolean lacksMajority = needsMajority(call) && !votes.areEnough();
        ReadLease.Outcome outcome = isReady && !lacksMajority
                ? renewal.check(peers, caughtUp, granted, cluster::isResponsive, now.nanos())
                : ReadLease.Outcome.PENDING;
        boolean isHopeless = isReady && lacksMajority && tracker.isMinority();
        Verdict verdict;
        if (!canLinkAll()) {
            verdict = Verdict.TOO_MANY_LINKS;
        } else if (outcome != ReadLease.Outcome.PENDING) {
            verdict = outcome == ReadLease.Outcome.LEASED ? Verdict.LEASED : Verdict.DONE;
        } else if (isHopeless || now.nanos() - call.startedAt >= call.wanted.limit()) {
            verdict = isReady ? Verdict.LATE : Verdict.RECOVERING;
        } else {
            return null;
        }
        return lacksMajority
                ? new Effect.Confirmed(call.wanted.id(), verdict, new TreeSet<>(votes.by), votes.needed)
                : new Effect.Confirmed(call.wanted.id(), verdict, new TreeSet<>(caughtUp), renewal.needed(peers));
    }

    void answeredPromptly(Origin peer, Applied answer, long nanos) {
        lease.answered(peer, nanos);
        Part part = missed.get(peer);
        if (part != null
                && part.store.equals(answer.store())
                && DotSet.of(answer.context()).containsAll(part.required)) {
            clearMiss(peer);
        }
    }

    void clearMiss(Origin peer) {
        missed.remove(peer);
        lease.confirmed(peer);
    }
}
