package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Member 0 publishes. Payloads go only to subscribers, and a new subscriber of a muted topic misses nothing. */
@Tag("ci")
class InterestRoutingTest {

    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final int WINDOW = 16 << 20;

    /** The number of messages with which {@link #mute} starts a topic. */
    private static final int EARLIER = 3;

    private final Set<RejectReason> rejections = EnumSet.noneOf(RejectReason.class);
    private SimulatedCluster cluster;

    @AfterEach
    void noFrameWasInvalid() {
        assertThat(rejections).isSubsetOf(RejectReason.REORDER_OVERFLOW, RejectReason.NOT_READY);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneSubscriberOfTenCostsLittleMoreThanTheDeliveredBytes(boolean hasZones) {
        start(hasZones ? builder(10).zones("a", "b") : builder(10));
        List<Object> received = collect(topic(1, "t"));
        long before = totalBytes();

        Flux<Bytes> paced = messages(5_000, 1_000)
                .buffer(10)
                .delayElements(Duration.ofMillis(2), cluster.scheduler())
                .flatMapIterable(batch -> batch);
        cluster.await(topic(0, "t").publishAll(paced), PATIENCE);

        assertReceives(received, 1, 5_000);
        assertThat(totalBytes() - before).isBetween(5_000_000L, 6_000_000L);
    }

    @Test
    void aTopicIsMutedAgainAfterItsLastSubscriberHasCancelled() {
        start(builder(2));
        Disposable subscription = topic(1, "t").messages().subscribe();
        cluster.await(topic(0, "t").publishAll(messages(10, 1_000)), PATIENCE);
        cluster.advance(Duration.ofSeconds(3));

        subscription.dispose();

        mute("t", Priority.NORMAL);
    }

    @Test
    void aStalledMemberWithoutASubscriberDelaysThePublisherByOneProbeAtMost() {
        start(builder(3));
        List<Object> received = collect(topic(1, "t"));
        cluster.await(topic(0, "t").publishAll(messages(10, 1_000)), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));
        Duration healthy = timeOf(topic(0, "t").publishAll(messages(5_000, 10_000)));

        cluster.stall(2, Duration.ofSeconds(4));

        assertThat(timeOf(topic(0, "t").publishAll(messages(5_000, 10_000)))).isLessThan(healthy.plusMillis(250));
        assertReceives(received, 1, 10_010);
    }

