package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.CachingApplications.SOON;
import static dev.grapevine.spring.cache.CachingApplications.cache;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cache.SharedCaches;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Which calls of {@code Cache.put} evict their key on the other instances. */
@NullMarked
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("ci")
@Tag("real-time")
class DirectPutsTest {

    private final CachingApplications applications = new CachingApplications(App.class);
    private final List<String> marksAtTheStart = List.of(mark(applications.here), mark(applications.there));
    private final Cache here = cache(applications.here);
    private final Cache there = cache(applications.there);
    private final Prices prices = applications.here.getBean(Prices.class);
    private final TransactionTemplate transaction = new TransactionTemplate(new SpringCachesTest.NoDatabase());
    private int keys;
    private String key = "";

    @BeforeEach
    void cacheAnotherKeyThere() {
        key = "item " + keys++;
        there.get(key, () -> "old");
    }

    @AfterAll
    void stop() {
        applications.close();
    }

    /** Changes with each eviction that the application sends. */
    private static String mark(ConfigurableApplicationContext context) {
        return context.getBean(SharedCaches.class).evictionMark();
    }

    private void assertStaysLocal(Runnable call) {
        String before = mark(applications.here);
        call.run();
        assertThat(mark(applications.here)).isEqualTo(before);
    }

    private void assertWritesThrough(String value) {
        applications.delivered(() -> here.put(key, value));
        assertThat(there.get(key)).isNull();
        assertThat(here.get(key, String.class)).isEqualTo(value);
    }

    @ParameterizedTest
    @ValueSource(strings = {"new", "old"})
    void aPutEvictsElsewhereWhateverItsValue(String value) {
        here.get(key, () -> "old");
        assertWritesThrough(value);
    }

    @Test
    void aPutOfAKeyThatIsAbsentHereEvictsElsewhere() {
        assertWritesThrough("new");
    }

    @ParameterizedTest
    @ValueSource(strings = {"put", "double check", "putIfAbsent", "transaction", "loader", "annotation"})
    void theLoadAfterAMissStaysLocalAndTheNextPutDoesNot(String load) {
        assertStaysLocal(() -> {
            assertThat(here.get(key)).isNull();
            switch (load) {
                case "double check" -> here.put(key, Objects.requireNonNullElse(here.get(key, String.class), "old"));
                case "putIfAbsent" -> here.putIfAbsent(key, "old");
                case "transaction" -> transaction.executeWithoutResult(status -> here.put(key, "old"));
                case "loader" -> here.get(key, () -> "old");
                case "annotation" -> prices.find(key);
                default -> here.put(key, "old");
            }
        });
        assertThat(here.get(key, String.class)).isEqualTo("old");

        assertWritesThrough("new");
    }

