package dev.grapevine.spring.cache;

import static org.assertj.core.api.Assertions.assertThat;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCache;
import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;

/** Two applications that cache the same prices, over loopback. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("real-time")
class SpringCachesTest {

    private static final Duration SOON = Duration.ofSeconds(20);

    private ConfigurableApplicationContext here;
    private ConfigurableApplicationContext there;

    @AfterEach
    void close() {
        there.close();
        here.close();
    }

    private void start(Object... properties) {
        start(App.class, properties);
    }

    private void start(Class<?> application, Object... properties) {
        here = run(application, "", properties);
        there = run(application, here.getBean(Grapevine.class).self().address().toString(), properties);
        await(() -> here.getBean(Grapevine.class).members().size() == 2);
        // Those who meet clear their caches.
        await(() -> count(here, Event.CLEARED) == 1 && count(there, Event.CLEARED) == 1);
    }

    private static ConfigurableApplicationContext run(Class<?> application, String seeds, Object... properties) {
        Map<String, Object> all = new HashMap<>(Map.of(
                "spring.application.name", "prices",
                "grapevine.bind", "127.0.0.1:0",
                "grapevine.seeds", seeds,
                "grapevine.caches", "prices"));
        for (int i = 0; i < properties.length; i += 2) {
            all.put(properties[i].toString(), properties[i + 1]);
        }
        return new SpringApplicationBuilder(application)
                .web(WebApplicationType.NONE)
                .properties(all)
                .run();
    }

    private static void await(BooleanSupplier condition) {
        Flux.interval(Duration.ofMillis(5))
                .takeUntil(tick -> condition.getAsBoolean())
                .blockLast(SOON);
    }

    private static SharedCache<?> shared(ConfigurableApplicationContext context) {
        return context.getBean(SharedCaches.class).all().iterator().next();
    }

    private static long count(ConfigurableApplicationContext context, Event event) {
        return shared(context).count(event);
    }

    /** The cache of an application as its users see it. */
    private static Cache cache(ConfigurableApplicationContext context) {
        return Objects.requireNonNull(context.getBean(CacheManager.class).getCache("prices"));
    }

    /** Changes something here and waits until the other application has heard of it. */
    private void andHeard(Consumer<Prices> change) {
        long heard = count(there, Event.RECEIVED);
        change.accept(here.getBean(Prices.class));
        await(() -> count(there, Event.RECEIVED) > heard);
    }

    /** It counts when the node has taken it over, which may be after the other has heard it. */
    private void assertSentOnce() {
        await(() -> count(here, Event.SENT) > 0);
        assertThat(count(here, Event.SENT)).isEqualTo(1);
    }

    /** The ways to evict that Spring has. */
    enum Way {
        KEY(prices -> prices.evict("apple")),
        KEY_BEFORE(prices -> prices.evictBefore("apple")),
        ALL(Prices::evictAll),
        ALL_BEFORE(Prices::evictAllBefore),
        PUT(prices -> prices.put("apple"));

        final Consumer<Prices> change;

        Way(Consumer<Prices> change) {
            this.change = change;
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void everyWayToEvictReachesTheOtherApplication(Way way) {
        start();
        cache(there).putIfAbsent("apple", "old");
        andHeard(way.change);
        await(() -> cache(there).get("apple") == null);
        assertSentOnce();
        assertThat(count(there, Event.SENT)).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "caffeine"})
    @Tag("full")
    void whatWasLoadedIsNotEvictedElsewhere(String type) {
        start("spring.cache.type", type);
        assertThat(here.getBean(Prices.class).find("apple")).isEqualTo("apple 1");
        assertThat(here.getBean(Prices.class).find("apple")).isEqualTo("apple 1");
        andHeard(prices -> prices.evict("pear"));
        assertSentOnce();
        assertThat(count(there, Event.RECEIVED)).isEqualTo(1);
        assertThat(count(there, Event.CLEARED)).isEqualTo(1);
    }

    @Test
    @Tag("ci")
    void severalArgumentsAndNumbersAreKeysToo() {
        start();
        Prices other = there.getBean(Prices.class);
        long before = other.find(5L, true);
        andHeard(prices -> prices.evict(5L, true));
        await(() -> other.find(5L, true) > before);
        assertThat(count(here, Event.FAILED)).isZero();
        assertThat(count(there, Event.CLEARED)).isEqualTo(1);
    }

    @Test
    @Tag("ci")
    void aKeyThatIsNotSentClearsTheCacheOfTheOther() {
        start();
        cache(there).putIfAbsent("apple", "old");
        andHeard(prices -> prices.evictOther(new Object()));
        await(() -> cache(there).get("apple") == null);
        assertThat(count(here, Event.FAILED)).isEqualTo(1);
        assertThat(count(there, Event.CLEARED)).isEqualTo(2);
    }

    @Test
    @Tag("ci")
    void whatIsEvictedInATransactionIsToldWhenItIsCommitted() {
        start();
        TransactionTemplate transaction = new TransactionTemplate(here.getBean(NoDatabase.class));
        andHeard(prices -> transaction.executeWithoutResult(status -> {
            prices.evict("apple");
            prices.put("pear");
            assertThat(count(here, Event.SENT)).isZero();
            // Somebody reads the row as it was.
            cache(here).putIfAbsent("apple", "old");
            CacheDecorators.unwrap(cache(here)).put("pear", "old");
        }));
        assertThat(cache(here).get("apple")).isNull();
        assertThat(cache(here).get("pear", String.class)).isEqualTo("new");
        await(() -> count(there, Event.RECEIVED) == 2);
    }

    @Test
    @Tag("ci")
    void aRollbackEvictsOnAllInstances() {
        start();
        cache(there).putIfAbsent("apple", "old");
        TransactionTemplate transaction = new TransactionTemplate(here.getBean(NoDatabase.class));
        transaction.executeWithoutResult(status -> {
            here.getBean(Prices.class).put("apple");
            status.setRollbackOnly();
        });
        assertThat(cache(here).get("apple")).isNull();
        await(() -> cache(there).get("apple") == null);
    }

    @Test
    @Tag("ci")
    void aContextThatWasStoppedAndStartedFollowsTheOthersAgain() {
        start();
        there.stop();
        cache(there).putIfAbsent("apple", "old");
        here.getBean(Prices.class).evict("apple");
        there.start();
        await(() -> cache(there).get("apple") == null);
        andHeard(prices -> prices.evict("pear"));
    }

    @Test
    @Tag("ci")
    void aNameWithoutACacheIsSaidOnceCountedAndHarmsNoOther(CapturedOutput output) {
        start("grapevine.caches", " prices, pirces,", "spring.cache.cache-names", "prices");
        assertThat(output.getOut().split("Cache 'pirces' is listed in", -1)).hasSize(1 + 2); // one an application
        assertThat(meter(here, "pirces", "missing")).isEqualTo(1);
        assertThat(meter(here, "prices", "missing")).isZero();
        here.getBean(Prices.class).evict("apple");
        await(() -> meter(there, "prices", "received") == 1);
        await(() -> meter(here, "prices", "sent") == 1);
    }

    private static double meter(ConfigurableApplicationContext context, String cache, String event) {
        return context.getBean(MeterRegistry.class)
                .get("grapevine.caches")
                .tags("cache", cache, "event", event)
                .functionCounter()
                .count();
    }

    @Test
    @Tag("ci")
    void theMetersOfSpringBootStayAndTheManagerIsStillOfItsClass() {
        start(
                ByClass.class,
                "spring.cache.cache-names",
                "prices",
                "spring.cache.caffeine.spec",
                "recordStats",
                "spring.aop.proxy-target-class",
                "false");
        here.getBean(Prices.class).find("apple");
        here.getBean(Prices.class).find("apple");
        assertThat(here.getBean(MeterRegistry.class)
                        .get("cache.gets")
                        .tags("name", "prices", "cache.manager", "cacheManager", "result", "hit")
                        .functionCounter()
                        .count())
                .isEqualTo(1);
        andHeard(prices -> prices.evict("apple"));
    }

    @Test
    @Tag("ci")
    void aFinalManagerIsLeftAsItIsAndItsCachesForgetEverywhereToo() {
        start(OwnManager.class);
        andHeard(prices -> prices.evict("apple"));
        andHeard(prices -> prices.put("apple"));
    }

    @Test
    @Tag("ci")
    void aCacheOfCaffeineTakesTwoCalls() {
        start();
        var local = Caffeine.newBuilder().<String, String>build();
        there.getBean(SharedCaches.class)
                .registerTracked("names", Codecs.utf8(), local::invalidate, local::invalidateAll);
        local.put("apple", "old");
        here.getBean(SharedCaches.class)
                .registerTracked("names", Codecs.utf8(), key -> {}, () -> {})
                .evict("apple");
        await(() -> local.getIfPresent("apple") == null);
    }

    /** A service as people write it. */
    static class Prices {
        private long loads;

        @Cacheable("prices")
        public String find(String item) {
            return item + " " + ++loads;
        }

        @Cacheable("prices")
        public long find(long id, boolean withTax) {
            return ++loads;
        }

        @CachePut("prices")
        public String put(String item) {
            return "new";
        }

        @CacheEvict("prices")
        public void evict(String item) {}

        @CacheEvict("prices")
        public void evict(long id, boolean withTax) {}

        @CacheEvict("prices")
        public void evictOther(Object key) {}

        @CacheEvict(cacheNames = "prices", beforeInvocation = true)
        public void evictBefore(String item) {}

        @CacheEvict(cacheNames = "prices", allEntries = true)
        public void evictAll() {}

        @CacheEvict(cacheNames = "prices", allEntries = true, beforeInvocation = true)
        public void evictAllBefore() {}
    }

    /** Transactions of nothing. */
    static class NoDatabase extends AbstractPlatformTransactionManager {
        @Override
        protected Object doGetTransaction() {
            return this;
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {}

        @Override
        protected void doCommit(DefaultTransactionStatus status) {}

        @Override
        protected void doRollback(DefaultTransactionStatus status) {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableCaching
    static class App {
        @Bean
        SimpleMeterRegistry registry() {
            return new SimpleMeterRegistry();
        }

        @Bean
        Prices prices() {
            return new Prices();
        }

        @Bean
        NoDatabase transactions() {
            return new NoDatabase();
        }
    }

    static class ByClass extends App {
        @Bean
        String wantsTheClass(CaffeineCacheManager manager) {
            return manager.toString();
        }
    }

    static class OwnManager extends App {
        @Bean
        FinalManager finalManager() {
            return new FinalManager();
        }
    }

    /** As classes of Kotlin are. */
    static final class FinalManager extends ConcurrentMapCacheManager {}
}