    @ParameterizedTest
    @CsvSource({
        "NORMAL, 100, 1, 0",
        "NORMAL, 1000, 1, 0",
        "NORMAL, 1000, 80, 0",
        "NORMAL, 1000, 1, 5000000",
        "NORMAL, 40000, 1, 0",
        "NORMAL, 40000, 80, 0",
        "NORMAL, 40000, 1, 5000000",
        "NORMAL, 1000000, 1, 0",
        "NORMAL, 4194304, 1, 0",
        "NORMAL, 4194304, 80, 0",
        "CRITICAL, 1000, 1, 0"
    })
    @Tag("full")
    void aBurstRightAfterSubscribingIsNotLost(Priority priority, int length, int latencyMillis, long bandwidth) {
        start(builder(2).latency(Duration.ofMillis(latencyMillis), Duration.ofMillis(1)));
        mute("t", priority);
        if (bandwidth > 0) {
            cluster.faults().bandwidth(bandwidth);
        }
        int count = TestScale.size(3, 10) * WINDOW / (length + 64);

        List<Object> received = collect(topic(1, "t"));
        cluster.await(topic(0, "t").publishAll(messages(count, length), priority), PATIENCE);

        assertReceives(received, EARLIER + 1, EARLIER + count);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 20_000})
    void nothingIsLostWhileAnotherTopicIsSaturated(int count) {
        start(builder(3));
        mute("t", Priority.NORMAL);
        List<Object> others = collect(topic(1, "other"));
        topic(0, "other").publishAll(messages(10_000, 10_000)).subscribe();
        cluster.runUntil(() -> others.size() > 1_000, PATIENCE);

        List<Object> received = collect(topic(1, "t"));
        cluster.await(topic(0, "t").publishAll(messages(count, 2_000)), PATIENCE);

        assertReceives(received, EARLIER + 1, EARLIER + count);
        assertReceives(others, 1, 10_000);
    }

    /** The round trip exceeds the first timeout, so that each request is sent twice. */
    @Test
    void aRepeatedResumeDoesNotParkThePublisherWhileOtherSubscriptionsComeAndGo() {
        start(builder(2).latency(Duration.ofMillis(100), Duration.ZERO));
        mute("t", Priority.NORMAL);
        cluster.await(toEachRoom(100, 1).then(toEachRoom(100, 4_000)), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));
        Flux.interval(Duration.ofMillis(500), cluster.scheduler())
                .take(100)
                .subscribe(room -> collect(topic(1, "room." + room)));

        List<Object> received = collect(topic(1, "t"));
        cluster.advance(Duration.ofMillis(350));
        cluster.await(topic(0, "t").publishAll(messages(1, 1)), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));

        assertThat(timeOf(topic(0, "t").publishAll(messages(1_000, 40_000)))).isLessThan(Duration.ofSeconds(10));
        assertReceives(received, EARLIER + 1, EARLIER + 1_001);
    }

    @Test
    void aSlowSubscriberWithBackpressureLosesNothingOfAMutedTopic() {
        start(builder(2).backlogBytes(4 << 20));
        mute("t", Priority.NORMAL);
        List<Object> received = new ArrayList<>();
        topic(1, "t")
                .with(SubscriberOptions.defaults().withBackpressure(Duration.ofSeconds(10)))
                .deliveries()
                .delayElements(Duration.ofMillis(2), cluster.scheduler())
                .subscribe(delivery -> received.add(summary(delivery)));

        cluster.await(topic(0, "t").publishAll(messages(4_000, 10_000)), PATIENCE);

        assertReceives(received, EARLIER + 1, EARLIER + 4_000);
    }

    @ParameterizedTest
    @CsvSource({"1, 10", "1, 1000000", "10000, 1000"})
    void aPublisherThatStopsAtOnceStillServesANewSubscriber(int count, int length) {
        start(builder(3));
        mute("t", Priority.NORMAL);

        List<Object> received = collect(topic(1, "t"));
        cluster.await(topic(0, "t").publishAll(messages(count, length)), PATIENCE);
        cluster.stop(0);
        cluster.advance(Duration.ofSeconds(30));

        assertReceives(received, EARLIER + 1, EARLIER + count);
    }

    @Test
    @Tag("full")
    void aPublisherThatStopsAtOnceStillServesAPatternOfThousandsOfMutedTopics() {
        start(builder(2));
        int rooms = 3_000;
        cluster.await(toEachRoom(rooms, 1).then(toEachRoom(rooms, 4_000)), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));

        List<Object> received = collectRooms();
        cluster.await(toEachRoom(rooms, 10), PATIENCE);
        cluster.stop(0);
        cluster.advance(Duration.ofSeconds(30));

        assertThat(received.stream().distinct().limit(3)).containsExactly(3L);
        assertThat(received.size()).isEqualTo(rooms);
    }

    @Test
    void mutedTopicsAreEvictedOnBothSidesAndContinueForALaterSubscriber() {
        start(builder(2));
        int rooms = Limits.ACTIVE_STREAMS + 100;
        cluster.await(toEachRoom(rooms, 1).then(toEachRoom(rooms, 4_000)), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));
        cluster.await(toEachRoom(rooms, 1), PATIENCE);
        cluster.advance(Duration.ofSeconds(30));
        assertThat(ObjectGraph.sizes(cluster.node(1))).containsEntry("new InboundStream", (long) Limits.ACTIVE_STREAMS);

        List<Object> received = collectRooms();
        cluster.await(toEachRoom(rooms, 1), PATIENCE);
        cluster.advance(Duration.ofSeconds(5));

        assertThat(received).hasSize(rooms).containsOnly(4L);
    }

    /** Each member stops in turn, shortly before the next one subscribes to its muted topic. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 5, 11, 21, 31, 60})
    void aRollingRestartCausesNoGapWhenSubscriptionsRaceWithTheStops(int delayMillis) {
        start(builder(3));
        List<Delivery<Bytes>> received = new ArrayList<>();
        for (int member = 0; member < 3; member++) {
            Topic<Bytes> own = topic(member, "of" + member);
            cluster.await(
                    messages(10, 5_000)
                            .delayElements(Duration.ofMillis(10), cluster.scheduler())
                            .concatMap(own::publish)
                            .then(),
                    PATIENCE);
            cluster.advance(Duration.ofMillis(100));

            cluster.stop(member);
            cluster.advance(Duration.ofMillis(delayMillis));
            topic((member + 1) % 3, own.name()).deliveries().subscribe(received::add);
            cluster.advance(Duration.ofSeconds(5));
            cluster.restart(member);
            cluster.awaitMembership(PATIENCE);
            cluster.advance(Duration.ofSeconds(5));
        }

        assertThat(received).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void aRetainedStartReplaysWhatWasNeverSent(Priority priority) {
        start(builder(2));
        mute("t", priority);
        cluster.await(topic(0, "t").publishAll(messages(100, 1_000), priority), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));

        List<Object> received = collect(topic(1, "t").from(Start.RETAINED));
        cluster.await(topic(0, "t").publishAll(messages(5, 10), priority), PATIENCE);

        assertReceives(received, 1, EARLIER + 105);
    }

    @Test
    void aRetainedStartReplaysEverythingIfMessagesWereStillInFlightWhenTheTopicWasMuted() {
        start(builder(2).latency(Duration.ofMillis(20), Duration.ZERO));
        messages(10, 5_000)
                .delayElements(Duration.ofMillis(5), cluster.scheduler())
                .concatMap(topic(0, "t")::publish)
                .subscribe();
        cluster.advance(Duration.ofMillis(37));

        assertReceives(collect(topic(1, "t").from(Start.RETAINED)), 1, 10);
    }

    @Test
    void aPublisherThatCrashesDuringAResumeLeavesAnOpenEndedGap() {
        start(builder(3));
        mute("t", Priority.NORMAL);

        List<Object> received = collect(topic(1, "t"));
        cluster.await(topic(0, "t").publish(Bytes.utf8("last")), PATIENCE);
        cluster.crash(0);
        cluster.advance(Duration.ofSeconds(30));

        assertThat(received).containsExactly(new Gap<>("t", cluster.origin(0), Priority.NORMAL, 3, 2, Gap.Reason.LOST));
    }

    private SimulatedClusterBuilder builder(int members) {
        return SimulatedCluster.builder().members(members).encoding(false).observers(member -> new GrapevineObserver() {
            @Override
            public void rejected(RejectReason reason, String detail) {
                rejections.add(reason);
            }
        });
    }

    private void start(SimulatedClusterBuilder builder) {
        cluster = builder.start();
        cluster.awaitMembership(PATIENCE);
        cluster.advance(Duration.ofSeconds(10));
    }

    /** Publishes a message that opens a stream, one that makes member 1 mute it, and one that shows this. */
    private void mute(String name, Priority priority) {
        cluster.await(topic(0, name).publishAll(messages(1, 1), priority), PATIENCE);
        cluster.await(topic(0, name).publishAll(messages(1, 5_000), priority), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));
        long before = cluster.bytesSent(0, 1);
        cluster.await(topic(0, name).publishAll(messages(1, 40_000), priority), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));
        assertThat(cluster.bytesSent(0, 1) - before).isLessThan(10_000);
    }

    private Mono<Void> toEachRoom(int rooms, int length) {
        Bytes payload = Bytes.wrap(new byte[length]);
        return Flux.range(0, rooms)
                .flatMap(room -> topic(0, "room." + room).publish(payload))
                .then();
    }

    private List<Object> collectRooms() {
        List<Object> received = new ArrayList<>();
        cluster.node(1).matching("room.*", Codecs.bytes()).deliveries().subscribe(each -> received.add(summary(each)));
        return received;
    }

    private Duration timeOf(Mono<Void> action) {
        Duration before = cluster.time();
        cluster.await(action, PATIENCE);
        return cluster.time().minus(before);
    }

    private long totalBytes() {
        return IntStream.range(0, cluster.size())
                .boxed()
                .flatMapToLong(from -> IntStream.range(0, cluster.size()).mapToLong(to -> cluster.bytesSent(from, to)))
                .sum();
    }

    private Topic<Bytes> topic(int member, String name) {
        return cluster.node(member).topic(name, Codecs.bytes());
    }

    private static Flux<Bytes> messages(int count, int length) {
        Bytes payload = Bytes.wrap(new byte[length]);
        return Flux.range(0, count).map(ignored -> payload);
    }

    private static List<Object> collect(Topic<Bytes> topic) {
        List<Object> received = new ArrayList<>();
        topic.deliveries().subscribe(delivery -> received.add(summary(delivery)));
        return received;
    }

    /** Returns the sequence of a message, or the gap. */
    private static Object summary(Delivery<?> delivery) {
        return delivery instanceof Message<?> message ? message.sequence() : delivery;
    }

    private void assertReceives(List<Object> received, long first, long last) {
        cluster.runUntil(
                () -> !received.isEmpty() && received.get(received.size() - 1).equals(last), PATIENCE);
        assertThat(received.stream().filter(Gap.class::isInstance).limit(3)).isEmpty();
        assertThat(received).first().isEqualTo(first);
        assertThat(received.equals(LongStream.rangeClosed(first, last).boxed().toList()))
                .as("%d messages are those from %d to %d", received.size(), first, last)
                .isTrue();
    }
}