    @Test
    void putIfAbsentStaysLocal() {
        assertStaysLocal(() -> {
            assertThat(here.putIfAbsent(key, "old")).isNull();
            assertThat(here.putIfAbsent(key, "other")).isNotNull();
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"Mono", "future", "by hand"})
    void aLoadThatEndsOnAnotherThreadStaysLocal(String kind) {
        assertStaysLocal(() -> {
            switch (kind) {
                case "Mono" -> prices.mono(key).block(SOON);
                case "future" -> prices.future(key).join();
                default -> {
                    assertThat(here.retrieve(key)).isNull();
                    CompletableFuture.runAsync(() -> here.put(key, "old")).join();
                }
            }
            CachingApplications.await(() -> CacheDecorators.unwrap(here).get(key) != null);
        });
    }

    @Test
    void aWriteDuringALoadByHandLeavesTheOldValueNowhere() {
        assertThat(here.get(key)).isNull();
        applications.delivered(() -> {
            CompletableFuture.runAsync(() -> here.put(key, "new")).join();
            here.put(key, "old");
        });

        assertThat(here.get(key)).isNull();
        assertThat(there.get(key)).isNull();
    }

    @Test
    void aWriteDuringAnAnnotatedLoadKeepsItsValue() {
        CompletableFuture<String> source = new CompletableFuture<>();
        CompletableFuture<String> load = prices.slow(key, source);
        applications.delivered(() -> here.put(key, "new"));
        source.complete("old");

        assertThat(load).succeedsWithin(SOON);
        assertThat(here.get(key, String.class)).isEqualTo("new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPutInATransactionEvictsAtTheCommit(boolean isTransactionAware) {
        Cache cache = isTransactionAware ? new TransactionAwareCacheDecorator(here) : here;
        applications.delivered(
                () -> transaction.executeWithoutResult(status -> assertStaysLocal(() -> cache.put(key, "new"))));

        assertThat(there.get(key)).isNull();
        assertThat(here.get(key, String.class)).isEqualTo("new");
    }

    @Test
    void aRollbackLeavesTheValueNowhere() {
        applications.delivered(() -> transaction.executeWithoutResult(status -> {
            here.put(key, "new");
            status.setRollbackOnly();
        }));

        assertThat(here.get(key)).isNull();
    }

    @Test
    @SuppressWarnings("unchecked")
    void aRefreshOfTheNativeCacheStaysLocalAndIsStillEvicted() {
        var caffeine = (com.github.benmanes.caffeine.cache.Cache<Object, Object>) here.getNativeCache();
        assertStaysLocal(() -> caffeine.putAll(Map.of(key, "refreshed")));
        assertThat(prices.find(key)).isEqualTo("refreshed");

        there.evict(key);
        CachingApplications.await(() -> caffeine.getIfPresent(key) == null);
    }

    @Test
    void warmUpsStayLocal() {
        assertThat(marksAtTheStart).containsOnly("");
        assertThat(there.get("runner")).isNotNull();
        assertThat(there.get("ready event")).isNotNull();
    }

    @Test
    void anApplicationThatRefusesTrafficAgainStillEvicts() {
        AvailabilityChangeEvent.publish(applications.here, ReadinessState.REFUSING_TRAFFIC);
        assertWritesThrough("new");
    }

    @Test
    void aContextWithoutSpringApplicationIsReadyOnceItIsRefreshed() {
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            TestPropertyValues.of(
                            "spring.application.name=prices", "grapevine.bind=127.0.0.1:0", "grapevine.caches=prices")
                    .applyTo(context);
            context.register(App.class);
            context.refresh();
            assertThat(mark(context)).isEmpty();

            cache(context).put(key, "new");

            assertThat(mark(context)).isNotEmpty();
        }
    }

    @Test
    void lazyInitializationDoesNotProlongTheWarmUp() {
        try (ConfigurableApplicationContext context =
                CachingApplications.start(App.class).lazyInitialization(true).run()) {
            assertThat(mark(context)).isEmpty();

            cache(context).put(key, "new");

            assertThat(mark(context)).isNotEmpty();
        }
    }

    static class Prices {
        @Cacheable("prices")
        public String find(String item) {
            return "old";
        }

        @Cacheable("prices")
        public Mono<String> mono(String item) {
            return Mono.just("old").publishOn(Schedulers.parallel());
        }

        @Cacheable("prices")
        public CompletableFuture<String> future(String item) {
            return CompletableFuture.supplyAsync(() -> "old");
        }

        @Cacheable(cacheNames = "prices", key = "#item")
        public CompletableFuture<String> slow(String item, CompletableFuture<String> source) {
            return source;
        }
    }

    record WarmUp(CacheManager caches) implements InitializingBean {

        void load(String key) {
            Objects.requireNonNull(caches.getCache("prices")).put(key, "warm");
        }

        @Override
        public void afterPropertiesSet() {
            load("initialization");
        }

        @EventListener(ApplicationReadyEvent.class)
        void ready() {
            load("ready event");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    @Import({Prices.class, WarmUp.class})
    static class App {
        @Bean
        CacheManager cacheManager() {
            CaffeineCacheManager manager = new CaffeineCacheManager();
            manager.setAsyncCacheMode(true);
            return manager;
        }

        @Bean
        ApplicationRunner runner(WarmUp warmUp) {
            return arguments -> warmUp.load("runner");
        }
    }
}
