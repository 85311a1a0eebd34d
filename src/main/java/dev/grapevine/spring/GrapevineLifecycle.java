package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.restart.RestartableGrapevine;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;

/**
 * Ties the node's transport, or its membership, to the application's lifecycle.
 *
 * <p>The two have separate phases because a node must carry messages for longer than it is a member:
 *
 * <ol>
 *   <li>On startup the node binds its port and loads its state, the web server starts, and then the node joins.
 *   <li>On shutdown the node leaves, the web server completes its requests, which can still publish and write, and then
 *       the node drains its requests and jobs.
 * </ol>
 *
 * <p>The auto-configuration stops the node only after Spring's executors, whose tasks can still enqueue, publish and
 * write.
 *
 * <p>A map write before the node binds, as in a {@code PostConstruct} method, completes immediately, and
 * the first logs a warning. With {@code grapevine.storage.sync=always}, such a write fails.
 *
 * @hidden
 */
public final class GrapevineLifecycle implements SmartLifecycle {

    /**
     * The phase in which the node binds and drains. It starts before the web server ({@code DEFAULT_PHASE - 2048}) and
     * message consumers, and drains after they have stopped.
     */
    public static final int TRANSPORT_PHASE = DEFAULT_PHASE - 4096;

    /**
     * The phase in which the node joins and leaves. It joins once the web server is serving, and leaves before the
     * server's graceful shutdown ({@code DEFAULT_PHASE - 1024}).
     */
    public static final int MEMBERSHIP_PHASE = DEFAULT_PHASE - 512;

    private static final Logger LOG = LoggerFactory.getLogger(GrapevineLifecycle.class);

    /** The startup timeout. It is generous, since joining does not wait for a peer. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final String name;
    private final int phase;
    private final Mono<Void> starting;
    private final Mono<Void> stopping;

    /**
     * Whether a stop blocks until it has ended, which the node's deadline bounds. Spring's timeout of the phase begins
     * only after that, so it can neither destroy the beans of running handlers nor cut the handover short.
     */
    private final boolean blocks;

    private volatile boolean running;

    private GrapevineLifecycle(String name, int phase, Mono<Void> starting, Mono<Void> stopping, boolean blocks) {
        this.blocks = blocks;
        this.name = name;
        this.phase = phase;
        this.starting = starting;
        this.stopping = stopping;
    }

    /**
     * Creates the lifecycle that binds and drains the node.
     *
     * @param check runs once the node is bound. If it throws, the node stops and startup fails
     */
    static GrapevineLifecycle transport(ManagedNode node, Runnable check) {
        Mono<Void> start = node.step(grapevine -> Mono.defer(() -> bind(grapevine))
                .onErrorMap(failure -> new GrapevineBindException(Exceptions.unwrap(failure)))
                .then(Mono.<Void>fromRunnable(check)
                        .onErrorResume(error -> grapevine.stop().then(Mono.error(error)))));
        return new GrapevineLifecycle("transport", TRANSPORT_PHASE, start, node.step(Grapevine::drain), true);
    }

    private static Mono<Void> bind(Grapevine grapevine) {
        if (grapevine instanceof RestartableGrapevine restartable) {
            restartable.renew();
        }
        return grapevine.bind();
    }

    /** Creates the lifecycle that joins and leaves the cluster. */
    static GrapevineLifecycle membership(ManagedNode node) {
        return new GrapevineLifecycle(
                "membership", MEMBERSHIP_PHASE, node.step(Grapevine::join), node.step(Grapevine::leave), false);
    }

    /** Creates the lifecycle that Spring stops after all others. */
    static GrapevineLifecycle last(Mono<Void> stopping) {
        return new GrapevineLifecycle("node", Integer.MIN_VALUE, Mono.empty(), stopping, true);
    }

    /**
     * Creates a lifecycle for a component that runs while the node can carry messages. It starts immediately after the
     * port is bound, and stops immediately before the node drains.
     *
     * @param name the name used in log messages
     * @param starting starts the component
     * @param stopping stops the component
     * @return the lifecycle
     */
    public static GrapevineLifecycle companion(String name, Mono<Void> starting, Mono<Void> stopping) {
        return new GrapevineLifecycle(name, TRANSPORT_PHASE + 1, starting, stopping, false);
    }

    /**
     * Decorates the start and stop steps: a simulated node makes no progress unless they advance virtual time.
     *
     * @param passing turns a step into one that advances time until the step completes
     * @return a lifecycle with the same phase
     */
    public GrapevineLifecycle waiting(UnaryOperator<Mono<Void>> passing) {
        return new GrapevineLifecycle(name, phase, passing.apply(starting), passing.apply(stopping), blocks);
    }

    @Override
    public int getPhase() {
        return phase;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    /** The node keeps running in a paused context, because one that has left cannot be started again. */
    @Override
    public boolean isPauseable() {
        return false;
    }

    /** Binds or joins, and blocks until that completes. Binding loads the stored state, so it has no time limit. */
    @Override
    public void start() {
        if (phase == TRANSPORT_PHASE) {
            starting.block();
        } else {
            starting.block(LIMIT);
        }
        running = true;
    }

    /** Leaves or stops, and blocks until that completes. The node's own timeouts bound the wait. */
    @Override
    public void stop() {
        if (running) {
            running = false;
            stopping.block();
        }
    }

    /** Calls back on completion or failure; a failure is logged. */
    @Override
    public void stop(Runnable callback) {
        if (!running) {
            callback.run();
            return;
        }
        running = false;
        Mono<Void> stopped = stopping.doOnError(
                        failure -> LOG.warn("Failed to stop Grapevine's {} cleanly", name, failure))
                .onErrorComplete()
                .doFinally(signal -> callback.run());
        Waiter.awaitAtMost(stopped, blocks ? ChronoUnit.FOREVER.getDuration() : Duration.ZERO);
    }

    @Override
    public String toString() {
        return "GrapevineLifecycle[" + name + "]";
    }
}
