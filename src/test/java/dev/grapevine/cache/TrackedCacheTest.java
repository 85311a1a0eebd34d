package dev.grapevine.cache;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.cache.SharedCache.Load;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Caches that report their loads, in virtual time. */
class TrackedCacheTest {

    private static final Duration DELIVERY = Duration.ofMillis(20);
    private static final Duration LONG = Duration.ofMinutes(1);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).seed(7).start();
    private final Map<Integer, Instance> instances = new HashMap<>();

    private final class Instance {
        final Map<String, Integer> cache = new HashMap<>();
        final SharedCaches caches;
        final SharedCache<String> shared;

        Instance(Grapevine node) {
            caches = new SharedCaches(node, cluster.scheduler());
            shared = caches.registerTracked("prices", Codecs.utf8(), cache::remove, cache::clear);
        }

        void store(Load<String> load, String key, int value) {
            load.store(key, () -> cache.put(key, value));
        }

        void load(String... keys) {
            for (String key : keys) {
                store(shared.beginLoad(), key, 1);
            }
        }
    }

    TrackedCacheTest() {
        cluster.onStart((index, node) -> instances.put(index, new Instance(node)));
        cluster.awaitMembership(Duration.ofSeconds(15));
        cluster.advance(Duration.ofSeconds(5));
    }

    private Instance at(int index) {
        return instances.get(index);
    }

    @Test
    void aValueThatIsReloadedAfterAnEvictionStays() {
        at(1).load("tea");
        at(0).shared.evict("tea");
        cluster.advance(DELIVERY);
        assertThat(at(1).cache).isEmpty();

        instances.values().forEach(instance -> instance.load("tea"));
        cluster.advance(LONG);
        assertThat(instances.values()).allSatisfy(each -> assertThat(each.cache).containsOnlyKeys("tea"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void aSlowLoadIsDiscardedAfterAnEvictionOfItsKeyOnly(int evicting) {
        Load<String> load = at(1).shared.beginLoad();
        at(evicting).shared.evict("tea");
        cluster.advance(LONG);
        at(1).store(load, "tea", 1);
        at(1).store(load, "rice", 1);
        assertThat(at(1).cache).containsOnlyKeys("rice");
    }

    @Test
    void aClearAndTheDeathOfAMemberDiscardAllLoads() {
        Load<String> beforeClear = at(1).shared.beginLoad();
        at(0).shared.clear();
        cluster.advance(DELIVERY);
        Load<String> beforeDeath = at(1).shared.beginLoad();
        assertThat(beforeClear.isCurrent("tea")).isFalse();
        assertThat(beforeDeath.isCurrent("tea")).isTrue();

        cluster.crash(2);
        cluster.advance(LONG);
        assertThat(beforeDeath.isCurrent("tea")).isFalse();
    }

    @Test
    void anEvictionThatOvertakesThePutStillRemovesTheValue() {
        at(0).shared.beginLoad().store("tea", () -> {
            at(0).shared.evict("tea");
            at(0).cache.put("tea", 1);
        });
        assertThat(at(0).cache).isEmpty();
    }

    @Test
    void anEvictionThatHasLeftTheLogStillDiscardsTheLoad() {
        Load<String> load = at(0).shared.beginLoad();
        IntStream.rangeClosed(0, EvictionKeys.MAX_KEYS)
                .forEach(key -> at(0).shared.evict("key " + key));
        assertThat(load.isCurrent("key 0")).isFalse();
        assertThat(at(0).shared.beginLoad().isCurrent("key 0")).isTrue();
    }

    @Test
    void aNewValueStaysWithItsWriterAndDiscardsEarlierLoads() {
        at(1).load("tea");
        Load<String> earlier = at(0).shared.beginLoad();
        at(0).shared.beginLoad().replace("tea", () -> at(0).cache.put("tea", 2));
        at(0).store(earlier, "tea", 1);
        cluster.advance(LONG);
        assertThat(at(0).cache).isEqualTo(Map.of("tea", 2));
        assertThat(at(1).cache).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1000})
    void concurrentWritersBothEvict(int millisApart) {
        Load<String> first = at(0).shared.beginLoad();
        Load<String> second = at(1).shared.beginLoad();
        first.replace("tea", () -> at(0).cache.put("tea", 2));
        cluster.advance(Duration.ofMillis(millisApart));
        second.replace("tea", () -> at(1).cache.put("tea", 3));
        cluster.advance(DELIVERY);
        assertThat(instances.values()).allSatisfy(each -> assertThat(each.cache).isEmpty());
    }

    @Test
    void aJoinerKeepsItsWarmUpWhileTheOthersEvictAllTheTime() {
        at(0).shared.evict("long ago");
        cluster.stop(2);
        cluster.advance(LONG);
        at(1).shared.clear();
        at(0).shared.evict("just before");
        cluster.advance(Duration.ofSeconds(1));
        cluster.scheduler().schedulePeriodically(() -> at(0).shared.evict("busy"), 0, 1, TimeUnit.MILLISECONDS);

        cluster.restart(2);
        cluster.await(at(2).caches.ready(), LONG);
        at(2).load("tea", "long ago", "just before", "busy");
        cluster.advance(Duration.ofSeconds(5));

        assertThat(at(2).cache).containsOnlyKeys("tea", "long ago", "just before");
        assertThat(at(2).shared.count(Event.CLEARED)).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void theFirstEvictionOfAMemberThatLeavesDuringAPartitionIsNotMissed(int secondsUntilHeal) {
        at(2).load("tea");
        cluster.partition(Set.of(2), Set.of(0, 1));
        cluster.advance(Duration.ofSeconds(10));
        at(0).shared.evict("tea");
        cluster.advance(DELIVERY);
        cluster.stop(0);
        cluster.advance(Duration.ofSeconds(secondsUntilHeal));
        cluster.heal();
        cluster.advance(LONG);
        assertThat(at(2).cache).isEmpty();
    }

    @Test
    void aNewcomerAppliesThePartOfTheHistoryThatFollowsItsLastClear() {
        long hour = Duration.ofHours(1).toNanos();
        Map<Bytes, Long> ages = new LinkedHashMap<>();
        ages.put(Bytes.utf8("tea"), hour);
        ages.put(Bytes.utf8("rice"), 1L);
        at(1).load("tea", "rice", "salt");

        greet(new Eviction.History(ages, hour));
        assertThat(at(1).cache).containsOnlyKeys("tea", "salt");

        greet(new Eviction.History(Map.of(), 1L));
        assertThat(at(1).cache).isEmpty();
    }

    private void greet(Eviction.History history) {
        Eviction greeting = new Eviction(
                new EvictionKeys<>(), Set.of(cluster.node(1).self().origin()), history, new Eviction.Range(0, 0));
        cluster.await(
                cluster.node(0).topic("grapevine.cache.prices", Eviction.CODEC).publish(greeting), LONG);
        cluster.advance(DELIVERY);
    }

    @Test
    void theHistoryListsRecentKeysAndSummarizesTheRest() {
        EvictionLog log = new EvictionLog();
        log.record(EvictionKeys.all(), 10);
        log.record(EvictionKeys.of(Bytes.utf8("tea")), 20);
        log.record(EvictionKeys.of(Bytes.utf8("rice")), 30);
        log.record(EvictionKeys.of(Bytes.utf8("tea")), 95);
        assertThat(log.history(100, 10)).isEqualTo(new Eviction.History(Map.of(Bytes.utf8("tea"), 5L), 70));
    }
}
