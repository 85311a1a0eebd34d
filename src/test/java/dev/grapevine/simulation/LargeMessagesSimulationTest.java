package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

/** Messages of 4 MiB over links of limited bandwidth, through the whole pipeline. */
class LargeMessagesSimulationTest {

    private static final int MEMBERS = 3;
    private static final int LENGTH = 4 << 20;
    private static final long BYTES_PER_SECOND = 10_000_000;

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(MEMBERS).seed(7).encoding(false).start();

    private final byte[] content = new byte[LENGTH];

    private void begin() {
        cluster.awaitMembership(Duration.ofSeconds(10));
        cluster.faults().bandwidth(BYTES_PER_SECOND);
    }

    private Topic<byte[]> large(int node) {
        return cluster.node(node).topic("large", Codecs.byteArray());
    }

    /** How long small messages take from the call to the delivery at another member, of many the slowest and the median. */
    private List<Duration> latencies() {
        List<Long> took = new ArrayList<>();
        Topic<String> sender = cluster.node(0).topic("small", Codecs.utf8());
        cluster.node(1)
                .topic("small", Codecs.utf8())
                .messages()
                .map(Message::value)
                .take(100)
                .subscribe(sent -> took.add(cluster.time().toNanos() - Long.parseLong(sent)));
        for (int i = 0; i < 100; i++) {
            sender.publish(String.valueOf(cluster.time().toNanos())).subscribe(nothing -> {}, cluster::broken);
            cluster.advance(Duration.ofMillis(100));
        }
        assertThat(cluster.runUntil(() -> took.size() == 100, Duration.ofSeconds(30)))
                .isTrue();
        return took.stream().sorted().map(Duration::ofNanos).toList();
    }

    @Test
    void smallMessagesOfAnotherTopicAreNotHeldUp() {
        begin();
        List<Duration> alone = latencies();
        long[] received = new long[MEMBERS];
        for (int i = 1; i < MEMBERS; i++) {
            int node = i;
            large(node)
                    .with(SubscriberOptions.defaults().withBuffer(4, Overflow.ERROR))
                    .messages()
                    .subscribe(message -> received[node]++, cluster::broken);
        }
        large(0).publishAll(Flux.<byte[]>generate(sink -> sink.next(content))).subscribe(n -> {}, cluster::broken);
        cluster.advance(Duration.ofSeconds(5));
        long before = received[1];
        Duration start = cluster.time();

        List<Duration> beside = latencies();

        double seconds = cluster.time().minus(start).toNanos() / 1e9;
        // Seen: alone 0.8 ms (median) and 1.0 ms (slowest), beside 18.8 ms and 38 ms.
        double part = (received[1] - before) * LENGTH / (seconds * BYTES_PER_SECOND);
        assertThat(part).as("saturated").isGreaterThan(0.8);
        assertThat(beside.get(99)).isLessThan(alone.get(99).plus(Duration.ofMillis(150)));
    }

    @Test
    @Tag("ci")
    void theirPublisherWaitsSoThatNoneIsLostThoughTheWindowHoldsOnlyThree() {
        begin();
        List<Delivery<byte[]>> got = new ArrayList<>();
        for (int i = 1; i < MEMBERS; i++) {
            large(i).with(SubscriberOptions.defaults().withBuffer(4, Overflow.ERROR))
                    .deliveries()
                    .subscribe(got::add, cluster::broken);
        }
        boolean[] done = new boolean[1];
        large(0).publishAll(Flux.range(0, 20).map(i -> content))
                .subscribe(nothing -> {}, cluster::broken, () -> done[0] = true);

        cluster.advance(Duration.ofSeconds(4));
        assertThat(done[0]).isFalse();
        assertThat(cluster.runUntil(() -> got.size() == 20 * (MEMBERS - 1), Duration.ofSeconds(30)))
                .isTrue();
        assertThat(got).allMatch(Message.class::isInstance);
    }

    @Test
    void whoStopsWaitsForPeersThatFetchAsLongAsTheyGoOn() {
        begin();
        List<Delivery<byte[]>> got = publishedJustBeforeTheStop(1_000_000);

        assertThat(stopsWithin(Duration.ofSeconds(7))).isTrue();
        cluster.advance(Duration.ofSeconds(2)); // so long peers have to read what was sent
        assertThat(got).hasSize(MEMBERS - 1).allMatch(Message.class::isInstance);
    }

