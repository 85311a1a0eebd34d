package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.StoreStats;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

class StoreAdministrationTest {

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final MapOptions<String> EXPIRING =
            MapOptions.<String>defaults().withTimeToLive(Duration.ofSeconds(20));

    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(3)
            .storage(SyncPolicy.ALWAYS)
            .settings(NodeSettings.defaults().withAntiEntropy(maps -> maps.withMaxStores(16)))
            .start();
    private final Grapevine writer = cluster.node(0);
    private final Grapevine operator = cluster.node(1);

    @BeforeEach
    void awaitReadiness() {
        cluster.awaitMembership(SOON);
        await(writer.ready().then(operator.ready()));
    }

    @Test
    void aMemberListsTheStoresThatItNeverOpenedWithoutTheInternalOnes() {
        writeEveryType();
        await(writer.presence("online", Codecs.utf8(), Codecs.utf8()).enter("ada", "web"));
        await(writer.queue("mails", Codecs.utf8()).enqueue("job"));
        cluster.advance(Duration.ofSeconds(1));

        assertThat(operator.storeStats())
                .extracting(StoreStats::name, StoreStats::type, StoreStats::entries)
                .containsExactly(
                        tuple("a/b c\n", "map", 2L),
                        tuple("beta", "flag", 1L),
                        tuple("leader", "register", 1L),
                        tuple("limits", "counters", 1L),
                        tuple("online", "presence", 1L),
                        tuple("tags", "set", 1L),
                        tuple("visits", "counter", 1L));
    }

    @Test
    void theBytesOfAStoreFollowItsEntries() {
        ReplicatedMap<String, String> map = writer.map("carts", Codecs.utf8());
        await(map.put("a", ""));
        long small = writer.storeStats().get(0).bytes();

        await(map.put("a", "x".repeat(8000)));
        assertThat(writer.storeStats().get(0).bytes()).isEqualTo(small + 8000);

        await(map.putAll(entries(2000)).then(map.put("a", "")));
        await(Flux.range(0, 2000).flatMap(i -> map.remove("k" + i)).then());
        assertThat(writer.storeStats().get(0).bytes()).isEqualTo(small);
    }

    @Test
    void aStoreOfAnyTypeIsDroppedOnAllMembers() {
        writeEveryType();

        for (StoreStats store : operator.storeStats()) {
            assertThat(await(operator.dropStore(store.name()))).isTrue();
        }
        cluster.advance(Duration.ofSeconds(1));

        assertThat(storesOfAllMembers()).isEmpty();
        assertThat(writer.counter("visits").value()).isZero();
        assertThat(await(operator.dropStore("visits"))).isFalse();
    }

    @Test
    void aDropSurvivesRestartsAndAMemberThatMissedIt() {
        int count = TestScale.size(2_000, 20_000);
        await(writer.map("carts", Codecs.utf8()).putAll(entries(count)));
        cluster.advance(Duration.ofSeconds(2));
        assertThat(cluster.node(2).storeStats().get(0).entries()).isEqualTo(count);
        cluster.crash(2);

        await(operator.dropStore("carts"));
        cluster.crash(0);
        cluster.crash(1);
        List.of(2, 0, 1).forEach(cluster::restart);
        cluster.awaitMembership(SOON);
        cluster.advance(Duration.ofSeconds(30));

        assertThat(storesOfAllMembers()).isEmpty();
    }

    @Test
    void aDropRemovesExpiredEntriesToo() {
        await(writer.map("sessions", Codecs.utf8(), Codecs.utf8(), EXPIRING).put("ada", "1"));
        cluster.advance(Duration.ofSeconds(25));
        assertThat(operator.storeStats()).extracting(StoreStats::entries).containsExactly(0L);

        await(operator.dropStore("sessions"));

        assertThat(operator.storeStats()).isEmpty();
    }

    @Test
    void aDropFreesTheStoreLimitAndTheNameForAnotherType() {
        await(Flux.range(0, 16)
                .concatMap(i -> writer.flag("old" + i).enable().onErrorComplete())
                .then());
        cluster.advance(Duration.ofSeconds(1));
        assertThat(failure(operator.flag("new").enable())).hasMessageContaining("maxStores");

        await(operator.dropStore("old0"));
        await(operator.counter("old0").add(3));
        cluster.advance(Duration.ofSeconds(1));

        assertThat(cluster.node(2).counter("old0").value()).isEqualTo(3);
    }

    @Test
    void internalStoresAndPresencesAreNotDropped() {
        await(writer.queue("mails", Codecs.utf8()).enqueue("job"));
        await(writer.presence("online", Codecs.utf8(), Codecs.utf8()).enter("ada", "web"));
        await(writer.flag("beta").enable());

        assertThat(failure(writer.dropStore("grapevine.jobs")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("internal");
        assertThat(failure(writer.dropStore("online")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("presence");
        assertThat(await(writer.dropStore("\u0001beta")))
                .as("the name behind a typed store")
                .isFalse();

        assertThat(writer.queueStats()).hasSize(1);
        assertThat(writer.storeStats()).extracting(StoreStats::name).containsExactly("beta", "online");
    }

    private void writeEveryType() {
        await(Mono.when(
                writer.map("a/b c\n", Codecs.utf8()).put("plain", "1"),
                cluster.node(2)
                        .map("a/b c\n", Codecs.utf8(), Codecs.utf8(), EXPIRING)
                        .put("expiring", "2"),
                writer.flag("beta").enable(),
                writer.register("leader", Codecs.utf8()).set("ada"),
                writer.counters("limits", Codecs.utf8(), SOON).add("ada", 1),
                writer.set("tags", Codecs.utf8()).add("new"),
                writer.counter("visits").add(7)));
        cluster.advance(Duration.ofSeconds(1));
    }

    private static Flux<Map.Entry<String, String>> entries(int count) {
        return Flux.range(0, count).map(i -> Map.entry("k" + i, "v"));
    }

    private List<StoreStats> storesOfAllMembers() {
        return Stream.of(0, 1, 2)
                .flatMap(i -> cluster.node(i).storeStats().stream())
                .toList();
    }

    private Throwable failure(Mono<?> call) {
        return await(call.then(Mono.<Throwable>empty()).onErrorResume(Mono::just));
    }

    private <T> T await(Mono<T> call) {
        return cluster.await(call, SOON);
    }
}
