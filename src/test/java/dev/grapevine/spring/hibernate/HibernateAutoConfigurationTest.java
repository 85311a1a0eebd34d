package dev.grapevine.spring.hibernate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.grapevine.Await;
import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.cache.GrapevineCacheAutoConfiguration;
import dev.grapevine.spring.hibernate.Catalog.Rate;
import dev.grapevine.test.LoopbackCluster;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.Configuration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.DefaultApplicationArguments;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

@NullMarked
@Tag("real-time")
class HibernateAutoConfigurationTest {

    private final ApplicationContextRunner plain = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    GrapevineAutoConfiguration.class,
                    GrapevineCacheAutoConfiguration.class,
                    GrapevineHibernateAutoConfiguration.class))
            .withPropertyValues("grapevine.cluster=" + LoopbackCluster.newName(), "grapevine.bind=127.0.0.1:0");
    private final ApplicationContextRunner enabled = plain.withPropertyValues("grapevine.hibernate.enabled=true");

    @Test
    void hibernateOnTheClassPathAloneIsNotConfigured() {
        plain.run(context -> assertThat(context).doesNotHaveBean(HibernatePropertiesCustomizer.class));
    }

    /** In the first tier, so that it also runs on the newest Hibernate. */
    @ParameterizedTest
    @ValueSource(strings = {"", "local:"})
    void anOnlyInstanceCachesAndCountsItsReads(String seeds) {
        enabled.withPropertyValues("grapevine.seeds=" + seeds).run(context -> {
            context.getBean(Grapevine.class).ready().block(Await.PATIENCE);
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            context.getBean("grapevineHibernateMeters", MeterBinder.class).bindTo(registry);
            Map<String, Object> settings = new HashMap<>(
                    Map.of("hibernate.connection.url", "jdbc:h2:mem:only", "hibernate.hbm2ddl.auto", "create"));
            context.getBean(HibernatePropertiesCustomizer.class).customize(settings);
            Configuration configuration = new Configuration().addAnnotatedClass(Rate.class);
            configuration.getProperties().putAll(settings);

            try (SessionFactory factory = configuration.buildSessionFactory()) {
                assertThat(LogLines.of(
                                HibernateCache.class.getName(),
                                () -> HibernateCache.warnIfUnconfigured("own", factory.getProperties())))
                        .isEmpty();
                factory.inTransaction(session -> session.persist(new Rate()));
                factory.inTransaction(session -> session.find(Rate.class, Rate.ID).price = 7);
                assertThat(factory.<Integer>fromTransaction(session -> session.find(Rate.class, Rate.ID).price))
                        .isEqualTo(7);
                assertThat(factory.<Integer>fromTransaction(session -> session.find(Rate.class, Rate.ID).price))
                        .isEqualTo(7);
            }

            assertThat(registry.get("grapevine.hibernate.reads")
                            .tag("outcome", "bypass")
                            .functionCounter()
                            .count())
                    .isZero();
            assertThat(registry.get("grapevine.hibernate.reads")
                            .tag("outcome", "hit")
                            .functionCounter()
                            .count())
                    .isPositive();
        });
    }

    @Test
    void anApplicationThatTurnsTheCacheOffGetsNoQueryCache() {
        enabled.run(context -> {
            Map<String, Object> settings = new HashMap<>(Map.of("hibernate.cache.use_second_level_cache", "false"));

            context.getBean(HibernatePropertiesCustomizer.class).customize(settings);

            assertThat(settings)
                    .containsEntry("hibernate.cache.use_second_level_cache", "false")
                    .containsEntry("hibernate.cache.use_query_cache", "false");
        });
    }

    @Test
    void aMissingCaffeineFailsTheStartAndIsNamed() {
        enabled.withClassLoader(new FilteredClassLoader("com.github.benmanes")).run(context -> assertThat(context)
                .getFailure()
                .hasStackTraceContaining("com.github.ben-manes.caffeine:caffeine"));
    }

    @Test
    void aRegionWithDotsGetsItsTimeToLiveAndAnUnknownOneIsReported() {
        enabled.withPropertyValues(
                        "grapevine.hibernate.region-time-to-live.com.example.Country=2 min",
                        "grapevine.hibernate.region-max-entries.prodcuts=5")
                .run(context -> {
                    HibernateCache cache = context.getBean(HibernateCache.class);

                    assertThat(cache.newRegion("com.example.Country")
                                    .policy()
                                    .expireAfterWrite()
                                    .orElseThrow()
                                    .getExpiresAfter())
                            .isEqualTo(Duration.ofMinutes(2));
                    assertThat(LogLines.of(HibernateCache.class.getName(), cache::warnOfUnknownRegions))
                            .singleElement()
                            .asString()
                            .contains("settings for [prodcuts]");
                });
    }

    @Test
    void aNegativeSizeFailsTheStartAndNamesTheRegion() {
        enabled.withPropertyValues("grapevine.hibernate.region-max-entries.com.example.Country=-1")
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("region-max-entries.com.example.Country must be at least 0"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"2s", "\"2s\""})
    void evictionWaitSetsTheLeaseLength(String wait) {
        enabled.withPropertyValues("grapevine.eviction-wait=" + wait)
                .run(context -> assertThat(context.getBean(HibernateCache.class).tracker.leaseLength)
                        .isEqualTo(Duration.ofSeconds(2)));
    }

    @Test
    void negativeEvictionWaitStillStarts() {
        enabled.withPropertyValues("grapevine.eviction-wait=-1s")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void anotherMajorVersionOfHibernateIsRefused() {
        GrapevineHibernateAutoConfiguration.checkVersion("7.4.15.Final");

        assertThatIllegalStateException()
                .isThrownBy(() -> GrapevineHibernateAutoConfiguration.checkVersion("8.0.0.Final"))
                .withMessageContaining("needs Hibernate 7, but found 8.0.0.Final");
    }

    @Test
    void aFactoryWithoutSpringBootsSettingsIsReported() {
        Configuration own = new Configuration().setProperty("hibernate.connection.url", "jdbc:h2:mem:own");
        enabled.withBean("orders", SessionFactory.class, own::buildSessionFactory)
                .run(context -> {
                    ApplicationRunner check = context.getBean("grapevineHibernateRegionCheck", ApplicationRunner.class);

                    List<String> warnings = LogLines.of(HibernateCache.class.getName(), () -> assertThatNoException()
                            .isThrownBy(() -> check.run(new DefaultApplicationArguments())));

                    assertThat(warnings)
                            .singleElement()
                            .asString()
                            .contains("'orders'", "HibernatePropertiesCustomizer");
                });
    }
}
