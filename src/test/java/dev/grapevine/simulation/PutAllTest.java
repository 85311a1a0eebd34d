package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.MinorityException;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.StateFullException;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.publisher.TestPublisher;

/** The limits, guards and sync policies of {@code put} hold for every entry of a bulk write. */
@NullMarked
class PutAllTest {

    private static final Duration SOON = Duration.ofSeconds(30);

    /** More than a call has in flight. */
    private static final int MANY = 1500;

    @Test
    void theLaterOfTwoEntriesWinsAndRemoveAllRemovesItsKeys() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(2));
        cluster.await(map(cluster, 0).putAll(Flux.range(0, MANY).map(i -> Map.entry("k" + i % 3, "v" + i))), SOON);
        cluster.await(map(cluster, 0).removeAll(List.of("k0", "absent")), SOON);
        cluster.await(map(cluster, 0).awaitConverged(SOON), SOON);

        assertThat(map(cluster, 1).snapshot()).isEqualTo(Map.of("k1", "v1498", "k2", "v1499"));
    }

    @Test
    void concurrentCallsWithACommonKeyShareTheirSyncsAndKeepTheirOrder() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(1).storage(SyncPolicy.ALWAYS));
        ReplicatedMap<String, String> map = map(cluster, 0);
        Duration latency = Duration.ofMillis(10);
        cluster.disk(0).latency(latency);
        Duration start = cluster.time();

        cluster.await(
                Flux.range(0, 200)
                        .flatMap(i -> map.putAll(Map.of("latest", "v" + i, "k" + i, "v")))
                        .then(),
                SOON);

        assertThat(cluster.time().minus(start)).isLessThan(latency.multipliedBy(10));
        assertThat(map.snapshot()).hasSize(201).containsEntry("latest", "v199");
    }

    @Test
    void aQuotaCountsTheEntriesThatAreStillInFlight() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(1));
        ReplicatedMap<String, String> map = cluster.node(0)
                .map(
                        "m",
                        Codecs.utf8(),
                        Codecs.utf8(),
                        MapOptions.<String>defaults().withMaxEntries(100));

        assertThat(failure(cluster, map.putAll(entries(101, "v")))).hasMessageContaining("(maxEntries)");
        assertThat(map.snapshot()).containsOnlyKeys(keys(100));
        cluster.await(map.putAll(entries(100, "w")), SOON);
        assertThat(map.snapshot().values()).containsOnly("w");
    }

    @Test
    void theStateBudgetEndsTheCallAndKeepsTheEntriesThatFit() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(1).stateBudget(1 << 20));

        assertThat(failure(cluster, map(cluster, 0).putAll(entries(MANY, "x".repeat(1000)))))
                .isInstanceOf(StateFullException.class);
        assertThat(cluster.node(0).storeStats().get(0).bytes()).isLessThan(1L << 20);
        assertThat(failure(cluster, map(cluster, 0).put("next", "x".repeat(1000))))
                .isInstanceOf(StateFullException.class);
    }

    @Test
    void aFailureOfTheSourceOrOfAnEntryKeepsExactlyTheEarlierEntries() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(1));
        ReplicatedMap<String, String> map = map(cluster, 0);
        RuntimeException broken = new IllegalStateException("source");

        assertThat(failure(cluster, map.putAll(entries(10, "v").concatWith(Mono.error(broken)))))
                .isSameAs(broken);
        assertThat(map.snapshot()).containsOnlyKeys(keys(10));
        assertThat(failure(cluster, map.putAll(around(20, new AbstractMap.SimpleEntry<>("null", null)))))
                .hasMessageContaining("must not be null");
        assertThat(map.snapshot()).containsOnlyKeys(keys(20));
        assertThat(failure(cluster, map.putAll(around(MANY, Map.entry("large", "x".repeat(2 << 20))))))
                .hasMessageContaining("maxEntryBytes");
        assertThat(map.snapshot()).containsOnlyKeys(keys(MANY));
    }

    @Test
    void majorityOnlyEndsAStreamWhenTheMajorityIsLost() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(3).expectedMembers(3));
        ReplicatedMap<String, String> map = map(cluster, 0).majorityOnly();
        TestPublisher<Map.Entry<String, String>> source = TestPublisher.create();
        CompletableFuture<Void> call = map.putAll(source.flux()).toFuture();
        source.next(Map.entry("before", "v"));
        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(SOON);
        source.next(Map.entry("after", "v"));

        assertThat(failure(cluster, Mono.fromFuture(call))).isInstanceOf(MinorityException.class);
        source.assertCancelled();
        assertThat(failure(cluster, map.removeAll(List.of("before")))).isInstanceOf(MinorityException.class);
        assertThat(map.snapshot()).containsOnlyKeys("before");
    }

    @Test
    void bulkWritesReplaceTheEntriesInTheOtherStoreOfAMergedMap() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(2));
        ReplicatedMap<String, String> plain = map(cluster, 0);
        ReplicatedMap<String, String> expiring = cluster.node(1)
                .map(
                        "m",
                        Codecs.utf8(),
                        Codecs.utf8(),
                        MapOptions.<String>defaults().withTimeToLive(Duration.ofHours(1)));
        cluster.await(expiring.putAll(entries(3, "old")), SOON);
        assertThat(cluster.runUntil(() -> plain.size() == 3, SOON)).isTrue();

        cluster.await(plain.putAll(entries(2, "new")).then(plain.removeAll(List.of("k2"))), SOON);
        cluster.advance(Duration.ofSeconds(1));

        assertThat(expiring.snapshot()).isEqualTo(Map.of("k0", "new", "k1", "new"));
        assertThat(plain.siblings("k0")).containsExactly("new");
    }

    @Test
    void underAlwaysTheCallWaitsForTheDiskAndSurvivesAPowerCut() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(1).storage(SyncPolicy.ALWAYS));
        cluster.disk(0).stall(Duration.ofSeconds(5));
        CompletableFuture<Void> call =
                map(cluster, 0).putAll(entries(MANY, "v")).toFuture();
        cluster.advance(Duration.ofSeconds(4));
        assertThat(call).isNotDone();
        assertThat(map(cluster, 0).size()).isBetween(1, MANY - 1);

        cluster.await(Mono.fromFuture(call), SOON);
        cluster.faults().cutPower(0);
        cluster.restart(0);
        cluster.await(cluster.node(0).ready(), SOON);
        assertThat(map(cluster, 0).size()).isEqualTo(MANY);
    }

    @Test
    void underAlwaysAFailedSyncFailsTheCall() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(1).storage(SyncPolicy.ALWAYS));
        cluster.advance(Duration.ofSeconds(2));
        cluster.disk(0).failNextSync();

        assertThat(failure(cluster, map(cluster, 0).putAll(entries(MANY, "v")))).isInstanceOf(StorageException.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"CONFIRMED", "EVERY_SECOND", "NEVER"})
    void underOtherPoliciesOnlyAFullQueueHoldsTheSource(SyncPolicy policy) {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(1).storage(policy));
        cluster.disk(0).stall(Duration.ofHours(1));
        cluster.await(map(cluster, 0).putAll(entries(MANY, "v")), SOON);

        AtomicInteger produced = new AtomicInteger();
        CompletableFuture<Void> call = map(cluster, 0)
                .putAll(entries(400, "x".repeat(64 << 10)).doOnNext(entry -> produced.incrementAndGet()))
                .toFuture();
        cluster.advance(Duration.ofSeconds(5));
        assertThat(call).isNotDone();
        assertThat(produced).as("16 MiB and the window").hasValueBetween(250, 275);
    }

    @Test
    void aStopFailsTheStreamAndHandsOverEveryEntryThatWasApplied() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(2));
        ReplicatedMap<String, String> map = map(cluster, 0);
        CompletableFuture<Void> call =
                map.putAll(entries(MANY, "v").concatWith(Flux.never())).toFuture();
        cluster.await(cluster.node(0).stop(), SOON);

        assertThat(failure(cluster, Mono.fromFuture(call))).hasMessage("The node has stopped");
        assertThat(map(cluster, 1).snapshot()).isNotEmpty().isEqualTo(map.snapshot());
    }

    private static SimulatedCluster start(SimulatedClusterBuilder builder) {
        SimulatedCluster cluster = builder.start();
        cluster.awaitMembership(SOON);
        for (int member = 0; member < cluster.size(); member++) {
            cluster.await(cluster.node(member).ready(), SOON);
        }
        return cluster;
    }

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int member) {
        return cluster.node(member).map("m", Codecs.utf8());
    }

    private static List<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(i -> "k" + i).toList();
    }

    private static Flux<Map.Entry<String, String>> entries(int count, String value) {
        return Flux.fromIterable(keys(count)).map(key -> Map.entry(key, value));
    }

    /** Returns valid entries before and after an invalid one. */
    private static Flux<Map.Entry<String, String>> around(int earlier, Map.Entry<String, String> invalid) {
        return entries(earlier, "v").concatWith(Flux.just(invalid, Map.entry("later", "v")));
    }

    private static @Nullable Throwable failure(SimulatedCluster cluster, Mono<Void> call) {
        return cluster.await(call.then(Mono.<Throwable>empty()).onErrorResume(Mono::just), SOON);
    }
}
