package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import reactor.core.publisher.Mono;

/**
 * Publishes the web server's port to other members, as the metadata entry {@value #HTTP_PORT}.
 *
 * <p>The web server starts before the node joins, so peers learn the port together with the member.
 *
 * @hidden
 */
@AutoConfiguration(after = GrapevineAutoConfiguration.class)
@ConditionalOnClass(name = "org.springframework.boot.web.server.context.WebServerInitializedEvent")
@ConditionalOnBean(Grapevine.class)
@ConditionalOnWebApplication
@Import(ManagedNode.class)
public class GrapevineWebPortAutoConfiguration {

    /** The metadata key. A value set by the application takes precedence. */
    static final String HTTP_PORT = "http.port";

    private static final Set<JoinState> NOT_RUNNING = Set.of(JoinState.NEW, JoinState.LEFT, JoinState.STOPPED);

    private static final Logger LOG = LoggerFactory.getLogger(GrapevineWebPortAutoConfiguration.class);

    @Bean
    PortListener grapevineWebPort(ManagedNode node) {
        return new PortListener(node);
    }

    /** Adds the metadata entry before other listeners run: the {@link RequestGate} needs it to serve their requests. */
    @Order(Ordered.HIGHEST_PRECEDENCE)
    record PortListener(ManagedNode node) implements ApplicationListener<WebServerInitializedEvent> {

        @Override
        public void onApplicationEvent(WebServerInitializedEvent event) {
            if (!WebServerApplicationContext.hasServerNamespace(event.getApplicationContext(), "management")) {
                Mono<Void> announced = node.step(grapevine ->
                                announce(grapevine, event.getWebServer().getPort()))
                        .doOnError(failure ->
                                LOG.warn("Failed to add the web server's port to the node's metadata", failure));
                Waiter.awaitAtMost(announced.onErrorComplete(), Duration.ofSeconds(1));
            }
        }
    }

    private static Mono<Void> announce(Grapevine grapevine, int port) {
        // An update may have joined the node already.
        if (port <= 0 || NOT_RUNNING.contains(grapevine.currentState())) {
            return Mono.empty();
        }
        Map<String, String> labels = new TreeMap<>(grapevine.self().metadata());
        boolean isNew = labels.putIfAbsent(HTTP_PORT, Integer.toString(port)) == null;
        return isNew ? grapevine.updateMetadata(labels) : Mono.empty();
    }
}
