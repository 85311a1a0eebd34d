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
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Applies the {@link ReadLease} to the calls of maps. Both stores of a map are one scope. */
@NullMarked
final class MapLeases {

    /** Link health notices a frozen peer only after a second or more, and never notices one whose disk hangs. */
    private static final Duration SKIP = Duration.ofSeconds(3);

    final ReadLease lease = new ReadLease(ReadLease.LENGTH, SKIP);

    private final Origin self;
    private final ClusterView cluster;
    private final PeerView view;
    private final LinkDemand demand;

    /** The latest write that each linked peer has missed. */
    private final Map<Origin, Part> missed = new HashMap<>();

    MapLeases(Origin self, ClusterView cluster, LinkDemand demand) {
        this.self = self;
        this.cluster = cluster;
        this.view = cluster.peers();
        this.demand = demand;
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

    Effect.@Nullable Confirmed advance(PendingCall call, ReadLease.Write write, Set<Origin> peers, Time now) {
        demand.add(view.present().size() - 1, 0);
        boolean isComplete = write.isComplete(
                peers,
                peer -> call.lackedBy(peer) == null,
                peer -> view.isPresent(peer) && cluster.isResponsive(peer),
                peer -> missed.compute(peer, (same, old) -> view.isReachable(peer) ? call.lackedBy(peer) : null),
                now.nanos());
        return isComplete ? new Effect.Confirmed(call.wanted.id(), Verdict.DONE, Set.of(), 0) : null;
    }

    Effect.@Nullable Confirmed advance(
            PendingCall call, ReadLease.Renewal renewal, Set<Origin> peers, boolean hasData, Time now) {
        demand.add(view.present().size() - 1, 0);
        List<Origin> caughtUp = call.peers(peers, peer -> peer.caughtUp);
        List<Origin> granted = call.peers(peers, peer -> peer.caughtUp && peer.isLeased);
        boolean isReady = hasData && !cluster.isInInitialSync();
        ReadLease.Outcome outcome = isReady
                ? renewal.check(peers, caughtUp, granted, cluster::isResponsive, now.nanos())
                : ReadLease.Outcome.PENDING;
        boolean isHopeless = isReady && peers.size() + 1 < renewal.needed(peers);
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
        return new Effect.Confirmed(call.wanted.id(), verdict, new TreeSet<>(caughtUp), renewal.needed(peers));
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
