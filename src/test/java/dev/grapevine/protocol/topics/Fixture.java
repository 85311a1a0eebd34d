package dev.grapevine.protocol.topics;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamDigest;
import dev.grapevine.protocol.frame.DisseminationFrame.StreamState;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.step.TopicPace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

/** One core with a clock that a test turns, and the effects of its last step. */
public final class Fixture {

    public static final Origin SELF = origin(1);
    public static final Origin ANN = origin(2);
    public static final Origin BEN = origin(3);
    public static final Origin CLE = origin(4);
    public static final Origin DAN = origin(5);
    public static final String NEWS = "news";

    private final DisseminationCore core;
    private final List<Effect> effects = new ArrayList<>();
    private final FakeCluster cluster = new FakeCluster();
    private long nanos = -5_000_000_000L; // the beginning of the clock means nothing, so it may be negative

    public Fixture() {
        this(DisseminationSettings.defaults());
    }

    public Fixture(DisseminationSettings settings) {
        core = new DisseminationCore(SELF, cluster, settings, new SplittableRandom(1), () -> 0);
    }

    /** A member with links to a few of many, who all are present; the links have no length. */
    public static Fixture partial(DisseminationSettings settings, Origin... neighbours) {
        Fixture node = new Fixture(settings);
        List.of(ANN, BEN, CLE, DAN).forEach(node::present);
        node.partial(true);
        for (Origin neighbour : neighbours) {
            node.linkUp(neighbour);
            node.roundTrip(neighbour, Duration.ZERO);
        }
        return node;
    }

    /** The member is one of the cluster. */
    public void present(Origin member) {
        cluster.present.put(member, member(member));
    }

    public void resize(int members) {
        core.resize(members);
    }

    public void memberPresent(Origin member) {
        present(member);
        core.memberPresent(member, now(), effects::add);
    }

    public void absent(Origin member) {
        cluster.present.remove(member);
    }

    public List<Effect> partial(boolean partial) {
        effects.clear();
        core.partial(partial, now(), effects::add);
        return List.copyOf(effects);
    }

    public void pace(TopicPace pace) {
        core.pace(pace);
    }

    public void lossSeen() {
        core.local().lossSeen(now().nanos());
    }

    public long untilTick() {
        return core.untilTick(now());
    }

    public static Member member(Origin origin) {
        return new Member(origin, "member", new Address("127.0.0.1", 7000), "", Map.of());
    }

    public static Origin origin(long number) {
        return new Origin(new MemberId(number << 32, number), 1);
    }

    /** The defaults with other bounds of memory. */
    public static DisseminationSettings bounds(
            long retainedBytes, int reorderMessages, long reorderBytes, int maxStreams) {
        DisseminationSettings base = DisseminationSettings.defaults();
        return new DisseminationSettings(
                base.maxPayloadBytes(),
                retainedBytes,
                base.retainedAge(),
                reorderMessages,
                reorderBytes,
                base.pullDelay(),
                base.pullRetry(),
                base.digestInterval(),
                base.idleDigestInterval(),
                maxStreams);
    }

    public List<Effect> publish(String topic, List<Bytes> payloads) {
        effects.clear();
        core.publish(topic, payloads, now(), effects::add);
        return List.copyOf(effects);
    }

    public List<Effect> publish(long first, long last) {
        return publish(NEWS, payloads(first, last));
    }

    /** A subscription begins with what is retained of the news. */
    public List<Effect> replay(long subscription) {
        effects.clear();
        core.replay(new Input.Replay(subscription, NEWS), now(), effects::add);
        return List.copyOf(effects);
    }

    public List<Effect> room(long subscription, int messages) {
        effects.clear();
        core.replay(new Input.ReplayDemand(subscription, messages), now(), effects::add);
        return List.copyOf(effects);
    }

    public List<Effect> replayEnd(long subscription) {
        effects.clear();
        core.replay(new Input.ReplayEnd(subscription), now(), effects::add);
        return List.copyOf(effects);
    }

    public List<Effect> linkUp(Origin peer) {
        cluster.link(peer);
        effects.clear();
        core.linkUp(peer, now(), effects::add);
        return List.copyOf(effects);
    }

    public void roundTrip(Origin peer, Duration length) {
        core.roundTrip(peer, length.toNanos());
    }

    public List<Effect> linkDown(Origin peer) {
        cluster.table.unlink(peer);
        effects.clear();
        core.linkDown(peer, now(), effects::add);
        return List.copyOf(effects);
    }

    public List<Effect> memberGone(Origin member) {
        effects.clear();
        core.memberGone(member, now(), effects::add);
        return List.copyOf(effects);
    }

    /** A member that is gone may have said more. */
    public List<Effect> unheard(Origin member) {
        return unheard(member, false);
    }

