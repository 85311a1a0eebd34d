package dev.grapevine.protocol.topics;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Announcement;
import dev.grapevine.protocol.frame.DisseminationFrame.Chunk;
import dev.grapevine.protocol.frame.DisseminationFrame.ChunkRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Credit;
import dev.grapevine.protocol.frame.DisseminationFrame.CreditRequest;
import dev.grapevine.protocol.frame.DisseminationFrame.Graft;
import dev.grapevine.protocol.frame.DisseminationFrame.Prune;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.Pull;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamQuery;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.DisseminationFrame.Unavailable;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.PeerCapabilities;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.protocol.step.PublishRoom;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.step.TopicPace;
import dev.grapevine.protocol.topics.backpressure.CreditIssuer;
import dev.grapevine.protocol.topics.backpressure.CreditLedger;
import dev.grapevine.protocol.topics.backpressure.JoinGuard;
import dev.grapevine.protocol.topics.causal.CausalOrder;
import dev.grapevine.protocol.topics.inbound.DepartedMembers;
import dev.grapevine.protocol.topics.inbound.InboundStream;
import dev.grapevine.protocol.topics.inbound.InboundStreams;
import dev.grapevine.protocol.topics.inbound.Transfer;
import dev.grapevine.protocol.topics.outbound.LocalStream;
import dev.grapevine.protocol.topics.outbound.LocalStreams;
import dev.grapevine.protocol.topics.outbound.StartOrderResolver;
import dev.grapevine.protocol.topics.replay.ReplayManager;
import dev.grapevine.protocol.topics.replay.ReplaySources;
import dev.grapevine.protocol.topics.stream.BroadcastTree;
import dev.grapevine.protocol.topics.stream.DigestBatch;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbour;
import dev.grapevine.protocol.topics.stream.Neighbours;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.Topology;
import dev.grapevine.protocol.topics.stream.TreeDigestSender;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Topics: what a member publishes reaches every member, in order, each message at most once; what a link lost is repaired
 * from what others retain, and what cannot be repaired any more is announced as a gap.
 *
 * <p>A <em>stream</em> is what one origin publishes to one topic with one priority, numbered from 1 without holes. In a full mesh a publication
 * crosses each link once and is never forwarded, and its publisher repairs it. Where there are too many members for that,
 * it travels on its publisher's {@linkplain BroadcastTree tree}, every member retains what it was given, and every neighbour
 * repairs. A member's view of a stream begins with the first message that is published when its publisher sees the member, be there a
 * link already or not, or with the very first if the member was there before its publisher; from there on it is given every message or
 * a gap.
 *
 * <p>The two halves do not know each other: {@link LocalStreams} publishes and answers, {@link InboundStreams} receives,
 * asks and forwards. Publications and digests share a lane, so that a digest never tells of a message that is still behind
 * it; repairs and the answer that there is none share another, for the same reason. Critical streams have a lane of their
 * own for all of it, and flood all links.
 *
 * <p>A pure state machine: single-threaded, no clock, no chance of its own. Input from a peer never throws; what is not
 * acceptable becomes an {@link dev.grapevine.protocol.step.Effect.Rejected}. The bounds are those of
 * {@link DisseminationSettings} and {@link Limits}.
 */
public final class DisseminationCore implements PublishRoom {

    private final Origin self;
    private final Pacer pacer;
    private final Neighbours neighbours = new Neighbours();
    private final Topology topology = new Topology(neighbours);
    private final BroadcastTree tree = new BroadcastTree(neighbours);
    private final TreeDigestSender digests;
    private final LocalStreams local;
    private final InboundStreams inbound;
    private final RequestHandler requestHandler;
    private final TreeFrameHandler treeHandler;
    private final ReplayManager replays;
    private final CausalOrder order;
    private final DepartedMembers departed;
    private final StartOrderResolver startOrder;
    private final CreditIssuer issuer;
    private final CreditLedger ledger;
    private final JoinGuard joinGuard;
    private boolean hasSweepDue;
    private long sweepDue;

