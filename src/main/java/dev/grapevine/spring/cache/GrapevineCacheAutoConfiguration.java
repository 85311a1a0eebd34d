package dev.grapevine.spring.cache;

import dev.grapevine.Grapevine;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.support.DaemonPools;
import dev.grapevine.spring.support.DeferredStop;
import dev.grapevine.spring.support.GrapevineEvictionProperties;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.PendingSends;
import dev.grapevine.spring.support.TransactionTracker;
import java.time.Duration;
import java.util.function.Supplier;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.OnPropertyListCondition;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.cache.metrics.CacheMeterBinderProvider;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.util.function.SingletonSupplier;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Auto-configures cluster-wide cache eviction.
 *
 * <p>It applies to the Spring caches listed in {@code grapevine.caches}, and to caches that the application registers
 * with the {@link SharedCaches} bean.
 *
 * @hidden
 */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@Conditional(OnEnabled.class)
@ConditionalOnBean(Grapevine.class)
@Import({TransactionTracker.class, DaemonPools.class, ManagedNode.class})
public class GrapevineCacheAutoConfiguration {

    /** An eviction that waits for a hanging load occupies one thread. */
    private static final int THREADS = 4;

    /** Creates the registry. The application's scheduler bean, if present, replaces the threads and the clock. */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    @ConditionalOnMissingBean
    SharedCaches grapevineSharedCaches(
            Grapevine grapevine,
            DaemonPools pools,
            @Qualifier(GrapevineAutoConfiguration.SCHEDULER) ObjectProvider<Scheduler> application) {
        return new SharedCaches(grapevine, application.getIfAvailable(() -> threads(pools)));
    }

    private static Scheduler threads(DaemonPools pools) {
        return pools.scheduler("grapevine-caches-", THREADS);
    }

    /** Subscribes to remote evictions before the application starts work. */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    GrapevineLifecycle grapevineCachesLifecycle(SharedCaches caches) {
        return GrapevineLifecycle.companion("caches", Mono.fromRunnable(caches::resume), Mono.empty());
    }

    /** Flushes local evictions before the node stops. */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    PendingSends grapevinePendingEvictions(SharedCaches caches) {
        return new PendingSends(caches.flush(), () -> 0);
    }

    /** Runs right after the node is ready, so that the join cannot clear caches that other runners have warmed up. */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    @Order(Ordered.HIGHEST_PRECEDENCE + 1)
    ApplicationRunner grapevineCachesReadiness(ManagedNode node, SharedCaches caches) {
        return arguments -> node.step(grapevine -> grapevine.initialSync().isReady() ? caches.ready() : Mono.empty())
                .block();
    }

    /**
     * Applies if caches are listed. In a child context, it connects that context's annotations and managers to the
     * parent's node.
     */
    @Configuration(proxyBeanMethods = false)
    @Conditional(Named.class)
    @EnableConfigurationProperties({GrapevineCacheProperties.class, GrapevineEvictionProperties.class})
    @Import({EvictionFilterConfiguration.class, DeferredStop.class})
    static class NamedCachesConfiguration {

        @Bean
        @ConditionalOnMissingBean
        NamedCaches grapevineNamedCaches(
                GrapevineCacheProperties properties,
                GrapevineEvictionProperties eviction,
                ListableBeanFactory beans,
                ObjectProvider<SharedCaches> caches,
                TransactionTracker transactions,
                DaemonPools pools,
                @Qualifier(GrapevineAutoConfiguration.SCHEDULER) ObjectProvider<Scheduler> application) {
            if (eviction.evictionWait().isNegative()) {
                throw new IllegalArgumentException("grapevine.eviction-wait must not be negative, but was "
                        + eviction.evictionWait().toMillis() + "ms");
            }
            Scheduler timer = application.getIfAvailable(() -> threads(pools));
            // A simulated node makes no progress while a caller waits for it.
            Duration wait = beans.containsBean("grapevineSimulatedNode") ? Duration.ZERO : eviction.evictionWait();
            return new NamedCaches(caches::getObject, transactions, timer, new EvictionWaiter(wait))
                    .including(properties.caches());
        }

        @Bean
        @ConditionalOnMissingBean
        WarmUpListener grapevineCacheWarmUpListener(ApplicationContext context, NamedCaches caches) {
            return new WarmUpListener(context, caches);
        }

        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static GetCacheAdvisor grapevineGetCacheAdvisor(
                ObjectProvider<NamedCaches> caches, ObjectProvider<GrapevineCacheProperties> properties) {
            return new GetCacheAdvisor(lazily(caches, properties));
        }

        @Bean
        static CachePostProcessor grapevineCachePostProcessor(
                ListableBeanFactory beans,
                ObjectProvider<NamedCaches> caches,
                ObjectProvider<GrapevineCacheProperties> properties) {
            return new CachePostProcessor(beans, lazily(caches, properties));
        }

        /** Advisors and post-processors are created before ordinary beans may be. */
        private static Supplier<NamedCaches> lazily(
                ObjectProvider<NamedCaches> caches, ObjectProvider<GrapevineCacheProperties> properties) {
            return SingletonSupplier.of(
                    () -> caches.getObject().including(properties.getObject().caches()));
        }

        @Bean(name = OperationResolver.BEAN, autowireCandidate = false)
        static CacheResolver grapevineCacheResolver(CachePostProcessor grapevineCachePostProcessor) {
            return grapevineCachePostProcessor.resolver();
        }

        /**
         * So that a cache manager can be injected by its class, whatever {@code spring.aop.proxy-target-class} says.
         */
        @Bean
        static BeanFactoryPostProcessor grapevineCacheManagerClasses() {
            return factory -> {
                for (String name : factory.getBeanNamesForType(CacheManager.class, true, false)) {
                    if (factory.containsBeanDefinition(name)) {
                        factory.getBeanDefinition(name)
                                .setAttribute(AutoProxyUtils.PRESERVE_TARGET_CLASS_ATTRIBUTE, true);
                    }
                }
            };
        }
    }

    /** Applies if Micrometer is present. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    @ConditionalOnProperty(name = "management.metrics.enable.grapevine", matchIfMissing = true)
    static class MetersConfiguration {

        @Bean
        CacheMeters grapevineCacheMeters(SharedCaches caches, ObjectProvider<NamedCaches> named) {
            return new CacheMeters(caches, named);
        }
    }

    /** Applies if Spring Boot's cache metrics are present. */
    @Configuration(proxyBeanMethods = false)
    @Conditional(Named.class)
    @ConditionalOnClass(
            name = {
                "io.micrometer.core.instrument.MeterRegistry",
                "org.springframework.boot.cache.metrics.CacheMeterBinderProvider"
            })
    static class SpringMetersConfiguration {

        @Bean
        DecoratedCacheMeters grapevineEverywhereCacheMeters(ObjectProvider<CacheMeterBinderProvider<?>> providers) {
            return new DecoratedCacheMeters(providers);
        }
    }

    /** Matches if {@code grapevine.caches} is set, either as one property or as indexed properties. */
    static final class Named extends OnPropertyListCondition {
        Named() {
            super("grapevine.caches", () -> ConditionMessage.forCondition("Grapevine shared caches"));
        }
    }
}
