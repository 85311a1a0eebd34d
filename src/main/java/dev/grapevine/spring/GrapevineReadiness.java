package dev.grapevine.spring;

import dev.grapevine.spring.support.ManagedNode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication.AbandonedRunException;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.Ordered;
import reactor.core.publisher.Mono;

/**
 * Blocks application startup until the node has completed its initial sync.
 *
 * <p>Spring Boot reports liveness before it calls the runners, and readiness ({@code readinessState}) after all have
 * returned. In a rolling deployment, the orchestrator therefore does not stop the next old instance until this one has
 * its maps, regardless of health groups and of whether the actuator is present. The web server runs meanwhile and
 * answers health checks.
 *
 * <p>A shutdown during the initial sync skips the runners, and {@code SpringApplication.run} throws
 * {@code AbandonedRunException}.
 */
final class GrapevineReadiness implements ApplicationRunner, Ordered {

    private static final Logger LOG = LoggerFactory.getLogger(GrapevineReadiness.class);

    private final ManagedNode node;
    private final ConfigurableApplicationContext context;

    GrapevineReadiness(ManagedNode node, ConfigurableApplicationContext context) {
        this.node = node;
        this.context = context;
    }

    /** Runs first, so that the application's own runners see synchronized maps. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /**
     * Waits until the node is ready; there may be no time limit while its cluster refuses it or is hidden. Aborts the
     * start if the node stops first.
     */
    @Override
    public void run(ApplicationArguments arguments) {
        node.step(grapevine -> grapevine.initialSync().isReady() ? Mono.empty() : grapevine.ready())
                .onErrorMap(this::aborted)
                .block();
    }

    /**
     * A shutdown is not reported as a failure. Otherwise the start must fail, because only then Spring Boot closes the
     * context.
     */
    private Throwable aborted(Throwable cause) {
        if (context.isClosed()) {
            LOG.info("Startup abandoned: the application is shutting down before its Grapevine node became ready");
            return new AbandonedRunException(context).initCause(cause);
        }
        return new IllegalStateException("The Grapevine node stopped before it became ready", cause);
    }
}