    /**
     * A core that has published nothing and knows nobody.
     *
     * @param self this member in its present life
     * @param settings the bounds
     * @param random for the jitter of digests
     * @param isPresent whether a member is one of the cluster, whom others may speak for
     * @param capabilities what each peer supports
     * @param uptimeNanos how long this member has been running at the current step
     */
    public DisseminationCore(
            Origin self,
            DisseminationSettings settings,
            RandomGenerator random,
            Predicate<Origin> isPresent,
            PeerCapabilities capabilities,
            LongSupplier uptimeNanos) {
        this.self = self;
        this.startOrder = new StartOrderResolver(self, neighbours, capabilities, uptimeNanos);
        this.pacer = new Pacer(settings, random);
        this.digests = new TreeDigestSender(pacer, neighbours, this::state);
        this.local = new LocalStreams(self, settings, topology, pacer, tree, digests, startOrder);
        this.inbound = new InboundStreams(self, settings, pacer, topology, tree, digests, isPresent);
        this.requestHandler = new RequestHandler(self, local, inbound, topology);
        this.treeHandler = new TreeFrameHandler(self, isPresent, topology, local, inbound, this::state);
        this.replays = new ReplayManager(new ReplaySources(self, local, inbound, topology, pacer));
        this.order = new CausalOrder(self, topology, inbound, isPresent, settings);
        this.departed = inbound.table().departed();
        this.issuer = new CreditIssuer(self, topology, capabilities, this::lastReceived);
        this.ledger = new CreditLedger(settings.maxStreams(), local::last);
        this.joinGuard = new JoinGuard(settings.retainedBytes());
    }

    /**
     * The pace as it is set.
     *
     * @param settings hold the intervals
     * @return the pace until another is given
     */
    public static TopicPace setPace(DisseminationSettings settings) {
        return Pacer.configured(settings);
    }

    /**
     * Losses are found and repaired at another pace: digests from the next round on, requests from the next one on.
     *
     * @param changed the pace
     */
    public void pace(TopicPace changed) {
        if (pacer.pace(changed)) {
            local.limitRepairs(changed.repairBytesPerSecond(), changed.repairBytesAtOnce());
        }
    }

    /**
     * A probe or its answer was lost, and so may be what was published of late: it is told of for longer.
     *
     * @param now the time
     */
    public void lossSeen(Time now) {
        local.lossSeen(now.nanos());
    }

    /**
     * Whether each member has links to a few others only. While it is so, messages are forwarded.
     *
     * @param partial false for a full mesh, as at the beginning
     * @param now the time
     * @param out where effects go
     */
    public void partial(boolean partial, Time now, Effects out) {
        if (partial == topology.isPartial()) {
            return;
        }
        digests.clear();
        local.prepareSwitch(partial, now.nanos());
        // This step can release buffered messages, which must be ordered and credited under the old mode. A full mesh
        // would not wait for a cause from a departed publisher, even one that this same step is about to release.
        inbound.prepareSwitch(partial, now.nanos(), ordered(now, out));
        topology.switchTo(partial);
        issuer.resetGrants(now.nanos(), out);
    }

    /**
     * Publishes messages: numbers them, retains them, sends them to every linked peer and delivers them here.
     *
     * @param topic the stream's {@linkplain dev.grapevine.protocol.frame.StreamName name}: the topic's, or that of its
     *     critical messages
     * @param payloads the messages in their order, each within the payload limit, which the caller has checked; nothing
     *     happens if there are none
     * @param now the time
     * @param out where effects go. If the topic would be one more than {@code maxStreams}, a single rejection and
     *     nothing is published
     */
    public void publish(String topic, List<Bytes> payloads, Time now, Effects out) {
        local.publish(topic, order.seal(topic, payloads, now.nanos()), now.nanos(), ordered(now, out));
        ledger.published(topic, payloads, now.nanos());
        joinGuard.published(payloads, now.nanos());
    }

    /** This member starts to look for its cluster. */
    public void join(Time now) {
        joinGuard.join(now.nanos());
    }

    /** Ends a step; {@code seeking} tells whether a seed or member has yet to be tried. */
    public void settle(BooleanSupplier seeking, Time now, Effects out) {
        joinGuard.update(() -> neighbours.isJoining(now.nanos()) && seeking.getAsBoolean(), now.nanos(), out);
    }

    /** Whether the first peers may still lack what this member published before it had links to them. */
    public boolean owesEarlyMessages() {
        return joinGuard.isWaiting();
    }

