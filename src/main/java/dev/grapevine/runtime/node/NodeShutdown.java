package dev.grapevine.runtime.node;

import dev.grapevine.observe.NodeState;
import dev.grapevine.runtime.SimulatedScheduler;
import dev.grapevine.runtime.UserThreads;
import dev.grapevine.runtime.lease.LeaseRuntime;
import dev.grapevine.runtime.topic.SubscriberDrain;
import dev.grapevine.runtime.topic.TopicViews;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Drains a node and releases its resources, after a stop or a failure. */
public final class NodeShutdown {

    private static final Logger log = LoggerFactory.getLogger(NodeShutdown.class);
    private static final Duration USERS_GRACE = Duration.ofSeconds(2);
    private static final Duration DRAIN_CHECK = Duration.ofMillis(10);
    private static final Duration DRAIN_LIMIT = Duration.ofSeconds(1);

    /**
     * The limit for peers to fetch large or skipped messages. Stalled peers are not awaited; see
     * {@link dev.grapevine.protocol.step.PublishCapacity#isLargeFetched}.
     */
    private static final Duration FETCH_LIMIT = Duration.ofSeconds(10);

    private final NodeComponents node;
    private final NodeStatus status;
    private final JoinLeaveCoordinator joinLeave;
    private final LeaseRuntime leases;
    private final Mono<Void> workDrained = Mono.defer(this::drainWork).cache();
    private final Mono<Void> stopped = Mono.defer(this::stopNow).cache();
    private final Mono<Void> closed = Mono.defer(this::closeNow).cache();
    private final Sinks.Empty<Void> linksClosed = Sinks.empty();

    /** Whether code on a user thread has subscribed to the stop, so that a topic handler may be waiting for it. */
    private volatile boolean isAwaitedByUser;

    public NodeShutdown(NodeComponents node, JoinLeaveCoordinator joinLeave, LeaseRuntime leases) {
        this.leases = leases;
        this.node = node;
        this.status = node.status();
        this.joinLeave = joinLeave;
    }

    /**
     * Leaves the cluster if necessary and releases all resources; idempotent. A caller on one of the node's user
     * threads may block there, so its result completes before those threads are disposed.
     */
    public Mono<Void> stop() {
        return Mono.deferContextual(subscriber -> {
            boolean isOwnThread = isOnUsersThread();
            // The drain would wait for a handler that waits for it.
            if (isOwnThread && !NodeCloser.forbidWaiting(subscriber)) {
                isAwaitedByUser = true;
            } else if (node.config().environment().lifecycle() instanceof SimulatedScheduler) {
                NodeCloser.forbidWaiting(subscriber);
            }
            return isOwnThread ? stopWithoutAwaitingThreads() : stopped;
        });
    }

    /** Leaves the cluster and drains the requests, jobs and subscribers ahead of the stop; idempotent. */
    public Mono<Void> drain() {
        return Mono.defer(() -> status.bound() == null
                ? Mono.empty()
                : joinLeave.leave().then(workDrained).takeUntilOther(status.stopping()));
    }

    private Mono<Void> drainWork() {
        BoundResources bound = status.bound();
        if (bound == null || status.state() == NodeState.STOPPED) {
            return Mono.empty();
        }
        Duration timeout = node.config().drainTimeout();
        LongSupplier nanos = node.config().environment().nanos();
        long began = nanos.getAsLong();
        Supplier<Duration> remaining =
                () -> Collections.max(List.of(Duration.ZERO, timeout.minusNanos(nanos.getAsLong() - began)));
        Mono<Void> subscribers = Mono.defer(() -> drainSubscribers(bound.scheduler(), remaining));
        Mono<Void> leased = Mono.defer(() -> leases.drain(remaining.get())); // last, because handlers take leases
        leases.resign();
        return node.calls().drain(timeout).then(subscribers).then(leased).doOnSuccess(none -> {
            if (!timeout.isZero() && remaining.get().isZero()) {
                log.warn(
                        "{}: the drain ended at its timeout of {} ms. Running responders, workers and work under"
                                + " leases are cancelled, and jobs may run again; check for a handler or subscriber that"
                                + " is slow or waits for this stop",
                        node.log().node(),
                        timeout.toMillis());
            }
        });
    }

