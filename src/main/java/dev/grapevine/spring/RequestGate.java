package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.spring.support.ManagedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;
import org.springframework.util.AntPathMatcher;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Holds HTTP requests until the node is ready, since the web server starts first and a proxy may ignore readiness.
 *
 * <p>Requests wait ahead of the security and session filters. A 503 carries {@code Retry-After}.
 */
@NullMarked
final class RequestGate {

    static final String RETRY_AFTER_SECONDS = "1";
    static final String REFUSAL = "This instance has not completed its initial sync\n";

    private final AntPathMatcher matcher = new AntPathMatcher();
    private final Grapevine grapevine;
    private final boolean isEnabled;
    private final Duration timeout;
    private final List<String> excluded;
    private final Scheduler threads;

    RequestGate(ManagedNode node, GrapevineHttpProperties properties, List<String> endpoints, Scheduler threads) {
        this.grapevine = node.grapevine();
        this.isEnabled = properties.awaitSync() && !node.isMock();
        this.timeout = properties.syncTimeout();
        this.excluded = new ArrayList<>(endpoints);
        this.excluded.addAll(properties.excludedPaths());
        this.threads = threads;
    }

    /** Not cached, because a restarted context has a new node. */
    boolean isOpen() {
        return !isEnabled || grapevine.initialSync().isReady();
    }

    boolean excludes(String path) {
        return excluded.stream().anyMatch(pattern -> matcher.match(pattern, path));
    }

    /** Emits whether a request may proceed. It holds a permit while it waits, and is refused if there is none. */
    Mono<Boolean> await(Semaphore permits) {
        return Mono.defer(() -> permits.tryAcquire() ? readyOrLeft().doFinally(end -> permits.release()) : Mono.empty())
                .then(Mono.fromSupplier(this::isOpen));
    }

    private Mono<Void> readyOrLeft() {
        return Mono.defer(this::joinEarly)
                .then(grapevine.ready())
                .takeUntilOther(grapevine.joinState().filter(JoinState.LEFT::equals))
                .take(timeout, threads)
                .onErrorComplete() // the node has stopped, which fails the startup
                .publishOn(threads); // keeps controllers off the node's threads
    }

    /** The request may come from the very thread that is to join the node. Peers must still learn the port first. */
    private Mono<Void> joinEarly() {
        boolean isDue = grapevine.currentState() == JoinState.BOUND
                && grapevine.self().metadata().containsKey(GrapevineWebPortAutoConfiguration.HTTP_PORT);
        return isDue ? grapevine.join() : Mono.empty();
    }
}