    /** Applies the demand of local subscribers to all publishers of a stream, this member included. */
    public void demandChanged(Input.DemandChanged change, Time now, Effects out) {
        issuer.demandChanged(change.stream(), change.demand(), now.nanos(), out);
        // Even a pause releases the feedback flows, of either priority.
        streamsOfTopic(change.stream()).forEach(stream -> out.add(new Effect.CreditAvailable(stream)));
    }

    @Override
    public long credit(PublishFlow flow) {
        if (flow.feedback()
                && streamsOfTopic(flow.stream())
                        .anyMatch(stream -> issuer.demand(stream).isPaused())) {
            // A subscriber that holds publishers back never waits for credit, so no cycle can form.
            return Long.MAX_VALUE;
        }
        if (joinGuard.parkIfFull(flow.stream())) {
            return 0;
        }
        Demand own = issuer.demand(flow.stream());
        boolean applies = !own.isUnlimited() && (own.strict() || flow.bulk());
        return Math.min(applies ? own.window() : Long.MAX_VALUE, ledger.credit(flow));
    }

    private static Stream<String> streamsOfTopic(String stream) {
        String topic = StreamName.topic(stream);
        return StreamName.isCausal(stream) ? Stream.of(stream) : Stream.of(topic, StreamName.critical(topic));
    }

    private long lastReceived(Origin publisher, String name) {
        InboundStream stream = inbound.table().find(publisher, name);
        return stream == null ? 0 : stream.last();
    }

    /**
     * A subscription begins with what is retained of a topic, takes more of it or is over; others may go on for it.
     *
     * @param input which, and what it wants
     * @param now the time
     * @param out where effects go
     */
    public void replay(Input.OfReplay input, Time now, Effects out) {
        if (input instanceof Input.Replay replay) {
            replays.begin(replay.subscription(), replay.topic());
        } else if (input instanceof Input.ReplayRoom room) {
            replays.demand(room.subscription(), room.messages());
        } else if (input instanceof Input.ReplayEnd end) {
            replays.end(end.subscription());
        }
        replays.proceed(now.nanos(), out);
    }

    /**
     * A link to a peer is open. A peer that is met for the first time sees what is published from now on; one that comes
     * back in the same life goes on where it was.
     *
     * @param peer who
     * @param now the time
     * @param out where effects go
     */
    public void linkUp(Origin peer, Time now, Effects out) {
        Neighbour before = neighbours.get(peer);
        Neighbour neighbour = neighbours.linkUp(peer, now.nanos());
        if (before != null) {
            inbound.replaced(before, now.nanos());
        }
        local.linkUp(peer, startOrder.meet(peer, now.nanos()), neighbours.presentSince(peer), out);
        inbound.linkUp(neighbour, now.nanos());
        order.linkUp();
        if (neighbours.isJoining(now.nanos())) {
            joinGuard.linkUp(now.nanos());
        }
        issuer.linkUp(peer, now.nanos(), out);
        if (topology.isPartial()) {
            digests.forget(neighbour.slot());
            DigestBatch batch = new DigestBatch(peer, out);
            inbound.table().forEach(stream -> {
                if (stream.isOpen()) {
                    batch.add(stream.lane(), stream.state(neighbour.start(stream)));
                }
            });
            batch.end();
        }
    }

    /**
     * A linked peer stands in another zone than this member, and relays.
     *
     * @param peer who
     * @param zone the name of its zone
     */
    public void otherZone(Origin peer, String zone) {
        local.zones().add(peer, zone);
    }

    /**
     * The link to a peer is gone. What it missed is repaired or announced when it is back.
     *
     * @param peer who
     * @param now the time
     * @param out where effects go
     */
    public void linkDown(Origin peer, Time now, Effects out) {
        local.linkDown(peer);
        issuer.linkDown(peer);
        Neighbour neighbour = neighbours.linkDown(peer);
        if (neighbour != null) {
            local.edges().forget(neighbour.slot());
            digests.forget(neighbour.slot());
            inbound.linkDown(neighbour, now.nanos(), out);
            replays.linkDown(neighbour);
        }
    }

    /**
     * A probe of a peer was answered. Beyond a full mesh messages take the shorter ways.
     *
     * @param peer who
     * @param nanos how long it took, in nanoseconds
     */
    public void roundTrip(Origin peer, long nanos) {
        Neighbour neighbour = neighbours.get(peer);
        if (neighbour != null) {
            neighbour.roundTrip(nanos);
        }
    }

