package dev.grapevine.spring;

import dev.grapevine.spring.support.PropertyText;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Configuration properties of HTTP requests that arrive before the node is ready.
 *
 * @param awaitSync Whether HTTP requests wait for the node's initial sync.
 * @param syncTimeout How long a request waits for the initial sync before it is answered with 503.
 * @param excludedPaths Ant patterns of the paths that never wait, in addition to the Actuator's endpoints.
 */
@NullMarked
@ConfigurationProperties("grapevine.http")
record GrapevineHttpProperties(
        @DefaultValue("true") boolean awaitSync,
        @DefaultValue("10s") Duration syncTimeout,

        @DefaultValue({"/health", "/healthz", "/livez", "/readyz"})
        List<String> excludedPaths) {

    GrapevineHttpProperties {
        if (syncTimeout.isNegative()) {
            throw new IllegalArgumentException(
                    "grapevine.http.sync-timeout must not be negative, but was " + syncTimeout.toMillis() + "ms");
        }
        excludedPaths = PropertyText.list(excludedPaths);
        if (!excludedPaths.stream().allMatch(path -> path.startsWith("/"))) {
            throw new IllegalArgumentException(
                    "Each of grapevine.http.excluded-paths must start with '/', but they were " + excludedPaths);
        }
    }
}
