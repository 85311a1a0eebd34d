package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.CachingApplications.SOON;
import static dev.grapevine.spring.cache.CachingApplications.await;
import static dev.grapevine.spring.cache.CachingApplications.cache;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCache.Load;
import dev.grapevine.cache.SharedCaches;
import java.time.LocalDate;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheConfig;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Loads that an eviction overtakes, for each kind of method. The test decides when a load ends. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
@Tag("real-time")
class LoadsInFlightTest {

    private final CachingApplications applications = new CachingApplications(App.class);
    private final Prices here = applications.here.getBean(Prices.class);
    private final Prices there = applications.there.getBean(Prices.class);
    private final long warmedUp = IntStream.range(0, 100)
            .filter(item -> cache(applications.there).get(item) != null)
            .count();

    @BeforeEach
    void clear() {
        applications.delivered(here::evictAll);
    }

    @AfterAll
    void stop() {
        applications.close();
    }

    @SuppressWarnings("unchecked")
    private SharedCache<Object> shared() {
        return (SharedCache<Object>)
                applications.there.getBean(SharedCaches.class).all().iterator().next();
    }

    enum Method {
        BLOCKING((prices, source) -> blocking(() -> prices.blocking("tea", source))),
        BLOCKING_SYNC((prices, source) -> blocking(() -> prices.blockingSync("tea", source))),
        MONO((prices, source) -> prices.mono("tea", source)),
        MONO_SYNC((prices, source) -> prices.monoSync("tea", source)),
        FLUX((prices, source) -> prices.flux("tea", source).last()),
        FLUX_SYNC((prices, source) -> prices.fluxSync("tea", source).last()),
        FUTURE((prices, source) -> Mono.fromFuture(prices.future("tea", source))),
        BY_HAND((prices, source) -> prices.byHand("salt", source));

        @SuppressWarnings("ImmutableEnumChecker")
        final BiFunction<Prices, Mono<Integer>, Mono<Integer>> find;

        Method(BiFunction<Prices, Mono<Integer>, Mono<Integer>> find) {
            this.find = find;
        }

        private static Mono<Integer> blocking(Callable<Integer> call) {
            return Mono.fromCallable(call).subscribeOn(Schedulers.boundedElastic());
        }
    }

    static Stream<Arguments> methodsAndEvictions() {
        return Stream.of(Method.values())
                .flatMap(method -> Stream.of(Arguments.of(method, false), Arguments.of(method, true)));
    }

    @ParameterizedTest
    @MethodSource("methodsAndEvictions")
    void anOvertakenLoadIsDiscardedAndTheNextOneIsKept(Method method, boolean allEntries) {
        CompletableFuture<Integer> old = new CompletableFuture<>();
        AtomicInteger loads = new AtomicInteger();
        CompletableFuture<Integer> slow = method.find
                .apply(there, Mono.fromFuture(old).doOnSubscribe(started -> loads.incrementAndGet()))
                .toFuture();
        await(() -> loads.get() == 1);

        String item = method == Method.BY_HAND ? "salt" : "tea";
        Load<Object> witness = shared().beginLoad();
        applications.delivered(() -> {
            if (allEntries) {
                here.evictAll();
            } else {
                here.evict(item);
            }
            await(() -> !witness.isCurrent(item)); // it has arrived, but may be waiting for the load
            old.complete(100);
        });
        assertThat(slow).succeedsWithin(SOON).isEqualTo(100);

        Mono<Integer> current = Mono.just(200).doOnNext(price -> loads.incrementAndGet());
        assertThat(method.find.apply(there, current).block(SOON)).isEqualTo(200);
        assertThat(method.find.apply(there, current).block(SOON)).isEqualTo(200);
        assertThat(loads).hasValue(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"MONO", "MONO_SYNC", "FLUX"})
    void anOvertakenLoadDoesNotDisplaceALaterOne(Method method) {
        CompletableFuture<Integer> old = new CompletableFuture<>();
        CompletableFuture<Integer> slow =
                method.find.apply(there, Mono.fromFuture(old)).toFuture();
        applications.delivered(() -> here.evict("tea"));
        method.find.apply(there, Mono.just(200)).block(SOON);

        old.complete(100);
        assertThat(slow).succeedsWithin(SOON);

        assertThat(method.find.apply(there, Mono.just(-1)).block(SOON)).isEqualTo(200);
    }

