package dev.grapevine.spring.stomp;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.stomp.StompCounts.Outcome;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.PendingSends;
import dev.grapevine.spring.support.PropertyText;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.messaging.simp.broker.AbstractBrokerMessageHandler;
import org.springframework.messaging.simp.broker.SimpleBrokerMessageHandler;
import org.springframework.messaging.simp.user.DefaultUserDestinationResolver;
import org.springframework.messaging.simp.user.MultiServerUserRegistry;
import org.springframework.messaging.simp.user.SimpUserRegistry;
import org.springframework.messaging.simp.user.UserDestinationResolver;
import org.springframework.messaging.support.InterceptableChannel;
import reactor.core.publisher.Mono;

/** Auto-configures the cluster-wide STOMP broker. */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@Conditional({OnEnabled.class, GrapevineStompAutoConfiguration.OnStompEnabled.class})
@ConditionalOnBean(Grapevine.class)
@EnableConfigurationProperties(GrapevineStompProperties.class)
@Import(StompCounts.class)
class GrapevineStompAutoConfiguration {

    @Bean
    @ConditionalOnMissingBean(StompSender.class)
    SmartInitializingSingleton grapevineStompWarning() {
        return () -> StompCounts.LOG.warn("grapevine.stomp.enabled has no effect without a simple STOMP broker.");
    }

    /** Matches any value that is not off, so that a misspelt one fails to bind. */
    static final class OnStompEnabled extends OnEnabled {
        OnStompEnabled() {
            super("grapevine.stomp.enabled");
        }

        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            String value = PropertyText.text(context.getEnvironment().getProperty("grapevine.stomp.enabled"));
            return value.isEmpty()
                    ? ConditionOutcome.noMatch("'grapevine.stomp.enabled' is off")
                    : super.getMatchOutcome(context, metadata);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    static class Meters {
        @Bean
        MeterBinder grapevineStompMeters(StompCounts counts) {
            return registry -> Stream.of(Outcome.values())
                    .forEach(outcome -> FunctionCounter.builder("grapevine.stomp", counts, all -> all.get(outcome))
                            .tag("outcome", outcome.name().toLowerCase(Locale.ROOT))
                            .description("STOMP messages and sessions shared between instances, by their outcome")
                            .register(registry));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnBean(name = {"userRegistry", "subProtocolWebSocketHandler"})
    @Import({ManagedNode.class, SessionDirectory.class, StompSender.class})
    static class Broker {

        /** The application's primary registry wins. If it wraps an injected one, it gets ours rather than Spring's. */
        @Bean
        static BeanFactoryPostProcessor grapevineUserRegistryPrecedence() {
            return beans -> {
                if (Stream.of(beans.getBeanNamesForType(SimpUserRegistry.class, true, false))
                        .filter(name -> !name.equals("grapevineUserRegistry") && beans.containsBeanDefinition(name))
                        .anyMatch(name -> beans.getBeanDefinition(name).isPrimary())) {
                    beans.getBeanDefinition("grapevineUserRegistry").setPrimary(false);
                    beans.getBeanDefinition("userRegistry").setFallback(true);
                }
            };
        }

        /** A relay that broadcasts its registry requires Spring's own type. */
        @Bean
        @Primary
        SimpUserRegistry grapevineUserRegistry(SessionDirectory sessions) {
            return sessions.local instanceof MultiServerUserRegistry own ? own : new ClusterUserRegistry(sessions);
        }

        @Bean
        @Primary
        UserDestinationResolver grapevineUserResolver(
                @Qualifier("userDestinationResolver") UserDestinationResolver all, SessionDirectory sessions) {
            return all instanceof DefaultUserDestinationResolver known ? new LocalUserResolver(known, sessions) : all;
        }

        @Bean
        GrapevineLifecycle grapevineStompLifecycle(
                ManagedNode node,
                List<AbstractBrokerMessageHandler> brokers,
                @Qualifier("clientInboundChannel") InterceptableChannel inbound,
                @Qualifier("userDestinationResolver") UserDestinationResolver resolver,
                SessionDirectory sessions,
                GrapevineStompProperties properties,
                StompSender sender,
                StompCounts counts) {
            sessions.watch(inbound);
            Mono<Void> start = Mono.empty();
            if (brokers.size() != 1 || !(brokers.get(0) instanceof SimpleBrokerMessageHandler broker)) {
                StompCounts.LOG.warn("grapevine.stomp.enabled has no effect beside a broker relay.");
            } else if (!node.isMock()) {
                List<String> local = PropertyText.list(properties.localPrefixes());
                start = new BrokerBridge(broker, resolver, sessions, local, sender, counts).connect(node.grapevine());
            }
            return GrapevineLifecycle.companion("STOMP broker", start, Mono.empty());
        }

        @Bean
        PendingSends grapevinePendingStompMessages(StompSender sender, StompCounts counts) {
            return new PendingSends(Mono.defer(sender::flush), () -> counts.get(Outcome.NOT_SENT));
        }
    }
}
