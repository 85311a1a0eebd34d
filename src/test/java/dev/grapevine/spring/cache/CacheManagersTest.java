package dev.grapevine.spring.cache;

import static dev.grapevine.spring.cache.CachingApplications.cache;
import static dev.grapevine.spring.cache.CachingApplications.count;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.cache.SharedCache.Event;
import java.time.DayOfWeek;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import javax.cache.annotation.CacheDefaults;
import javax.cache.annotation.CacheKey;
import javax.cache.annotation.CacheRemove;
import javax.cache.annotation.CacheResolverFactory;
import javax.cache.annotation.CacheResult;
import javax.cache.annotation.CacheValue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.AnnotationCacheOperationSource;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.cache.caffeine.CaffeineCacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cache.interceptor.CacheProxyFactoryBean;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportResource;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.transaction.support.TransactionTemplate;

/** Each way to set up and choose a cache manager that the Spring Framework reference describes. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("ci")
@Tag("real-time")
class CacheManagersTest {

    @ParameterizedTest
    @ValueSource(
            classes = {
                TransactionAware.class,
                Composite.class,
                CacheBeans.class,
                Decorating.class,
                ConfiguredManager.class,
                ConfiguredResolver.class,
                NamedManager.class,
                NamedResolver.class,
                PrototypeManager.class,
                LazyManager.class,
                TenantNames.class,
                ProxyFactory.class,
                XmlAdvice.class
            })
    @Tag("full")
    void evictionsPutsAndLoadsInFlightWork(Class<?> setup) {
        try (CachingApplications applications = new CachingApplications(App.class, setup)) {
            assertShared(
                    applications, applications.here.getBean(Prices.class), applications.there.getBean(Prices.class));
        }
    }

    private static void assertShared(CachingApplications applications, Prices here, Prices there) {
        there.find("tea", () -> 1);
        there.find("rice", () -> 1);
        applications.delivered(() -> here.evict("tea"));
        assertThat(there.find("tea", () -> 2)).isEqualTo(2);

        applications.delivered(() -> here.put("tea", 3));
        assertThat(here.find("tea", () -> -1)).isEqualTo(3);
        assertThat(there.find("tea", () -> 3)).isEqualTo(3);

        there.find("salt", () -> {
            applications.delivered(() -> here.evict("salt"));
            return 1;
        });
        assertThat(there.find("salt", () -> 2)).isEqualTo(2);

        assertThat(there.find("rice", () -> -1)).isEqualTo(1);
        assertThat(count(applications.there, Event.RECEIVED)).isEqualTo(3);
        assertThat(count(applications.here, Event.RECEIVED)).isZero();
    }

    @ParameterizedTest
    @ValueSource(classes = {TransactionAware.class, Composite.class, CacheBeans.class, Decorating.class})
    @Tag("full")
    void evictionsByHandReachTheOtherApplicationAndDoNotEcho(Class<?> setup) {
        try (CachingApplications applications = new CachingApplications(App.class, setup)) {
            cache(applications.there).putIfAbsent("rice", 1);
            applications.flush();
            assertThat(cache(applications.there).get("rice")).isNotNull();

            applications.here.getBean(CacheManager.class).resetCaches();
            CachingApplications.await(() -> cache(applications.there).get("rice") == null);
            assertThat(count(applications.here, Event.RECEIVED)).isZero();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {TransactionAware.class, Composite.class, CacheBeans.class, Decorating.class})
    @Tag("full")
    void aDirectPutEvictsElsewhereUnlessItAnswersAMiss(Class<?> setup) {
        try (CachingApplications applications = new CachingApplications(App.class, setup)) {
            Cache here = cache(applications.here);
            cache(applications.there).putIfAbsent("tea", 1);
            cache(applications.there).putIfAbsent("rice", 1);
            new TransactionTemplate(new SpringCachesTest.NoDatabase()).executeWithoutResult(status -> {
                assertThat(here.get("tea")).isNull();
                cache(applications.here).put("tea", 1);
                applications.here.getBean(Prices.class).find("rice", () -> 1);
            });
            applications.flush();
            assertThat(cache(applications.there).get("tea")).isNotNull();
            assertThat(cache(applications.there).get("rice")).isNotNull();

            here.put("tea", 2);

            CachingApplications.await(() -> cache(applications.there).get("tea") == null);
            assertThat(here.get("tea", Integer.class)).isEqualTo(2);
        }
    }

    @Test
    void aResetIsSentEachTimeAndACacheThatWasDroppedIsStillEvicted() {
        try (CachingApplications applications = new CachingApplications(App.class, LazyManager.class)) {
            Cache held = cache(applications.there);
            applications.there.getBean(CacheManager.class).resetCaches();
            for (int i = 0; i < 2; i++) {
                held.putIfAbsent("tea", 1);
                applications.delivered(applications.here.getBean(CacheManager.class)::resetCaches);
                assertThat(((CaffeineCache) held).getNativeCache().asMap()).isEmpty();
            }
        }
    }

    @Test
    void aCacheWithALoaderEvictsKeysThatOnlyItsLoaderStored() {
        try (CachingApplications applications = new CachingApplications(App.class, Loading.class)) {
            CaffeineCache there = (CaffeineCache) cache(applications.there);
            for (int i = 0; i < 2; i++) {
                applications.delivered(() -> cache(applications.here).evict(DayOfWeek.MONDAY));
                assertThat(there.getNativeCache().asMap()).isEmpty();
                assertThat(there.get(DayOfWeek.MONDAY, String.class)).isEqualTo("loaded");
            }
        }
    }

    static class Loading {
        @Bean
        CacheManager cacheManager() {
            CaffeineCacheManager manager = new CaffeineCacheManager();
            manager.setCacheLoader(key -> "loaded");
            return manager;
        }
    }

    @Test
    void aResolverMayCreateACacheForEachCall() {
        try (var context =
                CachingApplications.start(App.class, CachePerCall.class).run()) {
            Prices prices = context.getBean(Prices.class);
            IntStream.range(0, 20_000)
                    .forEach(i -> assertThat(prices.find("tea", () -> i)).isEqualTo(i));
        }
    }

    static class CachePerCall extends Annotations implements CachingConfigurer {
        @Override
        public CacheResolver cacheResolver() {
            return call -> List.of(new ConcurrentMapCache("prices"));
        }
    }

    @Test
    void anAspectThatOutlivesItsContextGetsItsOperationsBack() {
        CacheInterceptor aspect;
        CacheOperationSource declared;
        try (var context =
                CachingApplications.start(App.class, LazyManager.class).run()) {
            aspect = context.getBean(CacheInterceptor.class);
            declared = context.getBean("cacheOperationSource", CacheOperationSource.class);
            assertThat(aspect.getCacheOperationSource()).isNotSameAs(declared);
        }
        assertThat(aspect.getCacheOperationSource()).isSameAs(declared);
    }

    @Test
    void aLoadThatATransactionAwareManagerDefersIsCheckedAtTheCommit() {
        try (CachingApplications applications = new CachingApplications(App.class, TransactionAware.class)) {
            Prices there = applications.there.getBean(Prices.class);
            new TransactionTemplate(new SpringCachesTest.NoDatabase()).executeWithoutResult(status -> {
                there.find("tea", () -> 1);
                there.find("rice", () -> 1);
                Runnable evict = () -> applications.here.getBean(Prices.class).evict("tea");
                applications.delivered(() -> CompletableFuture.runAsync(evict).join()); // outside of this transaction
            });
            assertThat(there.find("tea", () -> 2)).isEqualTo(2);
            assertThat(there.find("rice", () -> 2)).isEqualTo(1);
        }
    }

    @Test
    void aChildContextSharesTheCachesOfItsOwnManager() {
        try (CachingApplications applications = new CachingApplications(App.class);
                var here = childOf(applications.here);
                var there = childOf(applications.there)) {
            assertShared(applications, here.getBean(Prices.class), there.getBean(Prices.class));
        }
    }

    @Test
    void soDoesAChildContextWithoutAutoConfiguration() {
        try (CachingApplications applications = new CachingApplications(App.class);
                var here = plainChildOf(applications.here);
                var there = plainChildOf(applications.there)) {
            assertShared(applications, here.getBean(Prices.class), there.getBean(Prices.class));
        }
    }

    private static ConfigurableApplicationContext plainChildOf(ConfigurableApplicationContext parent) {
        AnnotationConfigApplicationContext child = new AnnotationConfigApplicationContext();
        child.setParent(parent);
        child.register(NamedManager.class);
        child.refresh();
        return child;
    }

    private static ConfigurableApplicationContext childOf(ConfigurableApplicationContext parent) {
        return CachingApplications.start(App.class, LazyManager.class)
                .parent(parent)
                .run();
    }

    @Test
    void namedCachesKeepTheirClassAndACacheBeanEvictsEverywhere() {
        try (CachingApplications applications = new CachingApplications(App.class, CacheBeans.class)) {
            CaffeineCache there = (CaffeineCache) cache(applications.there);
            there.putIfAbsent("tea", 1);
            assertThat(there.getName()).isEqualTo("prices");
            assertThat(there.getNativeCache().asMap()).containsOnlyKeys("tea");

            applications.delivered(
                    () -> applications.here.getBean(CaffeineCache.class).evict("tea"));
            assertThat(there.getNativeCache().asMap()).isEmpty();
        }
    }

    @Test
    void aManagerThatCannotBeProxiedIsReported(CapturedOutput output) {
        CachingApplications.start(SpringCachesTest.OwnManager.class).run().close();
        assertThat(output.getOut()).contains("Cache manager 'finalManager' is not proxied (its class is final)");
    }

    @Test
    void jcacheAnnotationsLoadAndRemove() {
        try (CachingApplications applications =
                new CachingApplications(App.class, Annotations.class, JCachePrices.class)) {
            JCachePrices there = applications.there.getBean(JCachePrices.class);
            assertThat(there.find("tea", 1)).isEqualTo(1);
            assertThat(there.find("tea", 2)).isEqualTo(1);
            applications.delivered(
                    () -> applications.here.getBean(JCachePrices.class).remove("tea"));
            assertThat(there.find("tea", 2)).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {JCachePut.class, JCacheFactory.class})
    void jcacheAnnotationsThatCannotWorkFailTheStart(Class<?> bean) {
        assertThatThrownBy(() -> CachingApplications.start(App.class, Annotations.class, bean)
                        .run())
                .rootCause()
                .hasMessageContainingAll("'prices'", bean.getSimpleName() + ".change", "JSR-107");
    }

    @CacheDefaults(cacheName = "prices")
    static class JCachePrices {
        @CacheResult
        public int find(@CacheKey String item, int price) {
            return price;
        }

        @CacheRemove
        public void remove(String item) {}
    }

    @CacheDefaults(cacheName = "prices")
    static class JCachePut {
        @javax.cache.annotation.CachePut
        public void change(String item, @CacheValue int price) {}
    }

    static class JCacheFactory {
        interface Factory extends CacheResolverFactory {}

        @CacheRemove(cacheName = "prices", cacheResolverFactory = Factory.class)
        public void change(String item) {}
    }

    static class Prices {
        @Cacheable(cacheNames = "prices", key = "#item")
        public int find(String item, IntSupplier source) {
            return source.getAsInt();
        }

        @CachePut(cacheNames = "prices", key = "#item")
        public int put(String item, int price) {
            return price;
        }

        @CacheEvict("prices")
        public void evict(String item) {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class App {}

    @EnableCaching
    @Import(Prices.class)
    static class Annotations {}

    static class TransactionAware extends Annotations {
        @Bean
        CaffeineCacheManager caffeine() {
            return new CaffeineCacheManager("prices");
        }

        @Bean
        @Primary
        CacheManager cacheManager(CaffeineCacheManager caffeine) {
            return new TransactionAwareCacheManagerProxy(caffeine);
        }
    }

    static class Composite extends Annotations {
        @Bean
        CaffeineCacheManager caffeine() {
            return new CaffeineCacheManager("prices");
        }

        @Bean
        @Primary
        CacheManager cacheManager(CaffeineCacheManager caffeine) {
            CompositeCacheManager composite =
                    new CompositeCacheManager(new ConcurrentMapCacheManager("other"), caffeine);
            composite.setFallbackToNoOpCache(true);
            return composite;
        }
    }

    static class CacheBeans extends Annotations {
        @Bean
        CaffeineCache pricesCache() {
            return new CaffeineCache("prices", Caffeine.newBuilder().build());
        }

        @Bean
        CacheManager cacheManager(List<Cache> caches) {
            SimpleCacheManager manager = new SimpleCacheManager();
            manager.setCaches(caches);
            return manager;
        }
    }

    /** Wraps the caches of another bean in a new decorator at each call, as libraries for metrics and tracing do. */
    static class Decorating extends Annotations {
        @Bean
        CaffeineCacheManager caffeine() {
            return new CaffeineCacheManager("prices");
        }

        @Bean
        @Primary
        CacheManager cacheManager(CaffeineCacheManager caffeine) {
            return new DecoratingManager(caffeine);
        }
    }

    static class DecoratingManager extends CompositeCacheManager {
        DecoratingManager(CacheManager target) {
            super(target);
        }

        @Override
        public Cache getCache(String name) {
            return new TransactionAwareCacheDecorator(super.getCache(name)) {};
        }
    }

    static class ConfiguredManager extends Annotations implements CachingConfigurer {
        @Override
        public CacheManager cacheManager() {
            return new CaffeineCacheManager();
        }
    }

    static class ConfiguredResolver extends Annotations implements CachingConfigurer {
        private final Cache cache = new ConcurrentMapCache("prices");

        @Override
        public CacheResolver cacheResolver() {
            return call -> List.of(cache);
        }
    }

    @EnableCaching
    static class NamedManager {
        static class ByManager extends Prices {
            @Override
            @Cacheable(cacheNames = "prices", key = "#item", cacheManager = "second")
            public int find(String item, IntSupplier source) {
                return source.getAsInt();
            }

            @Override
            @CachePut(cacheNames = "prices", key = "#item", cacheManager = "second")
            public int put(String item, int price) {
                return price;
            }

            @Override
            @CacheEvict(cacheNames = "prices", cacheManager = "second")
            public void evict(String item) {}
        }

        @Bean
        Prices prices() {
            return new ByManager();
        }

        @Bean
        @Primary
        CacheManager first() {
            return new ConcurrentMapCacheManager();
        }

        @Bean(defaultCandidate = false)
        CacheManager second() {
            return new CaffeineCacheManager();
        }
    }

    @EnableCaching
    static class NamedResolver {
        static class ByResolver extends Prices {
            @Override
            @Cacheable(cacheNames = "prices", key = "#item", cacheResolver = "own")
            public int find(String item, IntSupplier source) {
                return source.getAsInt();
            }

            @Override
            @CachePut(cacheNames = "prices", key = "#item", cacheResolver = "own")
            public int put(String item, int price) {
                return price;
            }

            @Override
            @CacheEvict(cacheNames = "prices", cacheResolver = "own")
            public void evict(String item) {}
        }

        @Bean
        Prices prices() {
            return new ByResolver();
        }

        @Bean
        CacheResolver own() {
            return new SimpleCacheResolver(new CaffeineCacheManager());
        }
    }

    static class PrototypeManager extends Annotations {
        @Bean
        @Scope("prototype")
        CacheManager cacheManager() {
            return new CaffeineCacheManager();
        }
    }

    static class LazyManager extends Annotations {
        @Bean
        @Lazy
        CacheManager cacheManager() {
            return new CaffeineCacheManager();
        }
    }

    static class TenantNames extends Annotations {
        @Bean
        CacheManager cacheManager() {
            return new TenantManager();
        }
    }

    static class TenantManager extends ConcurrentMapCacheManager {
        @Override
        public Cache getCache(String name) {
            return super.getCache("tenant:" + name);
        }
    }

    static class ProxyFactory {
        @Bean
        CacheManager cacheManager() {
            return new CaffeineCacheManager();
        }

        @Bean
        CacheProxyFactoryBean prices() {
            CacheProxyFactoryBean factory = new CacheProxyFactoryBean();
            factory.setTarget(new Prices());
            factory.setCacheOperationSources(new AnnotationCacheOperationSource());
            return factory;
        }
    }

    @ImportResource("classpath:dev/grapevine/spring/cache/advice.xml")
    static class XmlAdvice {}
}