    /**
     * Waits for the backlog of the topic subscribers, and then for the calls that they made. Leaves first, so that the
     * backlog has everything that was published while the others listed this member.
     */
    private Mono<Void> drainSubscribers(Scheduler eventLoop, Supplier<Duration> remaining) {
        TopicViews topics = node.views().topics();
        LongSupplier nanos = node.config().environment().nanos();
        // Checked on the event loop, after the messages that were published before the stop.
        return Mono.fromSupplier(() -> !isAwaitedByUser && SubscriberDrain.isNeeded(topics))
                .subscribeOn(eventLoop)
                .filter(isNeeded -> isNeeded)
                .doOnNext(isNeeded -> node.calls().setDrainingSubscribers(true))
                .delayUntil(isNeeded -> joinLeave.leaveNow())
                .flatMap(isNeeded -> Mono.fromSupplier(() -> new SubscriberDrain(topics, nanos.getAsLong()))
                        .subscribeOn(eventLoop))
                .flatMap(drain -> Flux.interval(Duration.ZERO, DRAIN_CHECK, eventLoop)
                        .map(check -> remaining.get())
                        .filter(time -> time.isZero() || isAwaitedByUser || drain.isDone(nanos.getAsLong()))
                        .next())
                .doOnTerminate(() -> node.calls().setDrainingSubscribers(false))
                .onErrorComplete(RejectedExecutionException.class)
                .flatMap(node.calls()::drain);
    }

    private boolean isOnUsersThread() {
        return node.config().ownsThreads()
                && node.userThreads().stream()
                        .anyMatch(scheduler -> scheduler instanceof UserThreads users && users.isCurrent());
    }

    private Mono<Void> stopWithoutAwaitingThreads() {
        return onDedicatedThread(
                thread -> Mono.firstWithSignal(stopped, linksClosed.asMono()).publishOn(thread));
    }

    /** Logs a failure of the node's loop and returns a Mono that releases all resources. */
    Mono<Void> failed(Throwable error) {
        node.ingress().ending();
        node.storage().coreFailed(error);
        log.error(
                "{}: stopping after an internal error. This is a bug in Grapevine; please report it", cluster(), error);
        return closed;
    }

    private Mono<Void> stopNow() {
        BoundResources bound = status.requestStop();
        node.ingress().ending();
        if (bound == null) {
            logged("end the leases", leases::stop);
            logged("end pending calls", node.ingress()::close);
            logged("end requests and jobs", node.calls()::close);
            logged("complete the streams", node.views()::complete);
            // A bind in flight notices the stop and releases its port.
            return status.bindInFlight()
                    .then()
                    .onErrorComplete()
                    .then(node.config().ownsThreads() ? onDedicatedThread(this::deadLettersHandled) : Mono.empty())
                    .then(releaseThreads(Mono.empty()));
        }
        // Polled on the event loop, because a subscriber may be holding the delivery threads.
        Mono<Void> drained =
                awaited(bound.scheduler(), DRAIN_LIMIT, () -> bound.links().isDrained());
        Mono<Void> gone = workDrained // first, because handlers publish and write
                .then(leases.close().and(node.calls().finish()))
                .then(awaited(
                        bound.scheduler(), FETCH_LIMIT, () -> bound.links().isFetched()))
                .then(Mono.defer(joinLeave::leaveNow).subscribeOn(bound.scheduler()))
                .then(Mono.defer(joinLeave::handOver).subscribeOn(bound.scheduler()))
                .then(drained)
                .then(Mono.fromRunnable(joinLeave::endPublishing))
                .then(awaited(
                        bound.scheduler(), FETCH_LIMIT, () -> bound.links().isCaughtUp()))
                .then(drained);
        return gone.takeUntilOther(status.stopping()).onErrorComplete().then(closed);
    }

    /** Completes when the condition holds, or at the limit. */
    private static Mono<Void> awaited(Scheduler timer, Duration limit, BooleanSupplier isOut) {
        return Flux.interval(Duration.ZERO, DRAIN_CHECK, timer)
                .onBackpressureDrop()
                .take(limit.dividedBy(DRAIN_CHECK))
                .takeUntil(check -> isOut.getAsBoolean())
                .then();
    }

    private Mono<Void> closeNow() {
        BoundResources bound = status.bound();
        if (bound == null) {
            return Mono.error(new IllegalStateException("The node is not bound"));
        }
        Mono<Void> released = logged("close the links", bound.endpoint().close())
                .then(logged("close the storage", node.storage().close(bound.scheduler())));
        return Mono.fromRunnable(() -> {
                    node.handshake().setOpen(false);
                    status.becomeStopped();
                    logged("end the leases", leases::stop);
                    logged("end pending calls", node.ingress()::close);
                    logged("end requests and jobs", node.calls()::close);
                    logged("complete the streams", node.views()::complete);
                    logged("give up pending redeliveries", node.acknowledgements()::tick);
                    logged("report lost messages", node.backlog()::close);
                    logged("flush the log", node.log()::end);
                })
                .subscribeOn(bound.scheduler())
                .then(Mono.when(logged("leave the seed registry", status.unregister()), released))
                .then(logged("deliver the dead letters", deadLettersHandled(bound.scheduler())))
                .then(releaseThreads(
                        logged("dispose the transport", bound.transport().dispose())));
    }

