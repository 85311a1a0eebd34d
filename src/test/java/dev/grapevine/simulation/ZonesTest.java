package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.SubscriberOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** With zones a payload crosses to each other zone once, and is relayed there. */
@Tag("ci")
class ZonesTest {

    private static final int MEMBERS = 9;
    private static final int MESSAGES = 200;
    private static final String PAYLOAD = "x".repeat(10_000);

    @Test
    void aPayloadCrossesToEachOtherZoneOnceAndToEverybodyWithoutZones() {
        assertThat(copiesBetweenZones("a", "b", "c")).isBetween(1.99, 2.1);
        assertThat(copiesBetweenZones()).isBetween(5.99, 6.1);
    }

    private static double copiesBetweenZones(String... zones) {
        SimulatedCluster cluster = start(1, zones);
        List<List<Delivery<String>>> given = listen(cluster);
        long before = crossed(cluster);
        for (int i = 0; i < MESSAGES; i++) {
            publish(cluster, i);
            cluster.advance(Duration.ofMillis(10));
        }
        cluster.advance(Duration.ofSeconds(2));
        assertAllGiven(given, MESSAGES);
        return (crossed(cluster) - before) / ((double) MESSAGES * PAYLOAD.length());
    }

    @Test
    void nothingIsLostOrDoubledWhenRelaysDieStandStillOrLoseFrames() {
        Seeds.run("ZonesTest", 3, seed -> {
            SimulatedCluster cluster = start(seed, "a", "b", "c");
            List<List<Delivery<String>>> given = listen(cluster);
            for (int i = 0; i < MESSAGES; i++) {
                publish(cluster, i);
                cluster.advance(Duration.ofMillis(20));
                if (i == 40 || i == 80) {
                    cluster.crash(i == 40 ? 1 : 4); // of zone b, where 7 stays
                }
                if (i == 100) {
                    cluster.stall(2, Duration.ofSeconds(2)); // of zone c
                }
                cluster.faults().loss(i >= 120 && i < 160 ? 0.1 : 0);
            }
            cluster.advance(Duration.ofSeconds(10));
            assertAllGiven(List.of(given.get(0), given.get(2), given.get(3), given.get(5), given.get(7)), MESSAGES);
        });
    }

    @Test
    void anEvictionReachesTheHealthyMembersOfAZoneWhoseRelayIsPaused() {
        for (int paused : List.of(1, 4, 7)) {
            SimulatedCluster cluster = start(1, "a", "b", "c");
            Set<Integer> evicted = new TreeSet<>();
            List<SharedCache<String>> caches = IntStream.range(0, MEMBERS)
                    .mapToObj(i -> new SharedCaches(cluster.node(i), cluster.scheduler(i))
                            .registerTracked("prices", Codecs.utf8(), key -> evicted.add(i), () -> {}))
                    .toList();
            cluster.advance(Duration.ofSeconds(2));

            cluster.stall(paused, Duration.ofSeconds(1));
            caches.get(0).evict("tea");
            cluster.await(caches.get(0).awaitPeers(Duration.ofMillis(250)), Duration.ofSeconds(1));

            assertThat(evicted).as("beside member %d", paused).hasSize(MEMBERS - 1);
        }
    }

    @Test
    void requestsAndLocksUseARelayWhenALinkBetweenZonesFailsAmidMessages() {
        SimulatedCluster cluster = start(1, "a", "b");
        List<List<Delivery<String>>> given = listen(cluster);
        cluster.node(3)
                .service("quote", Codecs.utf8(), Codecs.utf8())
                .serve(call -> Mono.just("ok"))
                .subscribe();
        for (int i = 0; i < 80; i++) {
            publish(cluster, i);
            if (i == 20) {
                cluster.faults().reject(Set.of(0), Set.of(3));
            }
            cluster.advance(Duration.ofMillis(50));
        }

        Duration prompt = Duration.ofSeconds(3);
        Mono<String> request =
                cluster.node(0).service("quote", Codecs.utf8(), Codecs.utf8()).request("price");
        assertThat(cluster.await(request, prompt)).isEqualTo("ok");
        Mono<Boolean> lock = cluster.node(3).leases(Replicas.all()).tryRun("lock", lease -> Mono.empty());
        assertThat(cluster.await(lock, prompt)).isTrue();
        assertAllGiven(given, 80);
    }

    @Test
    void theLastMessageOfAStoppingPublisherReachesLeavingSubscribersInOtherZones() {
        SimulatedCluster cluster = start(1, "a", "b", "c");
        List<List<Delivery<String>>> given = listen(cluster);
        publish(cluster, 0);
        cluster.advance(Duration.ofSeconds(1));
        cluster.await(
                Flux.range(0, MEMBERS).flatMap(i -> cluster.node(i).leave()).then(), Duration.ofSeconds(5));

        publish(cluster, 1);
        cluster.await(cluster.node(0).stop(), Duration.ofSeconds(5));
        cluster.advance(Duration.ofSeconds(1));

        assertAllGiven(given, 2);
    }

    private static SimulatedCluster start(long seed, String... zones) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(MEMBERS)
                .zones(zones)
                .seed(seed)
                .replay(Seeds.replay("ZonesTest", seed))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        cluster.advance(Duration.ofSeconds(2));
        return cluster;
    }

    private static List<List<Delivery<String>>> listen(SimulatedCluster cluster) {
        List<List<Delivery<String>>> given = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            List<Delivery<String>> deliveries = new ArrayList<>();
            given.add(deliveries);
            cluster.node(i)
                    .topic("news", Codecs.utf8())
                    .with(SubscriberOptions.defaults().withBuffer(1024, Overflow.ERROR))
                    .deliveries()
                    .subscribe(deliveries::add);
        }
        return given;
    }

    private static void publish(SimulatedCluster cluster, int number) {
        cluster.node(0).topic("news", Codecs.utf8()).publish(number + PAYLOAD).subscribe();
    }

    private static void assertAllGiven(List<List<Delivery<String>>> given, int messages) {
        for (List<Delivery<String>> deliveries : given) {
            assertThat(deliveries.stream()
                            .map(delivery -> delivery instanceof Message<String> message
                                    ? message.value().replace(PAYLOAD, "")
                                    : delivery.toString()))
                    .containsExactlyElementsOf(IntStream.range(0, messages)
                            .mapToObj(Integer::toString)
                            .toList());
        }
    }

    private static long crossed(SimulatedCluster cluster) {
        long bytes = 0;
        for (int from = 0; from < MEMBERS; from++) {
            for (int to = 0; to < MEMBERS; to++) {
                bytes += from % 3 == to % 3 ? 0 : cluster.bytesSent(from, to);
            }
        }
        return bytes;
    }
}
