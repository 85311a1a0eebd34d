package dev.grapevine.spring.session;

import dev.grapevine.spring.support.OnEnabled;
import java.util.Map;
import org.springframework.boot.EnvironmentPostProcessor;
import org.springframework.boot.SpringApplication;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;

/** Keeps the Actuator's {@code sessions} endpoint, which lists ids, out of {@code include=*} unless it is configured. */
final class SessionsEndpointDefault implements EnvironmentPostProcessor {

    @Override
    public void postProcessEnvironment(ConfigurableEnvironment environment, SpringApplication application) {
        if (!OnEnabled.isOff(environment)
                && OnSessionsEnabled.isOn(environment)
                && !environment.containsProperty("management.endpoint.sessions.enabled")) {
            environment
                    .getPropertySources()
                    .addLast(new MapPropertySource(
                            "grapevineSessions", Map.of("management.endpoint.sessions.access", "none")));
        }
    }
}