    /** Comes after the handover and the storage, which a slow subscriber must not delay until the process is killed. */
    private Mono<Void> deadLettersHandled(Scheduler timer) {
        Duration limit = Collections.max(List.of(node.config().drainTimeout(), USERS_GRACE));
        return Mono.defer(() -> node.calls().isDeliveringDeadLetters()
                        ? Flux.interval(DRAIN_CHECK, timer)
                                .takeUntil(check -> !node.calls().isDeliveringDeadLetters()
                                        || DRAIN_CHECK.multipliedBy(check + 1).compareTo(limit) >= 0)
                                .then()
                        : Mono.<Void>empty())
                .doOnTerminate(this::warnOfDeadLetters);
    }

    private void warnOfDeadLetters() {
        long letters = node.calls().unconsumedDeadLetters();
        if (letters > 0) {
            log.warn(
                    "{}: stopped with {} dead letters not yet consumed by subscribers; those of send are lost if"
                            + " the process exits now",
                    node.log().node(),
                    letters);
        }
    }

    private void logged(String what, Runnable end) {
        try {
            end.run();
        } catch (Throwable error) { // a user's scheduler may throw anything
            warn(what, error);
        }
    }

    /** Logs a failure, so that the remaining resources are still released. */
    private Mono<Void> logged(String what, Mono<Void> end) {
        return end.onErrorResume(error -> {
            warn(what, error);
            return Mono.empty();
        });
    }

    private void warn(String what, Throwable error) {
        log.warn("{}: failed to {} during shutdown", cluster(), what, error);
    }

    /**
     * Disposes the user threads, if the node owns them, and then the transport. Runs on a dedicated thread, because
     * shutting down a pool takes locks for which the event loop must not wait. The subscriber continues on that thread
     * and may block it.
     */
    private Mono<Void> releaseThreads(Mono<Void> transport) {
        if (!node.config().ownsThreads()) {
            return transport;
        }
        return onDedicatedThread(timer -> Mono.fromRunnable(linksClosed::tryEmitEmpty)
                .then(Mono.defer(this::usersFinished))
                .subscribeOn(timer)
                .timeout(USERS_GRACE, usersInterrupted(), timer)
                .and(backlogHandled(timer))
                .doOnTerminate(this::warnOfBacklog)
                .then(transport)
                .publishOn(timer));
    }

    /** Asynchronous subscribers hold no thread while they work, and get the same time as those that do. */
    private Mono<Void> backlogHandled(Scheduler timer) {
        return awaited(
                timer,
                USERS_GRACE,
                () -> node.views().topics().unconsumed() == 0
                        && !node.acknowledgements().isHandling());
    }

    private void warnOfBacklog() {
        long messages = node.views().topics().unconsumed();
        if (messages > 0) {
            log.warn(
                    "{}: stopped with {} messages not yet consumed by subscribers; they are lost if the process"
                            + " exits now",
                    node.log().node(),
                    messages);
        } else if (node.acknowledgements().isHandling()) {
            log.warn(
                    "{}: stopped with unfinished handlers; their messages are lost if the process exits now",
                    node.log().node());
        }
    }

    private static Mono<Void> onDedicatedThread(Function<Scheduler, Mono<Void>> end) {
        // Not eager, which would interrupt the subscriber.
        return Mono.using(() -> Schedulers.newSingle(NodeShutdown::thread), end, Scheduler::dispose, false);
    }

    private Mono<Void> usersFinished() {
        return Mono.when(
                node.userThreads().stream().map(Scheduler::disposeGracefully).toList());
    }

    private static Thread thread(Runnable task) {
        Thread thread = new Thread(task, "grapevine-end");
        thread.setDaemon(true);
        return thread;
    }

    private Mono<Void> usersInterrupted() {
        return Mono.fromRunnable(() -> {
            log.warn(
                    "{}: a subscriber is still running {} s after the stop; interrupting it",
                    cluster(),
                    USERS_GRACE.toSeconds());
            node.userThreads().forEach(Scheduler::dispose);
        });
    }

    private String cluster() {
        return node.config().cluster();
    }
}
