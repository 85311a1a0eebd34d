package dev.grapevine.spring.cache;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulationRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.cache.Cache;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Hand-written loads of one key that overlap on three instances, in virtual time. */
@NullMarked
@Tag("ci")
class CacheAsideTest {

    private static final Executor EVENT_LOOP = Schedulers.single()::schedule;

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).seed(1).start();
    private final SimulationRandom random = SimulationRandom.derive(1, "loads");
    private int price;
    private int loads;

    @ParameterizedTest
    @CsvSource({
        "5, 10",
        "300, 20",
        "1500, 100",
        "5000, 100",
        "5000, 3000",
        "20000, 500",
        "100000, 5000",
        "100000, 90000",
        "300000, 700000"
    })
    void theLoadsAfterAWriteEndAndLeaveItsValueEverywhere(int loadMillis, int pauseMillis) {
        List<SimulatedSpringCache> caches = caches();
        caches.forEach(cache -> Flux.interval(ofMillis(pauseMillis), cluster.scheduler())
                .take(ofMillis(100L * loadMillis), cluster.scheduler())
                .subscribe(tick -> read(cache.direct(), loadMillis)));
        cluster.advance(ofMillis(20L * loadMillis));

        caches.get(0).direct().put("tea", ++price);
        cluster.advance(ofMillis(40L * loadMillis));
        int settled = loads;
        cluster.advance(ofMillis(40L * loadMillis));

        assertThat(loads).isEqualTo(settled);
        assertThat(caches.subList(1, 3))
                .allSatisfy(cache ->
                        assertThat(cache.direct().get("tea", Integer.class)).isEqualTo(price));
        if (loadMillis < 1_000) { // slower loads that overlap may evict once
            assertThat(caches).map(cache -> cache.shared().count(Event.SENT)).containsExactly(1L, 0L, 0L);
        }
    }

    @Test
    void instancesThatLoadTheSameLargeBatchEvictNothing() {
        List<SimulatedSpringCache> caches = caches();
        for (SimulatedSpringCache cache : caches) {
            IntStream.range(0, 50_000).forEach(cache.direct()::get);
            IntStream.range(0, 50_000).forEach(key -> cache.direct().put(key, price));
        }
        cluster.advance(ofSeconds(1));

        assertThat(caches).map(cache -> cache.shared().count(Event.SENT)).containsOnly(0L);
    }

    private List<SimulatedSpringCache> caches() {
        List<SimulatedSpringCache> caches = IntStream.range(0, 3)
                .mapToObj(member -> SimulatedSpringCache.of(
                        new ConcurrentMapCache("prices"),
                        new SharedCaches(cluster.node(member), cluster.scheduler(member)),
                        cluster.scheduler(member)))
                .toList();
        cluster.awaitMembership(ofSeconds(20));
        return caches;
    }

    /** On the simulator's one thread, the misses would look like those of a single blocking call. */
    private void read(Cache cache, int loadMillis) {
        if (CompletableFuture.supplyAsync(() -> cache.get("tea") == null, EVENT_LOOP)
                .join()) {
            loads++;
            int loaded = price;
            Mono.delay(ofMillis(random.nextInt(loadMillis / 2, loadMillis * 3 / 2)), cluster.scheduler())
                    .subscribe(done -> cache.put("tea", loaded));
        }
    }
}
