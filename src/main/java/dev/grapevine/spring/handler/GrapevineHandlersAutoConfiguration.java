package dev.grapevine.spring.handler;

import dev.grapevine.Grapevine;
import dev.grapevine.lease.Leases;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.node.ShutdownTimeouts;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineJsonAutoConfiguration;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.spring.support.LeaseConfigurer;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.PropertyText;
import dev.grapevine.spring.support.ScheduledTasks;
import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import reactor.core.publisher.Mono;

/**
 * Auto-configures the {@link Leases}, and the {@link GrapevineWorker}, {@link GrapevineResponder}, {@link
 * GrapevineDeadJobListener} and {@link GrapevineScheduled} methods of the context's beans.
 *
 * @hidden
 */
@AutoConfiguration(after = {GrapevineAutoConfiguration.class, GrapevineJsonAutoConfiguration.class})
@Conditional(OnEnabled.class)
@ConditionalOnBean({Grapevine.class, GrapevineProperties.class})
@Import(ManagedNode.class)
public class GrapevineHandlersAutoConfiguration {

    /** Lazy, because opening it makes the cluster keep track of its voters. Null for a mocked node. */
    @Bean
    @Lazy
    @ConditionalOnMissingBean
    @Nullable Leases grapevineLeases(ManagedNode node, GrapevineProperties properties) {
        if (node.isMock()) {
            return null;
        }
        GrapevineProperties.Leases settings = properties.leases();
        String rule = PropertyText.text(settings.rule()).toLowerCase(Locale.ROOT);
        if (!rule.matches("majority|all|")) {
            throw new InvalidConfigurationPropertyValueException(
                    "grapevine.leases.rule", rule, "It must be majority or all");
        }
        Leases leases = node.grapevine().leases(rule.equals("all") ? Replicas.all() : Replicas.majority());
        // Also for the application's own node.
        return new LeaseConfigurer(settings.gracePeriod(), settings.releaseDelay()).apply(leases);
    }

    @Bean
    ScheduledTasks grapevineScheduledTasks(ConfigurableApplicationContext context) {
        return new ScheduledTasks(context);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
    @ConditionalOnProperty(name = "management.metrics.enable.grapevine", matchIfMissing = true)
    static class Meters {

        @Bean
        ScheduleMeters grapevineScheduleMeters(ScheduledTasks tasks) {
            return new ScheduleMeters(tasks);
        }
    }

    /** JSON support is required only if there is a handler. */
    @Bean
    HandlerLifecycle grapevineHandlerLifecycle(
            ConfigurableApplicationContext context,
            ManagedNode node,
            GrapevineProperties properties,
            ScheduledTasks tasks,
            ObjectProvider<GrapevineJson> json,
            ObjectProvider<Waiter> waiter) {
        return new HandlerLifecycle(
                context,
                node,
                new HandlerScanner(context, node.grapevine(), properties, json.getIfAvailable()),
                tasks,
                waiter.getIfAvailable(() -> step -> step.blockOptional()),
                drainTimeout(properties));
    }

    private static Duration drainTimeout(GrapevineProperties properties) {
        Duration shutdown = Objects.requireNonNullElse(properties.shutdownTimeout(), ShutdownTimeouts.DEFAULT);
        return Objects.requireNonNullElse(properties.drainTimeout(), ShutdownTimeouts.defaultDrain(shutdown));
    }

    /** Starts before the node joins, since a member may give up jobs as soon as it is ready. */
    @Bean
    GrapevineLifecycle grapevineDeadJobLifecycle(ObjectProvider<HandlerLifecycle> handlers) {
        // Not a dependency, which Spring would start in this early phase too.
        Mono<Void> listen = Mono.fromRunnable(() -> handlers.getObject().listen());
        return GrapevineLifecycle.companion("dead job listeners", listen, Mono.empty());
    }
}