    /** "tfB" has the hash code of "tea". */
    @ParameterizedTest
    @CsvSource({"rice, false", "tfB, false", "tfB, true"})
    void aSlowSyncLoadDelaysNoEvictionAndIsNotSharedWithALaterReader(String other, boolean allEntries) {
        CompletableFuture<Integer> old = new CompletableFuture<>();
        CompletableFuture<Void> loading = new CompletableFuture<>();
        there.blockingSync(other, Mono.just(1));
        CompletableFuture<Integer> slow = Method.BLOCKING_SYNC
                .find
                .apply(there, Mono.fromFuture(old).doOnSubscribe(started -> loading.complete(null)))
                .toFuture();
        try {
            assertThat(loading).succeedsWithin(SOON);

            applications.delivered(() -> here.evict("tea"));
            applications.delivered(allEntries ? here::evictAll : () -> here.evict(other));
            assertThat(there.blockingSync(other, Mono.just(2))).isEqualTo(2);
            FutureTask<Integer> later = new FutureTask<>(() -> there.blockingSync("tea", Mono.just(200)));
            Thread reader = new Thread(later);
            reader.start();
            await(() -> reader.getState() != Thread.State.RUNNABLE);
            old.complete(100);

            assertThat(later).succeedsWithin(SOON).isEqualTo(200);
            assertThat(slow).succeedsWithin(SOON).isEqualTo(100);
        } finally {
            old.complete(100);
        }
    }

    @Test
    void aPutStaysWithItsWriterUnlessAnotherWasConcurrent() {
        applications.delivered(() -> here.put("tea", Mono.just(200)).block(SOON));
        assertThat(cache(applications.here).get("tea", Integer.class)).isEqualTo(200);

        CompletableFuture<Integer> written = new CompletableFuture<>();
        CompletableFuture<Integer> slow =
                there.put("tea", Mono.fromFuture(written)).toFuture();
        applications.delivered(() -> here.put("tea", Mono.just(400)).block(SOON));
        written.complete(300);

        assertThat(slow).succeedsWithin(SOON);
        assertThat(cache(applications.there).get("tea")).isNull();
        await(() -> cache(applications.here).get("tea") == null);
    }

    @Test
    void anEvictionBeforeTheInvocationAlsoRemovesWhatWasLoadedDuringIt() {
        applications.delivered(() ->
                here.evictBefore("tea", item -> there.mono(item, Mono.just(100)).block(SOON)));
        assertThat(cache(applications.there).get("tea")).isNull();
    }

    @Test
    void aMethodThatEvictsAndThenPutsKeepsItsValueAndEvictsElsewhereAtItsEnd() {
        // Applications of its own, since this sends one or two messages and the other tests count them.
        try (CachingApplications own = new CachingApplications(App.class)) {
            Prices other = own.there.getBean(Prices.class);
            own.here.getBean(Prices.class).refresh("tea", () -> other.mono("rice", Mono.just(100))
                    .block(SOON));
            await(() -> cache(own.there).get("rice") == null);
            assertThat(cache(own.here).get("tea", Integer.class)).isEqualTo(200);
        }
    }

    @Test
    void aJoinerKeepsWhatItsRunnerLoaded() {
        assertThat(warmedUp).isEqualTo(100);
    }

    record ItemId(long value) {}

    record Query(List<ItemId> items, LocalDate day) {}

    record Unused(int value) {}

    record Preloaded(int value) {}