    /**
     * A member is present: from now on it is given what is published here, be there a link already or not.
     *
     * @param member who
     * @param now the time
     * @param out where effects go
     */
    public void memberPresent(Origin member, Time now, Effects out) {
        neighbours.present(member, now.nanos());
        local.memberPresent(member, startOrder.meet(member, now.nanos()));
        inbound.memberPresent(member, now.nanos(), ordered(now, out));
    }

    /**
     * A member left the view and has no link. In a full mesh what it could still have repaired becomes a gap, and what
     * waited behind it is delivered; beyond it others may repair it still. Messages at the end of its streams that nobody
     * here heard of are not a gap.
     *
     * @param member who
     * @param now the time
     * @param out where effects go
     */
    public void memberGone(Origin member, Time now, Effects out) {
        local.memberGone(member);
        ledger.memberGone(member, out);
        inbound.table().memberGone(member, now.nanos(), ordered(now, out));
        replays.memberGone();
        order.memberGone(now.nanos(), credited(now, out));
    }

    /**
     * A member that is gone did not tell all others what it said last, be it dead or cut off: subscribers are told where its
     * streams end here.
     *
     * @param member who, see {@link #memberGone}
     * @param wasAway whether this member was cut off from it for a while
     * @param out where effects go
     */
    public void unheard(Origin member, boolean wasAway, Effects out) {
        departed.unheard(member);
        observed(out).add(new Effect.Unheard(member, order.unheard(member, inbound.next(member)), wasAway));
    }

    /**
     * This member leaves: peers are told how far its streams are, which shows what did not get to them.
     *
     * @param linked all to whom there is a link, be they neighbours or not
     * @param out where effects go
     */
    public void leave(Set<Origin> linked, Effects out) {
        linked.forEach(peer -> local.linkUp(peer, false, neighbours.presentSince(peer), out));
    }

    /**
     * A publisher that had removed this member, or may have, lets it in again. It tells how far its streams are but for those that
     * rest.
     *
     * @param member who
     * @param out where effects go
     */
    public void memberBack(Origin member, Effects out) {
        // It lets streams rest beyond a number of them; this member may lack some of those that it would know
        // otherwise.
        if (inbound.streams(member).size() > Limits.ACTIVE_STREAMS / 2) {
            unheard(member, true, out);
        }
    }

    /**
     * A frame arrived.
     *
     * @param from the peer whose link it came on
     * @param frame the frame
     * @param now the time
     * @param out where effects go
     */
    public void receive(Origin from, DisseminationFrame frame, Time now, Effects out) {
        if (frame instanceof Credit credit) {
            ledger.granted(from, credit, now.nanos(), out);
        } else if (frame instanceof CreditRequest request) {
            issuer.requested(from, request.topic(), now.nanos(), out);
        } else {
            dispatch(from, frame, now.nanos(), ordered(now, out));
        }
        replays.proceed(now.nanos(), out);
    }

    private void dispatch(Origin from, DisseminationFrame frame, long now, Effects out) {
        if (frame instanceof Publications publications) {
            receivePublications(from, publications, now, out);
        } else if (frame instanceof StreamDigest received) {
            StreamDigest digest = startOrder.resolve(from, received);
            inbound.digest(from, digest, now, out);
            replays.onDigest(from, digest, now);
        } else if (frame instanceof Unavailable unavailable) {
            inbound.unavailable(from, unavailable, now, out);
            replays.unavailable(from, unavailable, now, out);
        } else if (frame instanceof Pull pull) {
            joinGuard.repairing(now);
            requestHandler.pull(from, pull, now, out);
        } else if (frame instanceof StreamQuery query) {
            requestHandler.query(from, query, now, out);
        } else if (frame instanceof Graft graft) {
            treeHandler.graft(from, graft.origin(), out);
        } else if (frame instanceof Prune prune) {
            treeHandler.prune(from, prune.origin(), out);
        } else {
            dispatchLarge(from, frame, now, out);
        }
    }

