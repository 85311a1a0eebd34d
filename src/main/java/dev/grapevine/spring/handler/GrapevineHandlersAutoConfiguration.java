package dev.grapevine.spring.handler;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineJsonAutoConfiguration;
import dev.grapevine.spring.GrapevineLifecycle;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.Waiter;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import reactor.core.publisher.Mono;

/**
 * Auto-configures the {@link GrapevineWorker}, {@link GrapevineResponder} and {@link GrapevineDeadJobListener} methods of
 * the context's beans.
 */
@AutoConfiguration(after = {GrapevineAutoConfiguration.class, GrapevineJsonAutoConfiguration.class})
@Conditional(OnEnabled.class)
@ConditionalOnBean({Grapevine.class, GrapevineProperties.class})
public class GrapevineHandlersAutoConfiguration {

    /** Creates the configuration; Spring calls this. */
    public GrapevineHandlersAutoConfiguration() {}

    /** JSON support is required only if there is a handler. */
    @Bean
    HandlerLifecycle grapevineHandlerLifecycle(
            ConfigurableApplicationContext context,
            Grapevine grapevine,
            GrapevineProperties properties,
            ObjectProvider<GrapevineJson> json,
            ObjectProvider<Waiter> waiter) {
        return new HandlerLifecycle(
                context,
                grapevine,
                new HandlerScanner(context, grapevine, json.getIfAvailable()),
                waiter.getIfAvailable(() -> step -> step.blockOptional()),
                properties.drainTimeout());
    }

    /** Starts before the node joins, since a member may give up jobs as soon as it is ready. */
    @Bean
    GrapevineLifecycle grapevineDeadJobLifecycle(ObjectProvider<HandlerLifecycle> handlers) {
        // Not a dependency, which Spring would start in this early phase too.
        Mono<Void> listen = Mono.fromRunnable(() -> handlers.getObject().listen());
        return GrapevineLifecycle.companion("dead job listeners", listen, Mono.empty());
    }
}
