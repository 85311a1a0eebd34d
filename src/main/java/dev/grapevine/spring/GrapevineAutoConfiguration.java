package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.spring.restart.RestartableGrapevine;
import dev.grapevine.spring.support.Mocks;
import dev.grapevine.spring.support.OnEnabled;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;

/**
 * This configuration gives an application a {@link Grapevine} bean, which starts and stops with it.
 *
 * <p>The {@code grapevine.*} properties configure it. A {@code Grapevine} bean of the application takes its place, and is started and
 * stopped in the same way. A child context uses the node of its parent, and neither starts nor stops it.
 */
@AutoConfiguration
@Conditional(OnEnabled.class)
@EnableConfigurationProperties({GrapevineProperties.class, GrapevineTlsProperties.class})
public class GrapevineAutoConfiguration {

    /**
     * Names the bean that replaces the threads and the clock of application events, Spring Cloud Bus and caches: a {@code Scheduler} of
     * the application.
     */
    public static final String SCHEDULER = "grapevineScheduler";

    /** Creates the configuration; Spring calls this. */
    public GrapevineAutoConfiguration() {}

    /**
     * Reads the seeds from the properties.
     *
     * @param properties the properties
     * @return the seeds
     */
    @Bean
    @ConditionalOnMissingBean
    GrapevineConnectionDetails grapevineConnectionDetails(GrapevineProperties properties) {
        return properties::seeds;
    }

    /**
     * Builds the node.
     *
     * @param properties the properties
     * @param environment has the application's name and its web port
     * @param connection names the seeds
     * @param seedProvider names further seeds, if the application has one
     * @param observers all observers of the application; each is told
     * @param customizers change the builder
     * @param tls the properties of TLS
     * @param bundles have the key and certificates of TLS
     * @param rules decide who is let in
     * @param registry finds the services among the seeds
     * @return the node, neither bound nor joined
     */
    @Bean
    @ConditionalOnMissingBean
    Grapevine grapevine(
            GrapevineProperties properties,
            Environment environment,
            GrapevineConnectionDetails connection,
            ObjectProvider<SeedProvider> seedProvider,
            ObjectProvider<GrapevineObserver> observers,
            ObjectProvider<GrapevineBuilderCustomizer> customizers,
            GrapevineTlsProperties tls,
            ObjectProvider<SslBundles> bundles,
            ObjectProvider<GrapevineAdmission> rules,
            ObjectProvider<ServiceSeeds.Registry> registry) {
        GrapevineObserver observer =
                CompositeObserver.of(observers.orderedStream().toList());
        NodeFactory factory = new NodeFactory(properties, environment, tls.toTls(bundles, rules), registry);
        return new RestartableGrapevine(() -> factory.build(
                connection.getSeeds(),
                seedProvider.getIfUnique(),
                observer,
                customizers.orderedStream().toList()));
    }

    /**
     * Binds the node early and stops it late.
     *
     * @param grapevine the node
     * @param tls the properties of TLS
     * @param context has the other properties
     * @return the lifecycle
     */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    GrapevineLifecycle grapevineTransportLifecycle(
            Grapevine grapevine, GrapevineTlsProperties tls, ApplicationContext context) {
        return GrapevineLifecycle.transport(grapevine).checking(() -> {
            // The stand-ins of tests open no port.
            if (!Mocks.isMock(grapevine) && !context.containsBean("grapevineSimulatedNode")) {
                TlsRequirement.check(grapevine, tls, context.getEnvironment());
            }
        });
    }

    /**
     * Joins the node late and lets it leave early.
     *
     * @param grapevine the node
     * @return the lifecycle
     */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    GrapevineLifecycle grapevineMembershipLifecycle(Grapevine grapevine) {
        return GrapevineLifecycle.membership(grapevine);
    }

    /**
     * Lets the application accept traffic when the node holds what its cluster holds.
     *
     * @param grapevine the node
     * @return the part of the start that waits for it
     */
    @Bean
    GrapevineReadiness grapevineReadiness(Grapevine grapevine, ConfigurableApplicationContext context) {
        return new GrapevineReadiness(grapevine, context);
    }
}
