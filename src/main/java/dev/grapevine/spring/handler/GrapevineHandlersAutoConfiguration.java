package dev.grapevine.spring.handler;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.GrapevineAutoConfiguration;
import dev.grapevine.spring.GrapevineJson;
import dev.grapevine.spring.GrapevineJsonAutoConfiguration;
import dev.grapevine.spring.GrapevineProperties;
import dev.grapevine.spring.support.OnEnabled;
import dev.grapevine.spring.support.Waiter;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;

/** Auto-configures the {@link GrapevineWorker} and {@link GrapevineResponder} methods of the context's beans. */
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
}