    private void dispatchLarge(Origin from, DisseminationFrame frame, long now, Effects out) {
        if (frame instanceof Announcement announcement) {
            receiveAnnouncement(from, announcement, now, out);
        } else if (frame instanceof ChunkRequest request) {
            joinGuard.repairing(now);
            requestHandler.chunkRequest(from, request, now, out);
        } else if (frame instanceof Chunk chunk) {
            Transfer transfer = inbound.chunk(from, chunk, now, out);
            if (transfer != null && transfer.isForReplay()) {
                replays.fetched(transfer, now, out);
            } else if (transfer != null && topology.isPartial()) {
                local.moved(chunk.bytes().length(), now, out);
            }
        }
    }

    private void receiveAnnouncement(Origin from, Announcement announcement, long now, Effects out) {
        if (topology.isPartial() && announcement.origin().equals(self)) {
            treeHandler.echo(from, announcement, out);
        } else if (replays.expects(from, announcement, now)) {
            if (!inbound.fetchForReplay(from, announcement, now, out)) {
                long sequence = announcement.sequence();
                Unavailable none = new Unavailable(announcement.origin(), announcement.topic(), sequence, sequence);
                replays.unavailable(from, none, now, out);
            }
        } else {
            inbound.announcement(from, announcement, now, out);
        }
    }

    private void receivePublications(Origin from, Publications run, long now, Effects out) {
        if (topology.isPartial() && run.origin().equals(self)) {
            treeHandler.echo(from, run, out);
        } else if (!replays.answered(from, run, now, out)) {
            inbound.publications(from, run, now, out);
        }
    }

    /** What subscribers are given of a step's effects: in causal order where that is wanted, and to who caught up too. */
    private Effects ordered(Time now, Effects out) {
        return order.watch(now.nanos(), credited(now, out));
    }

    private Effects credited(Time now, Effects out) {
        return issuer.watch(now.nanos(), observed(out));
    }

    private Effects observed(Effects out) {
        return replays.watch(departed.watch(out));
    }

    private StreamState state(KnownStream stream, Neighbour to) {
        return stream instanceof InboundStream forwarded
                ? stream.state(to.start(forwarded))
                : stream.state(local.start((LocalStream) stream, to.origin()));
    }

    /**
     * How long the next tick may take to come, as things stand: it is to come at once while a message is missing or is waited
     * for by a peer, or beyond a full mesh was passed on lately, and in a full mesh when the digest that follows a publication is
     * due. What all streams are told every now and then needs no tick of its own.
     *
     * @param now the time
     * @return nanoseconds, not positive for at once
     */
    public long untilTick(Time now) {
        return inbound.isIdle()
                        && digests.isIdle()
                        && replays.isIdle()
                        && order.isIdle()
                        && ledger.isIdle()
                        && !joinGuard.isWaiting()
                ? local.untilTick(now.nanos())
                : 0;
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

    /**
     * Lets streams rest that were not used for a while, where a publisher has many. Not while a member seems to stand still, nor
     * soon afterwards: it has yet to hear how far they are, and to ask for what it lacks.
     *
     * @param isCalm whether no member seems to stand still
     * @param now the time
     */
    public void rest(boolean isCalm, Time now) {
        if (!isCalm || !hasSweepDue) {
            hasSweepDue = true;
            sweepDue = now.nanos() + Limits.UNUSED_NANOS;
        } else if (!topology.isPartial() && now.nanos() - sweepDue >= 0) {
            sweepDue = now.nanos() + Limits.IDLE_SWEEP_NANOS;
            local.evictIdle(now.nanos());
            inbound.table().evictIdle(now.nanos());
        }
    }

    /**
     * Time has passed: digests, repairs that had to wait, and requests whose answer is overdue.
     *
     * @param now the time
     * @param out where effects go
     */
    public void tick(Time now, Effects out) {
        if (joinGuard.isWaiting() && local.isServing()) {
            joinGuard.repairing(now.nanos());
        }
        local.tick(now.nanos(), out);
        inbound.tick(now.nanos(), ordered(now, out));
        digests.tick(now.nanos(), out);
        order.tick(now.nanos(), credited(now, out));
        departed.tick(now.nanos()).forEach(observed(out)::add);
        replays.tick();
        replays.proceed(now.nanos(), out);
        neighbours.tick(now.nanos());
        startOrder.tick();
        ledger.tick(now.nanos(), out);
    }
}
