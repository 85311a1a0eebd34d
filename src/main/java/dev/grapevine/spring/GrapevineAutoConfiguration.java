package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.spring.restart.QueuePostProcessor;
import dev.grapevine.spring.restart.RestartableGrapevine;
import dev.grapevine.spring.support.LeaseConfigurer;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.PendingSends;
import dev.grapevine.spring.support.TransactionTracker;
import dev.grapevine.spring.support.UnquotingBindHandler;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportRuntimeHints;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;

/**
 * Auto-configures a {@link Grapevine} bean that starts and stops with the application.
 *
 * <p>The {@code grapevine.*} properties configure the node. A user-defined {@code Grapevine} bean replaces it, and is
 * started and stopped in the same way. A child context uses its parent's node, and neither starts nor stops it.
 *
 * <p>Closing a child context drains its workers and responders. If the parent is closing too, the node leaves first,
 * and that drain counts toward the shutdown timeout.
 *
 * @hidden
 */
@AutoConfiguration
@Conditional(OnEnabled.class)
@EnableConfigurationProperties({GrapevineProperties.class, GrapevineTlsProperties.class})
@Import({TransactionTracker.class, ManagedNode.class})
@ImportRuntimeHints(PropertyMetadata.class)
public class GrapevineAutoConfiguration {

    /**
     * The name of an optional {@code Scheduler} bean that replaces the threads and the clock used for application
     * events, Spring Cloud Bus, caches and browser streams.
     */
    public static final String SCHEDULER = "grapevineScheduler";

    /** Runs before any property is bound, since a warning may explain why binding fails. */
    @Bean
    static BeanFactoryPostProcessor grapevinePropertyInspector(Environment environment) {
        return beans -> {
            PropertyInspector.warn(environment);
            SecretProperty.checkSpelling(environment);
        };
    }

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static ConfigurationPropertiesBindHandlerAdvisor grapevineUnquotingAdvisor(Environment environment) {
        return handler -> new UnquotingBindHandler(handler, environment);
    }

    @Bean
    @ConditionalOnMissingBean
    GrapevineConnectionDetails grapevineConnectionDetails(GrapevineProperties properties) {
        return properties::seeds;
    }

    /** Builds the node, without binding or joining it. The lifecycles stop it. */
    @Bean(destroyMethod = "")
    @ConditionalOnMissingBean
    Grapevine grapevine(
            GrapevineProperties properties,
            Environment environment,
            GrapevineConnectionDetails connection,
            ObjectProvider<SeedProvider> seedProvider,
            ObjectProvider<GrapevineObserver> observers,
            ObjectProvider<GrapevineTracing> tracing,
            ObjectProvider<GrapevineBuilderCustomizer> customizers,
            GrapevineTlsProperties tls,
            ObjectProvider<SslBundles> bundles,
            ObjectProvider<GrapevineAdmission> rules,
            ObjectProvider<ServiceSeeds.Registry> registry,
            BeanFactory beans) {
        GrapevineObserver observer =
                GrapevineObserver.composite(Stream.concat(observers.orderedStream(), Stream.of(new EarlyWriteWarning()))
                        .toList());
        NodeFactory factory = new NodeFactory(
                properties,
                environment,
                cluster -> tls.toTls(cluster, SecretProperty.read(environment), bundles, rules),
                registry,
                beans);
        GrapevineTracing traces = tracing.getIfAvailable(() -> GrapevineTracing.NONE);
        return new RestartableGrapevine(
                () -> factory.build(
                        connection.getSeeds(),
                        seedProvider.getIfUnique(),
                        observer,
                        traces,
                        customizers.orderedStream().toList()),
                traces,
                new LeaseConfigurer(
                        properties.leases().gracePeriod(), properties.leases().releaseDelay()));
    }

    @Bean
    static QueuePostProcessor grapevineQueuePostProcessor(BeanFactory beans) {
        return new QueuePostProcessor(beans);
    }

    /** Binds the node early in startup and drains it after the web server has stopped. */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    GrapevineLifecycle grapevineTransportLifecycle(
            ManagedNode node, GrapevineTlsProperties tls, ApplicationContext context) {
        return GrapevineLifecycle.transport(node, () -> {
            if (!context.containsBean("grapevineSimulatedNode")) { // which opens no port
                TlsRequirement.check(node.grapevine(), tls, context.getEnvironment());
            }
        });
    }

    /** Stops the node at the end of shutdown. */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    GrapevineLifecycle grapevineStopLifecycle(
            ManagedNode node, ConfigurableApplicationContext context, ObjectProvider<PendingSends> pending) {
        NodeStopper stopper =
                new NodeStopper(node.grapevine(), context, pending.stream().toList());
        return GrapevineLifecycle.last(node.step(grapevine -> stopper.stop()));
    }

    /** Joins the cluster late in startup and leaves it early in shutdown. */
    @Bean
    @ConditionalOnBean(value = Grapevine.class, search = SearchStrategy.CURRENT)
    GrapevineLifecycle grapevineMembershipLifecycle(ManagedNode node) {
        return GrapevineLifecycle.membership(node);
    }

    /** Delays the application's readiness until the node has completed its initial sync. */
    @Bean
    GrapevineReadiness grapevineReadiness(ManagedNode node, ConfigurableApplicationContext context) {
        return new GrapevineReadiness(node, context);
    }

    /** Follows the eager beans, since a migration may itself depend on the node. */
    @Bean
    SmartInitializingSingleton grapevineSeedMigrations(
            ObjectProvider<GrapevineConnectionDetails> connection, ApplicationContext context) {
        return () -> connection.ifUnique(details -> DatabaseSeeds.migrate(details.getSeeds(), context));
    }
}
