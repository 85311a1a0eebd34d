package dev.grapevine.cache;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** A writer that waits for its evictions, in virtual time. */
@NullMarked
class AwaitPeersTest {

    private static final Duration WAIT = ofMillis(250);
    private static final Duration ROUND_TRIP = ofMillis(40);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).seed(7).start();
    private final Map<Integer, Set<String>> entries = new HashMap<>();
    private final Map<Integer, SharedCache<String>> caches = new HashMap<>();

    AwaitPeersTest() {
        cluster.onStart((index, node) -> register(index));
        cluster.awaitMembership(ofSeconds(15));
        cluster.advance(ofSeconds(5));
    }

    private void register(int member) {
        Set<String> cache = new HashSet<>();
        entries.put(member, cache);
        caches.put(
                member,
                new SharedCaches(cluster.node(member), cluster.scheduler())
                        .registerTracked("prices", Codecs.utf8(), cache::remove, cache::clear));
    }

    /** Caches the keys everywhere, evicts them, and returns how long the writer waited. */
    private Duration change(int writer, List<String> keys) {
        entries.values().forEach(cache -> cache.addAll(keys));
        Duration start = cluster.time();
        keys.forEach(caches.get(writer)::evict);
        cluster.await(caches.get(writer).awaitPeers(WAIT), ofSeconds(5));
        return cluster.time().minus(start);
    }

    private Duration change(int writer) {
        return change(writer, List.of("tea"));
    }

    private void assertConfirmedByAll(int writer) {
        assertThat(change(writer)).isLessThan(ROUND_TRIP);
        assertThat(entries.values()).allSatisfy(cache -> assertThat(cache).isEmpty());
    }

    @Test
    void aBulkWaitsOnce() {
        List<String> keys = IntStream.range(0, 1_000).mapToObj(String::valueOf).toList();

        assertThat(change(0, keys)).isLessThan(ROUND_TRIP);
        assertThat(entries.values()).allSatisfy(cache -> assertThat(cache).isEmpty());
    }

    @Test
    void aFrozenInstanceDelaysOneCallAndIsAwaitedAgainWhenItAnswers() {
        cluster.stall(2, ofSeconds(3));

        assertThat(change(0)).isBetween(WAIT, WAIT.plusMillis(60));
        for (int call = 0; call < 25; call++) {
            assertThat(change(0)).isLessThan(ROUND_TRIP);
            assertThat(entries.get(1)).isEmpty();
            cluster.advance(ofMillis(100));
        }
        cluster.advance(ofSeconds(1));

        cluster.stall(2, ofMillis(100));
        assertThat(change(0)).isBetween(ofMillis(100), WAIT);
        assertThat(entries.get(2)).isEmpty();
    }

    @Test
    void anInstanceWithoutTheCacheIsNotAwaited() {
        caches.get(2).close();
        cluster.advance(ofSeconds(1));
        cluster.stall(2, ofSeconds(1));

        assertThat(change(0)).isLessThan(ROUND_TRIP);
    }

    @Test
    void aCacheThatIsRegisteredAgainConfirmsItsFirstEviction() {
        change(0);
        caches.get(2).close();
        register(2);
        cluster.advance(ofSeconds(1));

        assertConfirmedByAll(0);
    }

    @Test
    void aJoinerTakesPartAsSoonAsItIsReady() {
        change(0);
        cluster.grow(4);
        cluster.await(cluster.node(3).ready(), ofSeconds(15));

        assertConfirmedByAll(0);
        assertConfirmedByAll(3);
    }

    @Test
    void aCrashedInstanceDelaysAtMostOneCall() {
        cluster.crash(2);

        assertThat(change(0)).isLessThan(WAIT.plusMillis(60));
        for (int call = 0; call < 100; call++) {
            assertThat(change(0)).isLessThan(ROUND_TRIP);
            cluster.advance(ofMillis(200));
        }
    }
}