    public List<Effect> unheard(Origin member, boolean wasAway) {
        effects.clear();
        core.unheard(member, wasAway, effects::add);
        return List.copyOf(effects);
    }

    public List<Effect> receive(Origin from, DisseminationFrame frame) {
        effects.clear();
        core.frames().receive(from, frame, now(), effects::add);
        return List.copyOf(effects);
    }

    /** Messages of Ann's news arrive. */
    public List<Effect> receive(long first, long last) {
        return receive(ANN, run(ANN, NEWS, first, last));
    }

    /** Time passes, then a tick. */
    public List<Effect> after(Duration duration) {
        nanos += duration.toNanos();
        effects.clear();
        core.inbound().reachPublishers(now().nanos(), effects::add);
        core.tick(now(), effects::add);
        return List.copyOf(effects);
    }

    /** Streams that are not used may rest. */
    public List<Effect> rest(boolean isCalm) {
        effects.clear();
        core.rest(isCalm, now(), effects::add);
        return List.copyOf(effects);
    }

    /** A link to a peer that is no neighbour. */
    public void temporaryLinkUp(Origin peer) {
        cluster.link(peer);
    }

    public void temporaryLinkDown(Origin peer) {
        cluster.table.unlink(peer);
    }

    public void join() {
        core.join(now());
    }

    public void demandKnown() {
        core.inbound().interest().enable();
    }

    /** A topic, or the stream name of a pattern, gains its first subscriber now. */
    public List<Effect> subscribe(String name) {
        effects.clear();
        core.flow().demandChanged(new Input.DemandChanged(name, Demand.UNLIMITED, nanos), now(), effects::add);
        return List.copyOf(effects);
    }

    public void unsubscribe(String name) {
        core.flow().demandChanged(new Input.DemandChanged(name, Demand.UNLIMITED, null), now(), effects::add);
    }

    /** Ends a step. */
    public List<Effect> settle() {
        effects.clear();
        core.flow().settle(() -> false, now(), effects::add);
        return List.copyOf(effects);
    }

    /** Returns whether publishers of a stream have to wait. */
    public boolean isParked(String stream) {
        return core.flow().credit(new PublishFlow(stream, false, false)) <= 0;
    }

    public List<Effect> endPublishing() {
        effects.clear();
        core.local().interest().end(now().nanos(), effects::add);
        return List.copyOf(effects);
    }

    public boolean isCaughtUp() {
        return core.flow().isCaughtUp(nanos);
    }

    public void otherZone(Origin peer, String zone) {
        core.local().zones().add(peer, zone);
    }

    public long nanos() {
        return nanos;
    }

    public boolean mayPublish(String topic) {
        return core.flow().mayPublish(topic);
    }

    public boolean hasRoomForLarge() {
        return core.flow().hasRoomForLarge(now().nanos());
    }

    private Time now() {
        return new Time(nanos, 0);
    }

    public static Publications run(Origin origin, String topic, long first, long last) {
        return new Publications(origin, topic, first, payloads(first, last));
    }

    public static StreamDigest digest(Origin origin, String topic, long start, long retained, long last) {
        return new StreamDigest(List.of(new StreamState(origin, topic, start, retained, last)));
    }

    /** A digest of this member for a peer that it met while joining, which carries its uptime. */
    public static StreamDigest ownDigest(String topic, long start, long retained, long last) {
        return new StreamDigest(List.of(new StreamState(SELF, topic, start, retained, last)), 1);
    }

    /** Payloads that say their own sequence. */
    public static List<Bytes> payloads(long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(sequence -> Bytes.utf8("m" + sequence))
                .toList();
    }

    public static List<Bytes> payloadsOfLength(int count, int length) {
        return LongStream.range(0, count)
                .mapToObj(ignored -> Bytes.wrap(new byte[length]))
                .toList();
    }

    public static Effect data(Origin to, DisseminationFrame frame) {
        return new Effect.Send(to, Lane.DATA, frame);
    }

    public static Effect control(Origin to, DisseminationFrame frame) {
        return new Effect.Send(to, Lane.CONTROL, frame);
    }

    public static Effect critical(Origin to, DisseminationFrame frame) {
        return new Effect.Send(to, Lane.CRITICAL, frame);
    }

    public static Effect bulk(Origin to, DisseminationFrame frame) {
        return new Effect.Send(to, Lane.BULK, frame);
    }

    public static Effect deliver(Origin origin, long first, long last) {
        return new Effect.Deliver(NEWS, origin, first, payloads(first, last));
    }

    public static Effect gap(Origin origin, long from, long to) {
        return new Effect.Gap(NEWS, origin, from, to);
    }

    public static Effect noted(ProtocolEvent event, long count) {
        return new Effect.Noted(event, count);
    }
}
