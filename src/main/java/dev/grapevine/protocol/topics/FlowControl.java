package dev.grapevine.protocol.topics;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PublishCapacity;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.topics.backpressure.CreditIssuer;
import dev.grapevine.protocol.topics.backpressure.CreditLedger;
import dev.grapevine.protocol.topics.backpressure.JoinGuard;
import dev.grapevine.protocol.topics.backpressure.RemoteSubscribers;
import dev.grapevine.protocol.topics.backpressure.RemoteSubscribers.Terms;
import dev.grapevine.protocol.topics.inbound.InboundStreams;
import dev.grapevine.protocol.topics.outbound.LocalStreams;
import dev.grapevine.protocol.topics.stream.Neighbours;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides how much this member may publish, and how much it lets others publish. {@link CreditIssuer} holds the demand of
 * local subscribers, {@link CreditLedger} the credit from remote ones, {@link RemoteSubscribers} their index, and
 * {@link JoinGuard} the limit that applies until the first peers have caught up.
 */
public final class FlowControl implements PublishCapacity {

    final RemoteSubscribers subscribers;
    final CreditIssuer issuer;
    final CreditLedger ledger;
    final JoinGuard joinGuard;

    private final Origin self;
    private final Topology topology;
    private final Neighbours neighbours;
    private final LocalStreams local;
    private final InboundStreams inbound;
    private final SilentMembers silent;

    FlowControl(
            Origin self,
            DisseminationSettings settings,
            Topology topology,
            LocalStreams local,
            InboundStreams inbound,
            SilentMembers silent) {
        this.self = self;
        this.topology = topology;
        this.neighbours = topology.neighbours();
        this.local = local;
        this.inbound = inbound;
        this.silent = silent;
        this.subscribers = new RemoteSubscribers(topology);
        this.issuer = new CreditIssuer(self, topology, subscribers, inbound.table()::lastReceived, inbound::isBehind);
        this.ledger = new CreditLedger(settings.maxStreams(), local::last, subscribers::reach);
        this.joinGuard = new JoinGuard(settings.retainedBytes());
        joinGuard.resolve(self);
    }

    @Override
    public boolean mayPublish(String stream) {
        return local.mayPublish(stream);
    }

    @Override
    public boolean hasRoomForLarge(long nanos) {
        return local.hasRoomForLarge(nanos);
    }

    @Override
    public boolean isLargeFetched(long nanos) {
        return local.unfetched(nanos) == 0;
    }

    @Override
    public boolean isCaughtUp(long nanos) {
        return local.interest().isCaughtUp(nanos) && !local.isFetchingRecent(nanos) && !local.isRepairing(nanos);
    }

    @Override
    public boolean awaitsOnlyReceiver(String stream, Predicate<Origin> isBacklogged, long now) {
        Origin peer = local.onlyReceiver(stream);
        return peer != null
                && topology.cluster().mayCatchUp(peer)
                && !inbound.interest().hasSubscribers(stream)
                && (isBacklogged.test(peer) || local.hasFetchBacklog(peer, now));
    }

    @Override
    public long credit(PublishFlow flow) {
        if (flow.feedback()
                && StreamName.priorities(flow.stream()).stream().anyMatch(stream -> issuer.credit(stream, true) == 0)) {
            // A subscriber that holds publishers back never waits for credit, so no cycle can form.
            return Long.MAX_VALUE;
        }
        if (joinGuard.parkIfFull(flow.stream()) || local.interest().parkIfFull(flow.stream())) {
            return 0;
        }
        return Math.min(issuer.credit(flow.stream(), flow.bulk()), ledger.credit(flow));
    }

    @Override
    public @Nullable String exhaustedPattern(PublishFlow flow) {
        if (flow.feedback()) {
            return null;
        }
        String paused = issuer.exhaustedPattern(flow.stream(), flow.bulk());
        return paused != null ? paused : ledger.exhaustedPattern(flow);
    }

    /** Ends a step; {@code seeking} returns whether a seed or member has yet to be tried. */
    public void settle(BooleanSupplier seeking, Time now, Effects out) {
        joinGuard.update(
                () -> neighbours.isJoining(now.nanos()) && seeking.getAsBoolean(),
                !topology.isPartial(),
                now.nanos(),
                out);
        local.interest().settle(now.nanos(), out);
    }

    /** Returns whether the first peers may still lack what this member published before it had links to them. */
    public boolean owesEarlyMessages() {
        return joinGuard.isWaiting();
    }

    /** Applies the demand of local subscribers to all publishers of a stream, this member included. */
    public void demandChanged(Input.DemandChanged change, Time now, Effects out) {
        // First, because credit answers a probe, which must not overtake the request to resume.
        inbound.interest().demandChanged(change, now.nanos(), out);
        if (change.demand().equals(issuer.demand(change.stream()))) {
            return;
        }
        issuer.demandChanged(change.stream(), change.demand(), now.nanos(), out);
        // Even a pause releases the feedback flows, of either priority.
        StreamName.priorities(change.stream()).forEach(stream -> out.add(new Effect.CreditAvailable(stream)));
    }

    /** Handles a link to a peer that is not a neighbour. */
    public void dialled(Origin peer, Time now, Effects out) {
        if (!neighbours.contains(peer)) {
            issuer.dialled(peer, now.nanos(), out);
        }
    }

    /** Returns the terms of the local subscribers with backpressure. */
    public Set<Terms> backpressureTerms() {
        return issuer.terms();
    }

    /** Applies an entry of the subscriber index, which stands for the first credit that a link would bring. */
    public void subscriberIndexed(Origin member, Terms terms, boolean isAdded, Time now, Effects out) {
        String stream = terms.stream();
        boolean isListed = subscribers.update(member, stream, isAdded);
        if (member.equals(self) || !topology.isPartial()) {
            return;
        }
        if (subscribers.isLinked(member)) { // the index may be older than its credit
            out.add(new Effect.Send(member, Lane.CRITICAL, new CreditRequest(stream)));
        } else if (!isListed && !silent.contains(member)) {
            ledger.granted(member, new Credit(stream, 0, Demand.UNLIMITED), now.nanos(), out);
        }
        boolean needsFirstCredit = isAdded && !ledger.hasGrant(member, stream) && subscribers.canLinkAll(stream, true);
        if (needsFirstCredit) {
            Demand first = new Demand(Demand.MIN_WINDOW, terms.leaseMillis(), true);
            ledger.granted(member, new Credit(stream, 0, first), now.nanos(), out);
        }
    }

    void published(String stream, List<Bytes> payloads, long now) {
        ledger.published(stream, payloads, now);
        joinGuard.published(payloads, now);
    }

    void linkUp(Origin peer, long now, Effects out) {
        if (joinGuard.resolve(peer) || neighbours.isJoining(now)) {
            joinGuard.linkUp(now);
        }
        issuer.linkUp(peer, now, out);
    }

    void terminated(Origin member, Effects out) {
        ledger.memberGone(member, out);
        joinGuard.resolve(member);
    }

    boolean isIdle() {
        return ledger.isIdle() && local.interest().isIdle() && !joinGuard.isWaiting();
    }

    void tick(long now, Effects out) {
        if (topology.isPartial()) {
            ledger.waive(subscribers::isBeyondLimit, out);
        }
        ledger.tick(now, out);
        silent.forEach(now, (member, nanos) -> ledger.expire(member, nanos, out));
    }
}
