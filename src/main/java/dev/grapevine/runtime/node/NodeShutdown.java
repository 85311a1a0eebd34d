package dev.grapevine.runtime.node;

import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.UserThreads;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Gives back everything that a node has, whether it was stopped or has failed. */
public final class NodeShutdown {

    private static final Logger log = LoggerFactory.getLogger(NodeShutdown.class);
    private static final Duration USERS_GRACE = Duration.ofSeconds(2);
    private static final Duration DRAIN_CHECK = Duration.ofMillis(10);
    private static final Duration DRAIN_LIMIT = Duration.ofSeconds(1);

    /** Peers that do not go on fetching are not waited for, see {@link dev.grapevine.protocol.step.PublishRoom#isLargeFetched}. */
    private static final Duration FETCH_LIMIT = Duration.ofSeconds(10);

    private final NodeComponents parts;
    private final NodeStatus status;
    private final JoinLeaveCoordinator joinLeave;
    private final Mono<Void> stopped = Mono.defer(this::stopNow).cache();
    private final Mono<Void> closed = Mono.defer(this::closeNow).cache();
    private final Sinks.Empty<Void> linksClosed = Sinks.empty();

    public NodeShutdown(NodeComponents parts, JoinLeaveCoordinator joinLeave) {
        this.parts = parts;
        this.status = parts.status();
        this.joinLeave = joinLeave;
    }

    /**
     * Leaves if need be and gives everything back, once however often it is asked for. Who asks on a thread that the node has for its
     * users may wait there, so he is told before these threads are gone.
     */
    public Mono<Void> stop() {
        return Mono.defer(() -> isOnUsersThread() ? stoppedButForThreads() : stopped);
    }

    private boolean isOnUsersThread() {
        Environment threads = parts.config().environment();
        return parts.config().ownsThreads()
                && Stream.of(threads.delivery(), threads.answers(), threads.lifecycle())
                        .anyMatch(scheduler -> scheduler instanceof UserThreads users && users.isCurrent());
    }

    private Mono<Void> stoppedButForThreads() {
        return onThreadOfItsOwn(
                thread -> Mono.firstWithSignal(stopped, linksClosed.asMono()).publishOn(thread));
    }

    /** Says that the pipeline failed; gives everything back on subscription. */
    Mono<Void> failed(Throwable error) {
        parts.ingress().ending();
        log.error("{} failed and stops; this is a defect of Grapevine", cluster(), error);
        return closed;
    }

    private Mono<Void> stopNow() {
        BoundResources bound = status.requestStop();
        parts.ingress().ending();
        if (bound == null) {
            logged("Ending the calls", parts.ingress()::close);
            logged("Completing the streams", parts.views()::complete);
            // A bind that is under way finds out by itself and gives its port back.
            return status.bindingUnderWay().then().onErrorComplete().then(threadsGivenBack(Mono.empty()));
        }
        // Not by way of a delivery thread: a subscriber may hold it.
        Mono<Void> drained =
                awaited(bound.scheduler(), DRAIN_LIMIT, () -> bound.links().isDrained());
        Mono<Void> gone = awaited(
                        bound.scheduler(), FETCH_LIMIT, () -> bound.links().isFetched())
                .then(Mono.defer(joinLeave::leaveNow).subscribeOn(bound.scheduler()))
                .then(Mono.defer(joinLeave::handOver).subscribeOn(bound.scheduler()))
                .then(drained)
                .then(Mono.fromRunnable(joinLeave::endPublishing))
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
        return Mono.fromRunnable(() -> {
                    parts.handshake().setOpen(false);
                    status.becomeStopped();
                    logged("Ending the calls", parts.ingress()::close);
                    logged("Completing the streams", parts.views()::complete);
                    logged("Giving up what was to be given again", parts.acknowledgements()::tick);
                    logged("Reporting lost messages", parts.backlog()::close);
                    logged("Ending the log", parts.log()::end);
                })
                .subscribeOn(bound.scheduler())
                .then(logged("Closing the links", bound.endpoint().close()))
                .then(threadsGivenBack(
                        logged("Giving back the threads", bound.transport().dispose())));
    }

    private void logged(String what, Runnable end) {
        try {
            end.run();
        } catch (Throwable error) { // a scheduler of the user's may throw anything
            warn(what, error);
        }
    }

    /** One part that cannot be given back does not keep the others. */
    private Mono<Void> logged(String what, Mono<Void> end) {
        return end.onErrorResume(error -> {
            warn(what, error);
            return Mono.empty();
        });
    }

    private void warn(String what, Throwable error) {
        log.warn("{} of {} failed", what, cluster(), error);
    }

    /**
     * Those of users, if they are the node's, and then the transport's. On a thread of its own, which may block: to shut down a pool
     * takes locks that its threads hold, for which the node's must not wait. Whoever is told goes on there, and may block too.
     */
    private Mono<Void> threadsGivenBack(Mono<Void> transport) {
        if (!parts.config().ownsThreads()) {
            return transport;
        }
        return onThreadOfItsOwn(timer -> Mono.fromRunnable(linksClosed::tryEmitEmpty)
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
                () -> parts.backlog().messages() == 0
                        && !parts.acknowledgements().isHandling());
    }

    private void warnOfBacklog() {
        long messages = parts.backlog().messages();
        if (messages > 0) {
            log.warn(
                    "{} stopped with up to {} messages that subscribers have not taken; they are lost if the process exits now",
                    parts.log().node(),
                    messages);
        } else if (parts.acknowledgements().isHandling()) {
            log.warn(
                    "{} stopped with unfinished handlers; their messages are lost if the process exits now",
                    parts.log().node());
        }
    }

    private static Mono<Void> onThreadOfItsOwn(Function<Scheduler, Mono<Void>> end) {
        // Not eager: whoever is told would be interrupted.
        return Mono.using(() -> Schedulers.newSingle(NodeShutdown::thread), end, Scheduler::dispose, false);
    }

    private Mono<Void> usersFinished() {
        Environment threads = parts.config().environment();
        return Mono.when(
                threads.delivery().disposeGracefully(),
                threads.answers().disposeGracefully(),
                threads.lifecycle().disposeGracefully());
    }

    private static Thread thread(Runnable task) {
        Thread thread = new Thread(task, "grapevine-end");
        thread.setDaemon(true);
        return thread;
    }

    private Mono<Void> usersInterrupted() {
        return Mono.fromRunnable(() -> {
            log.warn("A subscriber of {} still holds its thread; it is interrupted", cluster());
            Environment threads = parts.config().environment();
            threads.delivery().dispose();
            threads.answers().dispose();
            threads.lifecycle().dispose();
        });
    }

    private String cluster() {
        return parts.config().cluster();
    }
}
