package dev.grapevine.spring.session;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.spring.support.DaemonPools;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpSessionListener;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.session.autoconfigure.SessionTimeout;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.session.IndexResolver;
import org.springframework.session.MapSession;
import org.springframework.session.Session;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;
import org.springframework.session.config.annotation.web.server.EnableSpringWebSession;
import org.springframework.session.web.http.CookieSerializer;
import org.springframework.session.web.http.HttpSessionIdResolver;
import org.springframework.util.unit.DataSize;
import org.springframework.web.context.WebApplicationContext;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** Auto-configures shared HTTP sessions. It precedes Spring Boot's own session stores, so that those back off. */
@AutoConfiguration(
        after = GrapevineAutoConfiguration.class,
        beforeName = {
            "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration",
            "org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration",
            "org.springframework.boot.session.jdbc.autoconfigure.JdbcSessionAutoConfiguration",
            "org.springframework.boot.webflux.autoconfigure.WebFluxAutoConfiguration"
        })
@Conditional({OnEnabled.class, OnSessionsEnabled.class})
@ConditionalOnWebApplication
@EnableConfigurationProperties(GrapevineSessionProperties.class)
@Import({DaemonPools.class, ManagedNode.class})
class GrapevineSessionAutoConfiguration {

    @Bean
    SessionStore grapevineSessionStore(
            ManagedNode node,
            GrapevineSessionProperties properties,
            GrapevineProperties cluster,
            @Qualifier("grapevineSessionCodec") ObjectProvider<Codec<Object>> codec,
            ObjectProvider<IndexResolver<Session>> indexes,
            @Qualifier(GrapevineAutoConfiguration.SCHEDULER) ObjectProvider<Scheduler> scheduler,
            DaemonPools pools,
            ApplicationContext context) {
        if (node.isMock()) {
            throw new IllegalStateException("A mocked Grapevine cannot hold sessions. Set '"
                    + OnSessionsEnabled.PROPERTY + "=false' in this test");
        }
        List<String> packages = ApplicationPackages.of(context);
        Scheduler clock = scheduler.getIfAvailable(() -> pools.scheduler("grapevine-sessions-", 1));
        return new SessionStore(
                node.grapevine(),
                codec.getIfAvailable(
                        () -> new AttributeSerializer(properties.allowedClasses(), packages, context.getClassLoader())),
                indexes.getIfUnique(() -> session -> Map.of()),
                properties.maxSize() != null ? properties.maxSize().toBytes() : stateBudget(cluster) / 3,
                properties.requireMajority(),
                () -> clock.now(TimeUnit.MILLISECONDS),
                clock);
    }

    private static long stateBudget(GrapevineProperties cluster) {
        DataSize budget = cluster.state().budget();
        return budget == null ? Runtime.getRuntime().maxMemory() / 4 * 3 : budget.toBytes();
    }

    @Bean
    GrapevineLifecycle grapevineSessionLifecycle(
            Grapevine node,
            SessionStore store,
            GrapevineProperties properties,
            @Qualifier(GrapevineAutoConfiguration.SCHEDULER) ObjectProvider<Scheduler> scheduler,
            DaemonPools pools,
            ApplicationContext beans) {
        Scheduler timer = scheduler.getIfAvailable(() -> pools.scheduler("grapevine-sessions-", 1));
        SessionEventPublisher events =
                new SessionEventPublisher(beans, store, pools.scheduler("grapevine-session-events-", 32));
        Mono<Void> start = Mono.fromRunnable(() -> {
            NetworkCheck.verify(node, properties);
            if (SessionEventPublisher.hasListener(beans)
                    || (beans instanceof WebApplicationContext && Mvc.hasListener(beans))) {
                store.start(events);
            } else {
                store.start();
            }
        });
        return GrapevineLifecycle.companion("sessions", start, events.drain(timer));
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @EnableSpringWebSession
    static class WebFlux {

        @Bean
        ReactiveRepository grapevineSessionRepository(SessionStore store, SessionTimeout timeout) {
            return new ReactiveRepository(store, orDefault(timeout.getTimeout()));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @EnableSpringHttpSession
    static class Mvc {

        static boolean hasListener(ApplicationContext beans) {
            return beans.getBeanNamesForType(HttpSessionListener.class).length > 0;
        }

        @Bean
        static StaleIdGuard grapevineStaleIdGuard(
                ObjectProvider<HttpSessionIdResolver> resolvers, ObjectProvider<CookieSerializer> cookies) {
            return new StaleIdGuard(resolvers, cookies);
        }

        @Bean
        ServletRepository grapevineSessionRepository(SessionStore store, SessionTimeout timeout) {
            return new ServletRepository(store, orDefault(timeout.getTimeout()));
        }

        @Bean
        FilterRegistrationBean<Filter> grapevineSessionUnavailableFilter() {
            FilterRegistrationBean<Filter> registration = new FilterRegistrationBean<>(new ServletUnavailableFilter());
            registration.setDispatcherTypes(
                    EnumSet.of(DispatcherType.REQUEST, DispatcherType.ASYNC, DispatcherType.ERROR));
            registration.setOrder(Ordered.HIGHEST_PRECEDENCE + 10); // within the HTTP meters, around the session filter
            return registration;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(
            name = {"org.springframework.web.socket.WebSocketHandler", "org.springframework.messaging.Message"})
    static class Stomp {

        @Bean
        WebSocketCloser grapevineWebSocketCloser(SessionStore store, BeanFactory beans, DaemonPools pools) {
            return new WebSocketCloser(store, beans, pools.scheduler("grapevine-sockets-", 4));
        }
    }

    private static Duration orDefault(@Nullable Duration timeout) {
        return Objects.requireNonNullElse(timeout, MapSession.DEFAULT_MAX_INACTIVE_INTERVAL);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    @ConditionalOnProperty(name = "management.metrics.enable.grapevine", matchIfMissing = true)
    static class Meters {

        @Bean
        SessionMeters grapevineSessionMeters(SessionStore store) {
            return new SessionMeters(store);
        }
    }
}
