package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.store.LeasedReader.Options;
import dev.grapevine.runtime.store.LeasedReader.Rule;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

@NullMarked
class ReadYourWritesTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final long ROUND_TRIP_MILLIS = 20;

    private SimulatedCluster cluster = start(SimulatedCluster.builder());

    @Test
    void everyKindOfWriteIsVisibleOnAllMembersWhenItCompletes() {
        ReplicatedMap<String, String> map = writer().withStrictReads();

        assertVisible(map.put("a", "1"), Map.of("a", "1"));
        assertVisible(map.update("a", value -> value + "!"), Map.of("a", "1!"));
        assertVisible(map.remove("a"), Map.of());
        assertVisible(map.putIfAbsent("a", "2"), Map.of("a", "2"));
        assertVisible(map.update("a", value -> null), Map.of());
        assertVisible(map.putAll(Map.of("a", "3")), Map.of("a", "3"));
        assertVisible(map.putAll(Flux.just(Map.entry("a", "4"))), Map.of("a", "4"));
        assertVisible(map.removeAll(List.of("a")), Map.of());
        assertVisible(map.put("a", "5", Replicas.to(1), LIMIT), Map.of("a", "5"));
        assertVisible(map.remove("a", Replicas.to(1), LIMIT), Map.of());
    }

    @Test
    void aRemovalThroughAHandleWithATimeToLiveIsVisibleOnMembersWithoutOne() {
        millis(map(1).withReadYourWrites().put("a", "1"));
        MapOptions<String> expiring = MapOptions.<String>defaults().withTimeToLive(LIMIT);

        assertVisible(
                cluster.node(0)
                        .map("m", Codecs.utf8(), Codecs.utf8(), expiring)
                        .withReadYourWrites()
                        .remove("a"),
                Map.of());
    }

    @Test
    void aPutAndARemovalTakeOneRoundTripEach() {
        assertThat(millis(writer().put("k", "v"))).isEqualTo(ROUND_TRIP_MILLIS);
        assertThat(millis(writer().remove("k"))).isEqualTo(ROUND_TRIP_MILLIS);
    }

    @Test
    void putAllWaitsOnce() {
        assertThat(millis(writer().putAll(Flux.range(0, 5000).map(i -> Map.entry("k" + i, "v")))))
                .isBetween(ROUND_TRIP_MILLIS, 2 * ROUND_TRIP_MILLIS);
        assertThat(map(2).size()).isEqualTo(5000);
    }

    @Test
    void aFrozenMemberDelaysOneCallAndIsWaitedForAgainAfterItResumes() {
        cluster.stall(2, Duration.ofSeconds(4));

        assertThat(slowWrites(Duration.ofMillis(3900))).singleElement().satisfies(millis -> assertThat(millis)
                .isBetween(250L, 350L));

        cluster.advance(Duration.ofSeconds(15));
        cluster.stall(2, Duration.ofMillis(100));
        assertVisible(writer().put("k", "last"), Map.of("k", "last"));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 6, 30})
    void aLenientWriteWaitsForTheOnlyPeerSoonAfterItsPause(int seconds) {
        cluster = start(SimulatedCluster.builder(), 2);
        Duration resumed = cluster.time().plusSeconds(seconds);
        cluster.stall(1, Duration.ofSeconds(seconds));
        Context lenient = Context.of(Options.class, new Options(Rule.LENIENT, true));
        List<Long> slow = new ArrayList<>();

        while (cluster.time().compareTo(resumed.plusSeconds(2)) < 0) {
            Duration start = cluster.time();
            long millis = millis(writer().put("k", start.toString()).contextWrite(lenient));
            if (start.compareTo(resumed.plusMillis(300)) >= 0) {
                assertThat(map(1).get("k")).isEqualTo(start.toString());
            }
            if (millis > 5 * ROUND_TRIP_MILLIS) {
                slow.add(millis);
            }
            cluster.advance(Duration.ofMillis(50));
        }

        assertThat(slow).hasSize(1);
    }

    @Test
    void aMemberThatCatchesUpAfterAShortPauseIsWaitedForByTheNextWrite() {
        cluster.stall(2, Duration.ofMillis(330));
        millis(writer().put("k", "missed"));
        cluster.advance(Duration.ofMillis(150));

        cluster.stall(2, Duration.ofMillis(100));
        assertVisible(writer().put("k", "next"), Map.of("k", "next"));
    }

    @Test
    void aMemberWithAHealthyLinkAndAHangingDiskDelaysFewCalls() {
        cluster = start(SimulatedCluster.builder().storage(SyncPolicy.ALWAYS));
        cluster.disk(2).stall(LIMIT);

        assertThat(slowWrites(Duration.ofSeconds(5))).hasSize(2);
    }

    @Test
    void aWriteThatNoPeerConfirmsBeforeAStopFails() {
        cluster.stall(1, LIMIT);
        cluster.stall(2, LIMIT);
        CompletableFuture<Void> write = writer().put("k", "v").toFuture();
        cluster.advance(Duration.ofMillis(10));

        cluster.await(cluster.node(0).stop(), Duration.ofMinutes(2));

        assertThat(write).isCompletedExceptionally();
    }

    @Test
    void aWriteOnTheFirstMemberWaitsUntilItIsReady() {
        cluster = SimulatedCluster.builder().members(1).seedMembers(1).start();
        cluster.advance(Duration.ofMillis(100));

        assertThat(millis(writer().put("k", "v"))).isBetween(4_000L, 6_000L);
        assertThat(cluster.node(0).initialSync().isReady()).isTrue();
    }

    /** Writes for some time, and returns the durations of the calls that took much longer than a round trip. */
    private List<Long> slowWrites(Duration period) {
        List<Long> slow = new ArrayList<>();
        Duration end = cluster.time().plus(period);
        while (cluster.time().compareTo(end) < 0) {
            String value = cluster.time().toString();
            long millis = millis(writer().put("k", value));
            assertThat(map(1).get("k")).isEqualTo(value);
            if (millis > 5 * ROUND_TRIP_MILLIS) {
                slow.add(millis);
            }
        }
        return slow;
    }

    private void assertVisible(Mono<?> write, Map<String, String> expected) {
        Mono<List<Map<String, String>>> read =
                write.then(Mono.fromSupplier(() -> List.of(map(1).snapshot(), map(2).snapshot())));
        assertThat(cluster.await(read, LIMIT)).containsOnly(expected);
    }

    private long millis(Mono<?> call) {
        Duration start = cluster.time();
        return cluster.await(call.then(Mono.fromSupplier(cluster::time)), LIMIT)
                .minus(start)
                .toMillis();
    }

    private ReplicatedMap<String, String> writer() {
        return map(0).withReadYourWrites();
    }

    private ReplicatedMap<String, String> map(int member) {
        return cluster.node(member).map("m", Codecs.utf8());
    }

    private static SimulatedCluster start(SimulatedClusterBuilder builder) {
        return start(builder, 3);
    }

    private static SimulatedCluster start(SimulatedClusterBuilder builder, int members) {
        SimulatedCluster cluster = builder.members(members)
                .latency(Duration.ofMillis(ROUND_TRIP_MILLIS / 2), Duration.ZERO)
                .start();
        cluster.node(0).map("m", Codecs.utf8()).withReadYourWrites();
        cluster.awaitMembership(LIMIT);
        cluster.advance(Duration.ofSeconds(5));
        return cluster;
    }
}
