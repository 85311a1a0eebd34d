package dev.grapevine.spring.hibernate;

import dev.grapevine.cache.SharedCaches;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.cache.GrapevineCacheAutoConfiguration;
import dev.grapevine.spring.support.DaemonPools;
import dev.grapevine.spring.support.DeferredStop;
import dev.grapevine.spring.support.GrapevineEvictionProperties;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.OnFeatureEnabled;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import jakarta.persistence.EntityManagerFactory;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.hibernate.Version;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DependsOn;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.PropertySource;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Auto-configures Hibernate's second-level cache. */
@AutoConfiguration(after = GrapevineCacheAutoConfiguration.class)
@Conditional({OnEnabled.class, GrapevineHibernateAutoConfiguration.OnHibernate.class})
@EnableConfigurationProperties({GrapevineHibernateProperties.class, GrapevineEvictionProperties.class})
@Import({DaemonPools.class, ManagedNode.class, DeferredStop.class})
class GrapevineHibernateAutoConfiguration {

    @Bean
    @DependsOn(DeferredStop.BEAN) // even if a servlet filter has the session factory created early
    HibernateCache grapevineHibernateCache(
            ManagedNode node,
            SharedCaches caches,
            GrapevineHibernateProperties properties,
            GrapevineEvictionProperties eviction,
            @Qualifier(GrapevineAutoConfiguration.SCHEDULER) ObjectProvider<Scheduler> scheduler,
            DaemonPools pools,
            ConfigurableApplicationContext context) {
        checkVersion(Version.getVersionString());
        Scheduler clock = scheduler.getIfAvailable(() -> pools.scheduler("grapevine-hibernate-", 1));
        boolean isSimulated = context.containsBean("grapevineSimulatedNode");
        Duration wait = isSimulated ? Duration.ZERO : eviction.evictionWait();
        ChangeTracker tracker = new ChangeTracker(node.grapevine(), caches, wait, properties.replicaLag(), clock);
        if (isIsolatedTest(context)) {
            tracker.writers.ruleOutPredecessors();
        }
        CacheLease lease = new CacheLease(node, caches, tracker, properties.checkMembers(), isSimulated);
        return new HibernateCache(tracker, lease, properties);
    }

    /** A Spring test whose seeds are overridden starts a new cluster. A clear could make it miss an expected hit. */
    private static boolean isIsolatedTest(ConfigurableApplicationContext context) {
        PropertySource<?> test = context.getEnvironment().getPropertySources().get("grapevineTest");
        return test != null && test.containsProperty("grapevine.seeds");
    }

    @Bean
    ApplicationRunner grapevineHibernateRegionCheck(HibernateCache cache, ConfigurableListableBeanFactory beans) {
        return arguments -> {
            for (String name : beans.getBeanNamesForType(EntityManagerFactory.class, false, false)) {
                if (beans.containsSingleton(name)) { // a lazy one must not be started
                    HibernateCache.warnIfUnconfigured(
                            name,
                            beans.getBean(name, EntityManagerFactory.class).getProperties());
                }
            }
            cache.warnOfUnknownRegions();
        };
    }

    /** Another major version may report changes through other methods, and entries would then stay stale. */
    static void checkVersion(String version) {
        if (version.matches("(?!7\\.)\\d+\\..*")) {
            throw new IllegalStateException("'grapevine.hibernate.enabled' needs Hibernate 7, but found " + version
                    + ". Use the version that Spring Boot 4 manages, or turn the property off");
        }
    }

    @Bean
    HibernatePropertiesCustomizer grapevineHibernateCustomizer(ObjectProvider<HibernateCache> cache) {
        return settings -> {
            Object isOn = settings.computeIfAbsent("hibernate.cache.use_second_level_cache", absent -> "true");
            settings.putIfAbsent("hibernate.cache.use_query_cache", isOn);
            settings.put("hibernate.cache.region.factory_class", new GrapevineRegionFactory(cache.getObject()));
        };
    }

    @Bean
    GrapevineLifecycle grapevineHibernateLifecycle(HibernateCache cache) {
        // Not awaited: before the join, there is nobody to tell.
        Mono<Void> start = Mono.fromRunnable(() -> cache.lease.serve().subscribe());
        return GrapevineLifecycle.companion("hibernate", start, Mono.empty());
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    static class Meters {

        @Bean
        MeterBinder grapevineHibernateMeters(HibernateCache cache) {
            return registry -> {
                bind(registry, "hit", cache.hits);
                bind(registry, "miss", cache.misses);
                bind(registry, "bypass", cache.bypasses);
            };
        }

        private static void bind(MeterRegistry registry, String outcome, LongAdder count) {
            FunctionCounter.builder("grapevine.hibernate.reads", count, LongAdder::sum)
                    .tag("outcome", outcome)
                    .description("Lookups in Hibernate's second-level cache")
                    .register(registry);
        }
    }

    static final class OnHibernate extends OnFeatureEnabled {
        OnHibernate() {
            super(
                    "grapevine.hibernate.enabled",
                    "org.springframework.boot:spring-boot-starter-data-jpa and com.github.ben-manes.caffeine:caffeine",
                    "org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer",
                    "com.github.benmanes.caffeine.cache.Caffeine");
        }
    }
}
