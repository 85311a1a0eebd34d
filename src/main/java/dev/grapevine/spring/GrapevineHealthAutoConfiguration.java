package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.support.HealthDetails;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.context.annotation.Bean;

/**
 * Auto-configures the {@code grapevine} health indicator if Spring Boot's health support is present.
 *
 * @hidden
 */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@ConditionalOnClass(
        name = {
            "org.springframework.boot.health.contributor.ReactiveHealthIndicator",
            "org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator"
        })
public class GrapevineHealthAutoConfiguration {

    @Bean
    @ConditionalOnBean(Grapevine.class)
    @ConditionalOnEnabledHealthIndicator("grapevine")
    @ConditionalOnMissingBean(name = "grapevineHealthIndicator")
    GrapevineHealthIndicator grapevineHealthIndicator(Grapevine grapevine, ObjectProvider<HealthDetails> features) {
        return new GrapevineHealthIndicator(grapevine, features.stream().toList());
    }
}