    @Test
    void everydayKeysEvictOneEntry() {
        List<IntFunction<Object>> kinds = List.of(
                ItemId::new,
                LocalDate::ofEpochDay,
                i -> new SimpleKey("tea", LocalDate.ofEpochDay(i)),
                i -> List.of("tea", i),
                i -> new Query(List.of(new ItemId(i)), LocalDate.EPOCH));
        Cache other = cache(applications.there);
        kinds.forEach(key -> IntStream.range(0, 2).forEach(i -> other.putIfAbsent(key.apply(i), i)));
        ((CaffeineCache) other).getNativeCache().put(new Preloaded(0), 0);

        applications.delivered(() -> here.evict(new Preloaded(0)));
        applications.delivered(() -> here.evict(new Unused(0)));
        kinds.forEach(key -> applications.delivered(() -> here.evict(key.apply(0))));

        assertThat(((CaffeineCache) other).getNativeCache().asMap().keySet())
                .containsExactlyInAnyOrderElementsOf(
                        kinds.stream().map(key -> key.apply(1)).toList());
    }

    @CacheConfig(cacheNames = "prices")
    static class Prices {
        private final CacheManager manager;

        Prices(CacheManager manager) {
            this.manager = manager;
        }

        @Cacheable(key = "#item")
        public Integer blocking(String item, Mono<Integer> source) {
            return source.block();
        }

        @Cacheable(key = "#item", sync = true, cacheManager = "blockingManager")
        public Integer blockingSync(String item, Mono<Integer> source) {
            return source.block();
        }

        @Cacheable(key = "#item")
        public Mono<Integer> mono(Object item, Mono<Integer> source) {
            return source;
        }

        @Cacheable(key = "#item", sync = true)
        public Mono<Integer> monoSync(String item, Mono<Integer> source) {
            return source;
        }

        @Cacheable(key = "#item")
        public Flux<Integer> flux(String item, Mono<Integer> source) {
            return source.flux();
        }

        @Cacheable(key = "#item", sync = true)
        public Flux<Integer> fluxSync(String item, Mono<Integer> source) {
            return source.flux();
        }

        @Cacheable(key = "#item")
        public CompletableFuture<Integer> future(String item, Mono<Integer> source) {
            return source.toFuture();
        }

        public Mono<Integer> byHand(String item, Mono<Integer> source) {
            Cache cache = manager.getCache("prices");
            return Mono.justOrEmpty(cache.get(item, Integer.class))
                    .switchIfEmpty(source.doOnNext(price -> cache.put(item, price)));
        }

        @CachePut(key = "#item")
        public Mono<Integer> put(String item, Mono<Integer> write) {
            return write;
        }

        @CacheEvict(allEntries = true, beforeInvocation = true)
        @CachePut(key = "#item")
        public Integer refresh(String item, Runnable meanwhile) {
            meanwhile.run();
            return 200;
        }

        @CacheEvict
        public void evict(Object item) {}

        @CacheEvict(key = "#item", beforeInvocation = true)
        public void evictBefore(String item, Consumer<String> meanwhile) {
            meanwhile.accept(item);
        }

        @CacheEvict(allEntries = true)
        public void evictAll() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    @Import(Prices.class)
    static class App {
        @Bean
        @Primary
        CacheManager cacheManager() {
            CaffeineCacheManager manager = new CaffeineCacheManager();
            manager.setAsyncCacheMode(true);
            return manager;
        }

        @Bean
        CacheManager blockingManager() {
            CaffeineCacheManager manager = new CaffeineCacheManager();
            manager.setCaffeine(Caffeine.newBuilder().maximumSize(1000));
            return manager;
        }

        @Bean
        ApplicationRunner warmUp(Prices prices) {
            return arguments -> Flux.range(0, 100)
                    .concatMap(item -> prices.mono(item, Mono.just(item)))
                    .blockLast();
        }
    }
}
