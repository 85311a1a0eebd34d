package dev.grapevine.spring;

import dev.grapevine.micrometer.MicrometerObserver;
import dev.grapevine.spring.support.OnEnabled;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;

/**
 * Auto-configures the node's meters if Micrometer is present.
 *
 * <p>The observer is a passive binder and does not depend on a registry. A condition on a registry bean would depend on
 * the order of auto-configurations, and could silently drop the meters.
 *
 * @hidden
 */
@AutoConfiguration(before = GrapevineAutoConfiguration.class)
@ConditionalOnClass(name = "io.micrometer.core.instrument.MeterRegistry")
@Conditional(OnEnabled.class)
@ConditionalOnProperty(name = "management.metrics.enable.grapevine", matchIfMissing = true)
public class GrapevineMetricsAutoConfiguration {

    /** Spring Boot binds the observer to every registry of the application. */
    @Bean
    @ConditionalOnMissingBean
    MicrometerObserver grapevineMicrometerObserver() {
        return new MicrometerObserver();
    }
}
