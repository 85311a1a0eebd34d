package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.CachingApplications.SOON;
import static dev.grapevine.spring.cache.CachingApplications.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.stats.CacheStats;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Blocking loads keep the contract of {@code Cache.get(key, loader)} although they run outside the cache's lock. */
@NullMarked
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
@Tag("real-time")
class SyncLoadsTest {

    static final List<String> CACHES = List.of("map", "caffeine", "loading", "subclass");

    private final ConfigurableApplicationContext context =
            CachingApplications.start(App.class).run("--grapevine.caches=async," + String.join(",", CACHES));

    @AfterAll
    void stop() {
        context.close();
    }

    @ParameterizedTest
    @FieldSource("CACHES")
    void callersBeforeAClearShareOneLoadAndThoseAfterItShareTheNext(String name) {
        Cache cache = cache(name);
        CompletableFuture<String> source = new CompletableFuture<>();
        List<Future<Object>> before = List.of(waiting(cache, source::get), waiting(cache, () -> "repeated"));

        assertThat(CompletableFuture.runAsync(cache::clear)).succeedsWithin(SOON);
        List<Future<Object>> after = List.of(waiting(cache, Object::new), waiting(cache, Object::new));
        source.complete("old");

        before.forEach(result -> assertThat(result).succeedsWithin(SOON).isEqualTo("old"));
        after.forEach(result -> assertThat(result)
                .succeedsWithin(SOON)
                .isExactlyInstanceOf(Object.class)
                .isSameAs(cache.get("tea", () -> "missing")));
    }

    @ParameterizedTest
    @FieldSource("CACHES")
    void aWaitingCallerLoadsAfterTheFirstHasFailed(String name) {
        Cache cache = cache(name);
        CompletableFuture<String> source = new CompletableFuture<>();
        Future<Object> first = waiting(cache, source::get);
        Future<Object> second = waiting(cache, () -> "second");

        source.completeExceptionally(new IOException("down"));

        assertThat(first)
                .failsWithin(SOON)
                .withThrowableThat()
                .withCauseInstanceOf(Cache.ValueRetrievalException.class);
        assertThat(second).succeedsWithin(SOON).isEqualTo("second");
    }

    @ParameterizedTest
    @FieldSource("CACHES")
    void aNullResultIsCached(String name) {
        Cache cache = cache(name);

        assertThat(cache.<String>get("tea", () -> null)).isNull();
        assertThat(cache.<String>get("tea", () -> "repeated")).isNull();
    }

    @Test
    void caffeineInAsyncModeSharesAFailureAndDoesNotWaitForAnEvictedLoad() {
        Cache cache = cache("async");
        CompletableFuture<String> source = new CompletableFuture<>();
        List<Future<Object>> callers = List.of(waiting(cache, source::get), waiting(cache, () -> "repeated"));

        cache.evict("tea");
        assertThat(CompletableFuture.supplyAsync(() -> cache.get("tea", () -> "new")))
                .succeedsWithin(SOON)
                .isEqualTo("new");
        source.completeExceptionally(new IOException("down"));

        callers.forEach(result ->
                assertThat(result).failsWithin(SOON).withThrowableThat().withRootCauseInstanceOf(IOException.class));
    }

    @Test
    void aValueThatIsPutDuringALoadStaysWhileTheCallerGetsItsOwn() {
        Cache cache = cache("caffeine");
        CompletableFuture<String> source = new CompletableFuture<>();
        Future<Object> caller = waiting(cache, source::get);

        cache.put("tea", "put");
        source.complete("loaded");

        assertThat(caller).succeedsWithin(SOON).isEqualTo("loaded");
        assertThat(cache.get("tea", String.class)).isEqualTo("put");
    }

    @Test
    void caffeineCountsEachCallOnce() {
        CaffeineCache cache = (CaffeineCache) cache("caffeine");
        CacheStats before = cache.getNativeCache().stats();

        cache.get("tea", () -> 1);
        cache.get("tea", () -> 2);
        assertThatThrownBy(() -> cache.get("rice", () -> Integer.parseInt("none")))
                .hasCauseInstanceOf(NumberFormatException.class);

        assertThat(cache.getNativeCache().stats().minus(before))
                .extracting(
                        CacheStats::hitCount,
                        CacheStats::missCount,
                        CacheStats::loadSuccessCount,
                        CacheStats::loadFailureCount)
                .containsExactly(1L, 2L, 1L, 1L);
    }

    private Cache cache(String name) {
        Cache cache = Objects.requireNonNull(context.getBean(CacheManager.class).getCache(name));
        cache.clear();
        return cache;
    }

    /** Starts a caller, and returns when it waits for its source or for another caller. */
    private static Future<Object> waiting(Cache cache, Callable<Object> loader) {
        FutureTask<Object> call = new FutureTask<>(() -> cache.get("tea", loader));
        Thread caller = new Thread(call);
        caller.setDaemon(true);
        caller.start();
        await(() -> caller.getState() == Thread.State.WAITING);
        return call;
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    static class App {
        @Bean
        CacheManager cacheManager() {
            SimpleCacheManager manager = new SimpleCacheManager();
            manager.setCaches(List.of(
                    new ConcurrentMapCache("map"),
                    new CaffeineCache(
                            "caffeine", Caffeine.newBuilder().recordStats().build()),
                    new CaffeineCache("async", Caffeine.newBuilder().buildAsync(), true),
                    new CaffeineCache("loading", Caffeine.newBuilder().build(key -> "native")),
                    new CaffeineCache("subclass", Caffeine.newBuilder().build(key -> "native")) {}));
            return manager;
        }
    }
}
