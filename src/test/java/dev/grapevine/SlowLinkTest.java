package dev.grapevine;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.LinkStatus;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Member 0 publishes, and member 1 is the slow one. */
@NullMarked
@Tag("ci")
class SlowLinkTest {

    private static final long MBIT = 125_000;

    private final long[] received = new long[5];
    private final long[] lost = new long[5];

    private SimulatedCluster start(int members) {
        return start(members, member -> true);
    }

    private SimulatedCluster start(int members, IntPredicate subscribes) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(1)
                .latency(Duration.ofNanos(200_000), Duration.ofNanos(100_000))
                .start();
        cluster.awaitMembership(ofSeconds(30));
        for (int i = 0; i < members; i++) {
            int member = i;
            if (!subscribes.test(member)) {
                continue;
            }
            feed(cluster, i).deliveries().subscribe(delivery -> {
                if (delivery instanceof Gap<Bytes> gap) {
                    lost[member] += gap.count();
                } else {
                    received[member]++;
                }
            });
        }
        cluster.advance(ofSeconds(10));
        return cluster;
    }

    private static Topic<Bytes> feed(SimulatedCluster cluster, int member) {
        return cluster.node(member).topic("feed", Codecs.bytes());
    }

    private static Mono<Void> burst(SimulatedCluster cluster, int count, int bytes) {
        return feed(cluster, 0)
                .publishAll(Flux.just(Bytes.wrap(new byte[bytes])).repeat(count - 1))
                .then();
    }

    /** Publishes 3 MB per second without waiting, and returns the start and duration of each call that took long. */
    private static List<Duration[]> publishFeed(SimulatedCluster cluster, int seconds, int bytes) {
        List<Duration[]> held = new ArrayList<>();
        Duration start = cluster.time();
        Flux.interval(ofMillis(bytes / 3000), cluster.scheduler())
                .take(seconds * 3_000_000L / bytes)
                .subscribe(tick -> {
                    Duration at = cluster.time();
                    feed(cluster, 0).publish(Bytes.wrap(new byte[bytes])).subscribe(null, null, () -> {
                        if (cluster.time().minus(at).toMillis() > 100) {
                            held.add(new Duration[] {
                                at.minus(start), cluster.time().minus(at)
                            });
                        }
                    });
                });
        return held;
    }

    @ParameterizedTest
    @CsvSource({
        "2, 10, 6000",
        "3, 10, 6000",
        "3, 1, 6000",
        "3, 20, 6000",
        "5, 10, 6000",
        "3, 10, 300000",
        "2, 10, 300000"
    })
    @Tag("full")
    void aThinLinkHoldsUpAFeedOnce(int members, int mbit, int bytes) {
        SimulatedCluster cluster = start(members);
        cluster.faults().thinLink(1, mbit * MBIT);
        if (members == 5) {
            cluster.faults().thinLink(2, mbit * MBIT);
        }
        List<Duration[]> held = publishFeed(cluster, 20, bytes);
        cluster.advance(ofSeconds(21));

        assertThat(received[0]).isEqualTo(60_000_000 / bytes);
        assertThat(held).allSatisfy(call -> {
            assertThat(call[0]).isLessThan(ofSeconds(3));
            assertThat(call[1]).isLessThan(ofMillis(1200));
        });
        assertThat(cluster.node(0).links()).extracting(LinkStatus::state).contains(LinkState.LAGGING);

        cluster.heal();
        cluster.advance(ofSeconds(20));
        assertThat(received[1] + lost[1]).isEqualTo(received[0]);
        assertThat(cluster.node(0).links()).extracting(LinkStatus::state).containsOnly(LinkState.HEALTHY);
    }

    @ParameterizedTest
    @CsvSource({"10, 0, 10000", "100, 0, 10000", "10000, 40, 10000", "10, 0, 1000000", "1, 0, 1000000"})
    @Tag("full")
    void aThinOrDistantLinkDoesNotPaceABurst(int mbit, int oneWayMillis, int bytes) {
        SimulatedCluster cluster = start(3);
        cluster.faults().thinLink(1, mbit * MBIT).distantLink(1, ofMillis(oneWayMillis));
        int count = 100_000_000 / bytes;
        burst(cluster, count, bytes).subscribe();

        cluster.advance(ofSeconds(2));
        assertThat(received[2]).isEqualTo(count);
        cluster.advance(ofSeconds(mbit == 1 ? 200 : 30));
        assertThat(received[1] + lost[1]).isEqualTo(count);
    }

    @ParameterizedTest
    @CsvSource({"10, 11", "10, 25", "100, 200", "1000, 20000"})
    @Tag("full")
    void aBurstArrivesWholeOverComparableOrFastLinks(int slowerMbit, int fasterMbit) {
        SimulatedCluster cluster = start(3);
        cluster.faults().thinLink(1, slowerMbit * MBIT).thinLink(2, fasterMbit * MBIT);
        cluster.await(burst(cluster, 5000, 40_000), ofSeconds(200));
        cluster.advance(ofSeconds(2));
        assertThat(received).startsWith(5000, 5000, 5000);
    }

    /** Publishes a small message twice per second for 20 s, and returns their delays at one member. */
    private static List<Duration> publishNews(SimulatedCluster cluster, int receiver) {
        List<Duration> delays = new ArrayList<>();
        cluster.node(receiver)
                .topic("news", Codecs.utf8())
                .messages()
                .subscribe(news -> delays.add(cluster.time().minus(Duration.parse(news.value()))));
        Flux.interval(ofMillis(500), cluster.scheduler())
                .take(40)
                .flatMap(tick -> cluster.node(0)
                        .topic("news", Codecs.utf8())
                        .publish(cluster.time().toString()))
                .subscribe();
        return delays;
    }

    @ParameterizedTest
    @CsvSource({"2, 10000", "2, 100000", "2, 1000000", "3, 10000"})
    void aBurstWaitsForItsOnlyReceiverWhileOtherTopicsContinue(int members, int bytes) {
        SimulatedCluster cluster = start(members, member -> member == 1);
        List<Duration> delays = publishNews(cluster, 0);
        cluster.faults().stall(1, ofSeconds(3));
        burst(cluster, 40_000_000 / bytes, bytes).subscribe();
        cluster.advance(ofSeconds(21));

        assertThat(received[1]).isEqualTo(40_000_000 / bytes);
        assertThat(delays).hasSize(40).allMatch(delay -> delay.toMillis() < 1200);
    }

    @Test
    void largeMessagesReachTheirOnlyReceiverOverAThinLink() {
        SimulatedCluster cluster = start(2, member -> member == 1);
        cluster.faults().thinLink(1, MBIT);
        burst(cluster, 30, 1_000_000).subscribe();
        cluster.advance(Duration.ofMinutes(5));
        assertThat(received[1]).isEqualTo(30);
    }

    @Test
    void aBurstGivesUpOnAnOnlyReceiverThatTakesNothing() {
        SimulatedCluster cluster = start(2, member -> member == 1);
        cluster.faults().mtuBlackHole(1);
        cluster.await(burst(cluster, 4000, 10_000), ofSeconds(10));
    }

    @Test
    void aPausedMemberDoesNotHoldUpThePublishersOwnSubscriber() {
        SimulatedCluster cluster = start(2);
        cluster.faults().stall(1, ofSeconds(3));
        burst(cluster, 4000, 10_000).subscribe();
        cluster.advance(ofMillis(1200));
        assertThat(received[0]).isEqualTo(4000);
    }

    @Test
    void aThinLinkThatPacesABurstIsLaggingButLosesNothing() {
        SimulatedCluster cluster = start(2);
        cluster.faults().thinLink(1, 10 * MBIT);
        burst(cluster, 3000, 10_000).subscribe();
        for (int i = 0; i < 10; i++) {
            cluster.advance(ofMillis(2300));
            assertThat(cluster.node(0).links()).extracting(LinkStatus::state).containsOnly(LinkState.LAGGING);
        }
        cluster.advance(ofSeconds(7));
        assertThat(received[1]).isEqualTo(3000);
        assertThat(cluster.node(0).links()).extracting(LinkStatus::state).containsOnly(LinkState.HEALTHY);
    }

    @Test
    void aBurstDoesNotEvictAQuietTopicThatAMemberHasMissed() {
        SimulatedCluster cluster = start(3);
        List<Duration> delays = publishNews(cluster, 1);
        cluster.faults().isolate(1, Set.of());
        cluster.advance(ofSeconds(20));
        cluster.await(burst(cluster, 4000, 10_000), ofSeconds(2));
        cluster.heal();
        cluster.advance(ofSeconds(30));
        assertThat(delays).hasSize(40);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aQuietTopicOvertakesTheBacklogOfAThinLink(int members) {
        SimulatedCluster cluster = start(members);
        cluster.faults().thinLink(1, 2 * MBIT);
        burst(cluster, 3000, 10_000).subscribe();
        cluster.advance(ofSeconds(10));
        List<Duration> delays = publishNews(cluster, 1);
        cluster.advance(ofSeconds(5));
        cluster.faults().forgetConnections(1);
        cluster.advance(ofSeconds(17));

        assertThat(delays).hasSize(40).allMatch(delay -> delay.toSeconds() < 5);
        assertThat(delays.subList(0, 5)).allMatch(delay -> delay.toMillis() < 1500);
    }

    @Test
    @Tag("full")
    void aPublisherOnAThinLinkIsSlowedAndLosesNothing() {
        SimulatedCluster cluster = start(4);
        cluster.faults().thinLink(0, 20 * MBIT);
        publishFeed(cluster, 15, 6000);
        cluster.advance(ofSeconds(70));
        assertThat(received).startsWith(7500, 7500, 7500, 7500);
    }

    @Test
    void quietTopicsAndWritesStillReachALaggingMember() {
        SimulatedCluster cluster = start(3);
        cluster.faults().thinLink(1, 10 * MBIT);
        List<String> news = new ArrayList<>();
        cluster.node(1).topic("news", Codecs.utf8()).messages().subscribe(message -> news.add(message.value()));
        publishFeed(cluster, 20, 6000);
        for (int i = 0; i < 20; i++) {
            cluster.node(0).topic("news", Codecs.utf8()).publish("n" + i).subscribe();
            cluster.node(0).map("flags", Codecs.utf8()).put("k" + i, "v").subscribe();
            cluster.advance(ofSeconds(1));
            assertThat(news.size()).isGreaterThanOrEqualTo(i);
            assertThat(cluster.node(1).map("flags", Codecs.utf8()).size()).isGreaterThanOrEqualTo(i);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {10_000, 200_000})
    @Tag("full")
    void aLaggingMemberLosesNothingOfATopicWithBackpressure(int bytes) {
        SimulatedCluster cluster = start(3);
        cluster.faults().thinLink(1, 10 * MBIT);
        AtomicLong orders = new AtomicLong();
        cluster.node(1)
                .topic("orders", Codecs.bytes())
                .with(SubscriberOptions.defaults().withBackpressure(ofSeconds(60)))
                .messages()
                .subscribe(order -> orders.incrementAndGet());
        cluster.advance(ofSeconds(1));
        int count = 20_000_000 / bytes;
        cluster.node(0)
                .topic("orders", Codecs.bytes())
                .publishAll(Flux.just(Bytes.wrap(new byte[bytes])).repeat(count - 1))
                .subscribe();
        for (int i = 0; i < 3; i++) {
            cluster.await(burst(cluster, 1000, 40_000), ofSeconds(2));
            cluster.advance(ofSeconds(2));
        }
        cluster.advance(ofSeconds(60));
        assertThat(orders).hasValue(count);
    }
}
