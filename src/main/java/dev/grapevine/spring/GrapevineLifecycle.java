package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.spring.restart.RestartableGrapevine;
import dev.grapevine.spring.support.Mocks;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;
import reactor.core.Exceptions;
import reactor.core.publisher.Mono;

/**
 * This lifecycle starts and stops one half of a node's work with the application.
 *
 * <p>There are two halves, because a node must carry messages for longer than it is a member:
 *
 * <ol>
 *   <li>At start the node binds its port, then the web server starts, then the node joins.
 *   <li>At shutdown the node leaves, then the web server completes its requests, which can still publish and write, then the node
 *       stops.
 * </ol>
 */
public final class GrapevineLifecycle implements SmartLifecycle {

    /**
     * In this phase the node binds, before the web server ({@code DEFAULT_PHASE - 2048}) and consumers of messages start, and stops, after
     * both have stopped.
     */
    public static final int TRANSPORT_PHASE = DEFAULT_PHASE - 4096;

    /**
     * In this phase the node joins, when the web server can serve, and leaves, before the graceful shutdown of that ({@code DEFAULT_PHASE -
     * 1024}).
     */
    public static final int MEMBERSHIP_PHASE = DEFAULT_PHASE - 512;

    private static final Logger LOG = LoggerFactory.getLogger(GrapevineLifecycle.class);

    /** For the start only, and generous: neither binding nor joining waits for anybody else. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final String name;
    private final int phase;
    private final Mono<Void> starting;
    private final Mono<Void> stopping;
    private volatile boolean running;

    private GrapevineLifecycle(String name, int phase, Mono<Void> starting, Mono<Void> stopping) {
        this.name = name;
        this.phase = phase;
        this.starting = starting;
        this.stopping = stopping;
    }

    /**
     * Creates the half that binds and stops the node.
     *
     * @param grapevine the node
     * @return the lifecycle
     */
    public static GrapevineLifecycle transport(Grapevine grapevine) {
        Mono<Void> bind = step(grapevine, () -> {
                    if (grapevine instanceof RestartableGrapevine node) {
                        node.renew();
                    }
                    return grapevine.bind();
                })
                .onErrorMap(failure -> new GrapevineBindException(Exceptions.unwrap(failure)));
        return new GrapevineLifecycle("transport", TRANSPORT_PHASE, bind, step(grapevine, grapevine::stop));
    }

    /**
     * Creates the half that joins the cluster and leaves it.
     *
     * @param grapevine the node
     * @return the lifecycle
     */
    public static GrapevineLifecycle membership(Grapevine grapevine) {
        return new GrapevineLifecycle(
                "membership", MEMBERSHIP_PHASE, step(grapevine, grapevine::join), step(grapevine, grapevine::leave));
    }

    /** Adds a check after the start. If it throws, this half stops and the start fails. */
    GrapevineLifecycle checking(Runnable check) {
        Mono<Void> checked = Mono.<Void>fromRunnable(check).onErrorResume(error -> stopping.then(Mono.error(error)));
        return new GrapevineLifecycle(name, phase, starting.then(checked), stopping);
    }

    private static Mono<Void> step(Grapevine grapevine, Supplier<Mono<Void>> step) {
        return Mono.defer(() -> Mocks.isMock(grapevine) ? Mono.empty() : step.get());
    }

    /**
     * Creates a lifecycle for something that works as long as the node can carry messages.
     *
     * <p>It starts right after the port is bound, and stops right before the node does.
     *
     * @param name names it in the log
     * @param starting starts it
     * @param stopping stops it
     * @return the lifecycle
     */
    public static GrapevineLifecycle companion(String name, Mono<Void> starting, Mono<Void> stopping) {
        return new GrapevineLifecycle(name, TRANSPORT_PHASE + 1, starting, stopping);
    }

    /**
     * Changes how the application waits for the node.
     *
     * <p>On a simulated node nothing is ever done while a thread waits: time has to be let pass.
     *
     * @param passing turns a step into one that lets time pass until it is done
     * @return a lifecycle of the same phase
     */
    public GrapevineLifecycle waiting(UnaryOperator<Mono<Void>> passing) {
        return new GrapevineLifecycle(name, phase, passing.apply(starting), passing.apply(stopping));
    }

    @Override
    public int getPhase() {
        return phase;
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    /**
     * Keeps the node running in a context that is only paused, since a node that has left cannot be started again.
     *
     * @return false
     */
    @Override
    public boolean isPauseable() {
        return false;
    }

    /** Binds or joins, and waits until that is done. */
    @Override
    public void start() {
        starting.block(LIMIT);
        running = true;
    }

    /** Leaves or stops, and waits until that is done; the node's own limits end it. */
    @Override
    public void stop() {
        if (running) {
            running = false;
            stopping.block();
        }
    }

    /**
     * Leaves or stops without blocking.
     *
     * @param callback is called when it is done, or has failed, which is logged
     */
    @Override
    public void stop(Runnable callback) {
        if (!running) {
            callback.run();
            return;
        }
        running = false;
        stopping.doFinally(signal -> callback.run())
                .subscribe(
                        nothing -> {}, failure -> LOG.warn("Grapevine's {} did not stop in good order", name, failure));
    }

    @Override
    public String toString() {
        return "GrapevineLifecycle[" + name + "]";
    }
}