    @Test
    void aStopServesPeersThatWouldTakeVeryLongOnlyUntilItsDeadline() {
        begin();
        publishedJustBeforeTheStop(100_000);

        assertThat(stopsWithin(Duration.ofSeconds(21))).isFalse();
        assertThat(stopsWithin(Duration.ofSeconds(4))).isTrue();
    }

    @Test
    void aStopWaitsForFrozenPeersOnlyUntilTheHandOverTimeout() {
        begin();
        for (int i = 1; i < MEMBERS; i++) {
            cluster.stall(i, Duration.ofSeconds(60));
        }
        publishedJustBeforeTheStop(1_000_000);

        assertThat(stopsWithin(Duration.ofSeconds(10))).isFalse();
        assertThat(stopsWithin(Duration.ofSeconds(4))).isTrue();
    }

    @Test
    void whoStopsWaitsForPeersToFetchWhatWasAcceptedDuringTheStop() {
        begin();
        cluster.faults().bandwidth(1_000_000);
        List<Delivery<byte[]>> got = new ArrayList<>();
        large(1).with(SubscriberOptions.defaults().withBuffer(4, Overflow.ERROR))
                .deliveries()
                .subscribe(got::add, cluster::broken);
        boolean[] published = new boolean[1];

        cluster.stop(0);
        large(0).publish(content).subscribe(nothing -> {}, cluster::broken, () -> published[0] = true);

        assertThat(stopsWithin(Duration.ofSeconds(9))).isTrue();
        cluster.advance(Duration.ofSeconds(2));
        assertThat(published[0]).isTrue();
        assertThat(got).singleElement().isInstanceOf(Message.class);
    }

    private boolean stopsWithin(Duration time) {
        return cluster.runUntil(() -> cluster.node(0).currentState() == JoinState.STOPPED, time);
    }

    /** A member publishes a message to all others and stops at once. */
    private List<Delivery<byte[]>> publishedJustBeforeTheStop(long bytesPerSecond) {
        cluster.faults().bandwidth(bytesPerSecond);
        List<Delivery<byte[]>> got = new ArrayList<>();
        for (int i = 1; i < MEMBERS; i++) {
            large(i).with(SubscriberOptions.defaults().withBuffer(4, Overflow.ERROR))
                    .deliveries()
                    .subscribe(got::add, cluster::broken);
        }
        boolean[] published = new boolean[1];
        large(0).publish(content).subscribe(nothing -> {}, cluster::broken, () -> published[0] = true);
        assertThat(cluster.runUntil(() -> published[0], Duration.ofSeconds(5))).isTrue();
        cluster.stop(0);
        return got;
    }

    @Test
    @Tag("full")
    void whereLinksAreFewTheyComeWholeToEveryMemberThoughFramesAreLostAndMembersDie() {
        int members = 20;
        SimulatedCluster few = SimulatedCluster.builder()
                .members(members)
                .seed(3)
                .encoding(false)
                .settings(NodeSettings.defaults()
                        .withOverlay(overlay -> overlay.withMaxPeers(8).withViews(views -> views.withViews(4, 8))))
                .start();
        few.awaitMembership(Duration.ofSeconds(30));
        few.advance(Duration.ofSeconds(5));
        new SplittableRandom(1).nextBytes(content);
        long[] whole = new long[members];
        for (int i = 1; i < members; i++) {
            int node = i;
            few.node(node)
                    .topic("large", Codecs.byteArray())
                    .with(SubscriberOptions.defaults().withBuffer(4, Overflow.ERROR))
                    .deliveries()
                    .subscribe(given -> {
                        boolean isWhole =
                                given instanceof Message<byte[]> message && Arrays.equals(message.value(), content);
                        whole[node] += isWhole ? 1 : 100;
                    });
        }
        few.faults().bandwidth(BYTES_PER_SECOND);
        few.faults().loss(0.05);
        few.node(0)
                .topic("large", Codecs.byteArray())
                .publishAll(Flux.range(0, 3).map(i -> content))
                .subscribe(nothing -> {}, few::broken);
        few.advance(Duration.ofSeconds(1));
        few.crash(7);
        few.crash(13);
        few.advance(Duration.ofSeconds(10));
        few.heal();

        IntPredicate isGiven = node -> node == 7 || node == 13 || whole[node] == 3;
        assertThat(few.runUntil(() -> IntStream.range(1, members).allMatch(isGiven), Duration.ofSeconds(90)))
                .as("%s", Arrays.toString(whole))
                .isTrue();
    }
}
