package dev.grapevine.runtime.node;

import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.runtime.link.Registration;
import dev.grapevine.runtime.support.StartReminder;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * The lifecycle state of a node. Its lock orders bind against stop; later transitions happen on the event loop. Read
 * from any thread.
 */
public final class NodeStatus {

    private final Lifecycle lifecycle = new Lifecycle();
    private final Scheduler signals;
    private final StartReminder reminder;
    private final Sinks.Empty<Void> joined = Sinks.empty();
    private final Sinks.Empty<Void> stopping = Sinks.empty();
    private final Sinks.Empty<Void> failure = Sinks.empty();
    private @Nullable Mono<BoundResources> binding;
    private volatile @Nullable Registration registration;
    private volatile @Nullable BoundResources bound;

    /** Creates the status of a new node whose lifecycle calls complete on the given scheduler. */
    NodeStatus(Scheduler signals, StartReminder reminder) {
        this.signals = signals;
        this.reminder = reminder;
    }

    public StartReminder reminder() {
        return reminder;
    }

    public Phase phase() {
        return lifecycle.phase();
    }

    Lifecycle lifecycle() {
        return lifecycle;
    }

    /** Returns the bound resources, or null before the bind. */
    @Nullable BoundResources bound() {
        return bound;
    }

    /** Returns null before the bind. */
    @Nullable Scheduler eventLoop() {
        BoundResources resources = bound;
        return resources == null ? null : resources.scheduler();
    }

    void registered(Registration entry) {
        registration = entry;
    }

    /** Removes the node from its seed registry, if it has one. */
    Mono<Void> unregister() {
        return Mono.defer(() -> Mono.justOrEmpty(registration)).flatMap(Registration::end);
    }

    boolean isLeaving() {
        return lifecycle.hasReached(Phase.LEAVING);
    }

    /** Completes when the node starts to join. */
    Mono<Void> joined() {
        return joined.asMono();
    }

    /** Completes when the node's loop must end. */
    Mono<Void> stopping() {
        return stopping.asMono();
    }

    /** Fails with the first internal error of a hosted core. */
    Mono<Void> failure() {
        return failure.asMono();
    }

    void fail(Throwable error) {
        failure.tryEmitError(error);
    }

    /**
     * Shares one bind among all callers, even if they cancel. A failure is not cached, because the port may be free
     * later.
     */
    synchronized Mono<BoundResources> binding(Supplier<Mono<BoundResources>> bind) {
        if (lifecycle.hasReached(Phase.STOPPED)) {
            return Mono.error(StoppedErrors.create());
        }
        reminder.dismiss();
        Mono<BoundResources> current = binding;
        if (current == null) {
            current = Mono.defer(bind).doOnError(error -> clearBinding()).cache();
            binding = current;
        }
        return current;
    }

    private synchronized void clearBinding() {
        binding = null;
    }

    /** Returns the bind that is in flight or done, or an empty Mono. */
    synchronized Mono<?> bindInFlight() {
        return binding == null ? Mono.empty() : binding;
    }

    /**
     * Marks the node as bound.
     *
     * @param first runs atomically with the transition
     * @throws IllegalStateException if the node was stopped during the bind
     */
    synchronized void becomeBound(BoundResources resources, Runnable first) {
        if (isLeaving()) {
            throw StoppedErrors.create();
        }
        first.run();
        bound = resources;
        lifecycle.enter(Phase.BOUND);
    }

    /** Runs an action if the node is neither bound nor stopping, and returns whether it ran. */
    synchronized boolean beforeBound(Runnable action) {
        boolean before = lifecycle.phase() == Phase.NEW;
        if (before) {
            action.run();
        }
        return before;
    }

    void beginSearch() {
        joined.tryEmitEmpty();
    }

    /** Begins the stop. Returns false if the node was never bound, and is therefore stopped now. */
    synchronized boolean requestStop() {
        reminder.dismiss();
        lifecycle.enter(bound == null ? Phase.STOPPED : Phase.LEAVING);
        return bound != null;
    }

    void becomeStopped() {
        lifecycle.enter(Phase.STOPPED);
        stopping.tryEmitEmpty();
    }

    /** Runs an action on the event loop and signals its result on a lifecycle thread. */
    Mono<Void> onEventLoop(Function<BoundResources, Mono<Void>> action) {
        return Mono.defer(() -> {
            BoundResources resources = bound;
            if (lifecycle.hasReached(Phase.STOPPED)) {
                return Mono.error(StoppedErrors.create());
            }
            if (resources == null) {
                return Mono.error(new IllegalStateException("The node is not bound: call start() or bind() first"));
            }
            return Mono.defer(() -> action.apply(resources))
                    .subscribeOn(resources.scheduler())
                    .publishOn(signals)
                    .onErrorMap(RejectedExecutionException.class, rejected -> StoppedErrors.create());
        });
    }
}
