package dev.grapevine.runtime.store;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.KeyedCounters;
import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.MapEvent;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.store.KeyedCountersView.Part;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

@NullMarked
class PartialWatchTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final MapOptions<String> EXPIRING =
            MapOptions.<String>defaults().withTimeToLive(MINUTE);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(1).start();

    private ReplicatedMap<String, String> map(int node) {
        return cluster.node(node).map("m", Codecs.utf8());
    }

    private ReplicatedMap<String, String> expiring(int node) {
        return cluster.node(node).map("m", Codecs.utf8(), Codecs.utf8(), EXPIRING);
    }

    private void write(Mono<?> write) {
        cluster.await(cluster.node(0).ready().then(cluster.node(1).ready()).then(write), MINUTE);
        cluster.advance(SECOND);
    }

    private static String text(MapChange<String, String> change) {
        return change.key() + "=" + change.value();
    }

    private static Flux<String> texts(Flux<MapEvent<String, String>> events) {
        return events.map(
                event -> event instanceof MapEvent.Changed<String, String> changed ? text(changed.change()) : "synced");
    }

    @Test
    void aPrefixEmitsTheEntriesOfStartingWithAndThenTheirChanges() {
        write(map(1).putAll(Map.of("an", "0", "ann/", "1", "ann/a", "2", "ann0", "3")));

        assertThat(map(0).startingWith("ann/")).containsOnlyKeys("ann/", "ann/a");
        StepVerifier.create(map(0).changesStartingWith("ann/").map(PartialWatchTest::text))
                .then(() -> cluster.advance(SECOND))
                .expectNext("ann/=1", "ann/a=2")
                .then(() -> write(map(1).put("anna", "4").then(map(1).remove("ann/a"))))
                .expectNext("ann/a=null")
                .then(() -> cluster.stop(0))
                .then(() -> cluster.advance(MINUTE))
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void anAbsentKeyEmitsOnlyTheMarkerUntilItIsWritten() {
        StepVerifier.create(texts(map(0).watchKey("a")))
                .then(() -> write(map(1).put("ab", "1")))
                .expectNext("synced")
                .then(() -> write(map(1).put("a", "2")))
                .expectNext("a=2")
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    void aJoiningNodeEmitsTheTransferredEntriesBeforeTheMarker() {
        write(map(1).putAll(Map.of("a/1", "x", "b/1", "y")));
        cluster.crash(0);
        cluster.restart(0);

        StepVerifier.create(Flux.merge(
                        map(0).changes("b/1").map(PartialWatchTest::text), texts(map(0).watchStartingWith("a/"))))
                .then(() -> cluster.advance(MINUTE))
                .expectNext("b/1=y", "a/1=x", "synced")
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    void expiryReachesTheWatchersOfAKeyAndOfItsPrefix() {
        write(expiring(1).putAll(Map.of("a/1", "x", "b/1", "y")));

        StepVerifier.create(Flux.merge(expiring(0).changes("a/1"), expiring(0).changesStartingWith("a/"))
                        .map(PartialWatchTest::text))
                .then(() -> cluster.advance(MINUTE.plus(SECOND)))
                .expectNext("a/1=x", "a/1=x", "a/1=null", "a/1=null")
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    void aPrefixFollowsTheWritesOfAMemberThatHasAddedATimeToLive() {
        StepVerifier.create(map(0).changesStartingWith("a/").map(PartialWatchTest::text))
                .then(() -> write(expiring(1).putAll(Map.of("a/1", "x", "b/1", "y"))))
                .expectNext("a/1=x")
                .then(() -> write(expiring(1).remove("a/1")))
                .expectNext("a/1=null")
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    void aKeyedCounterEmitsAdditionsResetsAndTheEndOfItsWindow() {
        KeyedCounters<String> local = cluster.node(0).counters("c", Codecs.utf8(), MINUTE);
        KeyedCounters<String> remote = cluster.node(1).counters("c", Codecs.utf8(), MINUTE);

        StepVerifier.create(local.changes("a"))
                .then(() -> write(remote.add("ab", 9)))
                .then(() -> write(remote.add("a", 1)))
                .then(() -> write(local.add("a", 2)))
                .then(() -> write(remote.reset("a")))
                .then(() -> write(remote.add("a", 5)))
                .then(() -> cluster.advance(MINUTE))
                .expectNext(0L, 1L, 3L, 0L, 5L, 0L)
                .thenCancel()
                .verify(PATIENCE);
    }

    @Test
    void anAdditionWakesOnlyTheWatchersOfItsCounter() {
        TypeReplica replica = new TypeReplica(1);
        Codec<Bytes> keys = Codecs.bytes();
        MapView<Bytes, Part> parts =
                replica.open(StoreType.KEYED_COUNTERS, keys, KeyedCountersView.CODEC, KeyedCountersView.OPTIONS);
        KeyedCounters<String> counters = new KeyedCountersView<>(parts, Codecs.utf8(), 1_000, () -> replica.self);
        AtomicInteger woken = new AtomicInteger();
        replica.toWake = watcher -> woken.incrementAndGet();
        Flux.just("a", "ab", "b").flatMap(counters::changes).subscribe();

        StepVerifier.create(counters.add("a", 1)).expectNext(1L).verifyComplete();
        assertThat(woken).hasValue(1);
    }
}
