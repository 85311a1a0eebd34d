package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.spring.support.ScheduledTasks;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.endpoint.expose.EndpointExposure;
import org.springframework.boot.actuate.endpoint.SanitizingFunction;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * Auto-configures the {@link GrapevineEndpoint} if the actuator is present and the endpoint is exposed.
 *
 * @hidden
 */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@ConditionalOnClass(
        name = {
            "org.springframework.boot.actuate.endpoint.annotation.Endpoint",
            "org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint"
        })
public class GrapevineEndpointAutoConfiguration {

    /** Hides the secret in the endpoints {@code env} and {@code configprops}, even if they show all other values. */
    @Bean
    SanitizingFunction grapevineSecretSanitizer(Environment environment) {
        return data -> SecretProperty.reveals(environment, data.getKey(), String.valueOf(data.getValue()))
                ? data.withSanitizedValue()
                : data;
    }

    @Bean
    @ConditionalOnBean(Grapevine.class)
    @ConditionalOnAvailableEndpoint
    GrapevineEndpoint grapevineEndpoint(Grapevine grapevine) {
        return new GrapevineEndpoint(grapevine);
    }

    @Bean
    @ConditionalOnBean(Grapevine.class)
    @ConditionalOnAvailableEndpoint
    GrapevineStoresEndpoint grapevineStoresEndpoint(Grapevine grapevine) {
        return new GrapevineStoresEndpoint(grapevine);
    }

    @Bean
    @ConditionalOnBean(GrapevineStoresEndpoint.class)
    @ConditionalOnAvailableEndpoint(exposure = EndpointExposure.WEB)
    GrapevineStoresEndpointWebExtension grapevineStoresEndpointWebExtension(GrapevineStoresEndpoint endpoint) {
        return new GrapevineStoresEndpointWebExtension(endpoint);
    }

    @Bean
    @ConditionalOnBean(Grapevine.class)
    @ConditionalOnProperty(StorageConfigurer.BACKUP_PATH)
    @ConditionalOnAvailableEndpoint
    GrapevineBackupEndpoint grapevineBackupEndpoint(Grapevine grapevine, Environment environment) {
        return new GrapevineBackupEndpoint(
                grapevine, StorageConfigurer.backupPath(environment), SystemEnvironment.wallClock());
    }

    /** Needs its own property, so that an application that has opened all endpoints does not gain it by an upgrade. */
    @Bean
    @ConditionalOnBean(Grapevine.class)
    @ConditionalOnProperty("management.endpoint.grapevinetasks.access")
    @ConditionalOnAvailableEndpoint
    GrapevineTasksEndpoint grapevineTasksEndpoint(Grapevine grapevine) {
        return new GrapevineTasksEndpoint(grapevine);
    }

    @Bean
    @ConditionalOnBean(Grapevine.class)
    @ConditionalOnProperty("management.endpoint.grapevinevoters.access")
    @ConditionalOnAvailableEndpoint
    GrapevineVotersEndpoint grapevineVotersEndpoint(Grapevine grapevine) {
        return new GrapevineVotersEndpoint(grapevine);
    }

    @Bean
    @ConditionalOnBean({Grapevine.class, GrapevineEndpoint.class})
    @ConditionalOnAvailableEndpoint(exposure = EndpointExposure.WEB)
    GrapevineEndpointWebExtension grapevineEndpointWebExtension(
            GrapevineEndpoint endpoint, Grapevine grapevine, ObjectProvider<ScheduledTasks> tasks) {
        return new GrapevineEndpointWebExtension(
                endpoint,
                grapevine,
                () -> tasks.stream().flatMap(each -> each.list().stream()).toList(),
                SystemEnvironment.wallClock());
    }
}
