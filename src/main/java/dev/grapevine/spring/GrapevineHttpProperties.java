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
 * <p>At most 1,000 requests wait. Under Spring MVC, the limit is half of the server's threads, so that probes still
 * find a thread. Further requests get 503 immediately, as do waiting requests when the application shuts down.
 *
 * <p>Requests do not wait for the application's runners. A request that arrives before the node has joined makes it
 * join early, so an application can call itself during startup. Excluded paths are relative to the context path and the
 * servlet's path.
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
