package dev.grapevine.runtime.node;

import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Lifecycle;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.runtime.SimulatedScheduler;
import dev.grapevine.runtime.UserThreads;
import dev.grapevine.runtime.call.CallRuntime;
import dev.grapevine.runtime.lease.LeaseRuntime;
import dev.grapevine.runtime.limit.BucketRuntime;
import dev.grapevine.runtime.link.PeerLinks;
import dev.grapevine.runtime.node.ShutdownTimeouts.Cutoff;
import dev.grapevine.runtime.support.StopHook;
import dev.grapevine.runtime.topic.SubscriberDrain;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/**
 * The steps of a shutdown: leave, drain, hand over and close. Each runs once, after those before it. They share one
 * deadline, whose clock is paused between two steps, while the application stops its other parts.
 *
 * <p>A {@link StopHook} can have the application detached before the last handover. Its streams then end as in a close, and
 * the shutdown pauses, so that its caches can still announce the changes of its destroy methods.
 */
public final class NodeShutdown {

    private static final Logger log = LoggerFactory.getLogger(NodeShutdown.class);

    private static final Duration POLL = Duration.ofMillis(10);

    /** Keep a frozen peer or a stuck handler from using up a deadline that is still far away. */
    private static final Duration FLUSH_LIMIT = Duration.ofSeconds(1);

    private static final Duration USERS_LIMIT = Duration.ofSeconds(2);
    private static final Duration RELEASE_LIMIT = Duration.ofSeconds(3);
    private static final Duration TRANSFER_LIMIT = Duration.ofSeconds(10);

    private final NodeComponents node;
    private final NodeStatus status;
    private final Lifecycle lifecycle;
    private final CallRuntime calls;
    private final LeaseRuntime leases;
    private final AtomicMapRegistry atomicMaps;
    private final BucketRuntime buckets;
    private final ShutdownTimeouts timeouts;
    private final ShutdownSummary summary = new ShutdownSummary();
    private final Sinks.Empty<Void> linksClosed = Sinks.empty();
    private final Sinks.Empty<Void> detached = Sinks.empty();
    private final Sinks.Empty<Void> mayClose = Sinks.empty();

    private final Mono<Void> left = step(() -> handOverBuckets().then(Mono.defer(this::announce)));
    private final Mono<Void> drained = left.then(step(this::drainWork));
    private final Mono<Void> handedOver = drained.then(step(this::handOver));
    private final Mono<Void> closed = Mono.defer(this::close).cache();
    private final Mono<Void> stopped = Mono.defer(this::stopNow).cache();

    /** The time that the completed steps took, and when the shutdown would have begun without pauses between them. */
    private volatile long spent;

    private volatile long origin;

    private long drainEnd;
    private long earlierDeadLetters;
    private volatile StopHook hook = new StopHook(Mono.empty(), () -> 0, false);

    /** Whether code on a user thread has subscribed to the stop, so that a topic handler may be waiting for it. */
    private volatile boolean isAwaitedByUser;

    public NodeShutdown(NodeComponents node, LeaseRuntime leases, AtomicMapRegistry atomicMaps, BucketRuntime buckets) {
        this.node = node;
        this.status = node.status();
        this.lifecycle = status.lifecycle();
        this.calls = node.calls();
        this.leases = leases;
        this.atomicMaps = atomicMaps;
        this.buckets = buckets;
        this.timeouts = node.config().shutdown();
    }

    /** A hook's work is drained after the leave, in a step of its own. */
    public Mono<Void> leave() {
        Mono<Void> work = Mono.deferContextual(
                        subscriber -> Mono.justOrEmpty(subscriber.<StopHook>getOrEmpty(StopHook.class)))
                .flatMap(given -> step(
                        () -> given.work().take(until(Cutoff.WORK, Duration.ofNanos(timeouts.drain())), eventLoop())));
        return ifBound(Mono.defer(() -> lifecycle.hasReached(Phase.JOINED) ? left.then(work) : Mono.empty()));
    }

    public Mono<Void> drain() {
        return ifBound(drained);
    }

    private Mono<Void> ifBound(Mono<Void> steps) {
        return Mono.defer(() -> status.bound() == null ? Mono.<Void>empty() : status.onEventLoop(bound -> steps))
                .onErrorComplete(error -> lifecycle.hasReached(Phase.STOPPED));
    }

    /** A caller on one of the node's user threads may block there, so it is signalled before they are disposed. */
    public Mono<Void> stop() {
        return Mono.deferContextual(subscriber -> {
            Optional<StopHook> given = subscriber.getOrEmpty(StopHook.class);
            hook = given.orElse(hook);
            boolean keepsLinks = given.filter(StopHook::keepsLinks).isPresent();
            if (!keepsLinks) {
                mayClose.tryEmitEmpty();
            }
            Mono<Void> end = keepsLinks ? Mono.firstWithSignal(stopped, detached.asMono()) : stopped;
            boolean isOwnThread = node.config().ownsThreads()
                    && node.userThreads().stream()
                            .anyMatch(scheduler -> scheduler instanceof UserThreads users && users.isCurrent());
            // The drain would wait for a handler that waits for it.
            if (isOwnThread && !NodeCloser.forbidWaiting(subscriber)) {
                isAwaitedByUser = true;
            } else if (node.config().environment().lifecycle() instanceof SimulatedScheduler) {
                NodeCloser.forbidWaiting(subscriber);
            }
            return isOwnThread ? onDedicatedThread(Mono.firstWithSignal(end, linksClosed.asMono())::publishOn) : end;
        });
    }

    /** Logs a failure of the node's loop and returns a Mono that releases all resources. */
    Mono<Void> failed(Throwable error) {
        node.ingress().ending();
        node.storage().coreFailed(error);
        log.error(
                "{}: stopping after an internal error. This is a bug in Grapevine; please report it",
                node.config().cluster(),
                error);
        return closed;
    }

    private Mono<Void> stopNow() {
        node.ingress().ending();
        if (status.requestStop()) {
            return logged("hand over", handedOver).then(closed);
        }
        resume(Cutoff.WORK);
        endCalls();
        // A bind in flight notices the stop and releases its port.
        return status.bindInFlight()
                .then()
                .onErrorComplete()
                .then(node.config().ownsThreads() ? onDedicatedThread(this::deadLettersHandled) : Mono.empty())
                .then(releaseThreads(Mono.empty()));
    }

    private Mono<Void> step(Supplier<Mono<Void>> body) {
        return Mono.defer(() -> lifecycle.hasReached(Phase.STOPPED)
                        ? Mono.empty()
                        : Mono.fromRunnable(() -> resume(Cutoff.WORK))
                                .then(Mono.defer(body))
                                .doOnTerminate(() -> spent = elapsed())
                                .subscribeOn(eventLoop())
                                .takeUntilOther(status.stopping()))
                .cache();
    }

    /** Time beyond the cutoff is not counted, so that a pause of the process does not take the data's reserve. */
    private void resume(Cutoff latest) {
        origin = now() - Math.min(spent, timeouts.at(latest));
    }

    /** Precedes the leave, which moves their keys. Half of the time is kept for running work. */
    private Mono<Void> handOverBuckets() {
        return buckets.isUsed()
                ? buckets.handOver(until(Cutoff.WORK).toNanos() / 2)
                        .doOnNext(unsent -> summary.lost(unsent, "buckets of rate limits"))
                        .then()
                        .publishOn(eventLoop())
                : Mono.empty();
    }

    private Mono<Void> announce() {
        lifecycle.enter(Phase.LEAVING);
        node.ingress().abandonInitialSync();
        earlierDeadLetters = calls.givenUpSends();
        leases.leave();
        node.commands().accept(new Input.Leave());
        return node.views()
                .left()
                .asMono()
                .take(until(Cutoff.WORK), eventLoop())
                .doOnSuccess(none -> lifecycle.enter(Phase.LEFT));
    }

    private Mono<Void> drainWork() {
        lifecycle.enter(Phase.DRAINING);
        drainEnd = Math.min(spent + timeouts.drain(), timeouts.at(Cutoff.WORK));
        boolean hasTime = drainEnd > spent;
        return drainCalls()
                .then(Mono.defer(this::drainSubscribers).subscribeOn(eventLoop()))
                .then(awaitWork(this::areClusterCallsDrained)) // last, because handlers take leases
                .doOnSuccess(none -> {
                    if (hasTime && elapsed() >= drainEnd) {
                        log.warn(
                                "{}: the drain ended at its timeout of {} ms. Running responders, workers and work under"
                                        + " leases are cancelled, and jobs may run again; check for a handler or subscriber that"
                                        + " is slow or waits for this stop",
                                node.log().node(),
                                timeouts.drain() / 1_000_000);
                    }
                });
    }

    private boolean areClusterCallsDrained() {
        return leases.isDrained() && atomicMaps.isIdle();
    }

    private Mono<Void> drainCalls() {
        return Mono.defer(() -> awaitWork(calls.jobs()::isIdle).and(calls.drain(until(drainEnd))));
    }

    /** Waits for the backlog of the topic subscribers, and then for the calls that they made. */
    private Mono<Void> drainSubscribers() {
        if (isAwaitedByUser || !SubscriberDrain.isNeeded(node.views().topics())) {
            return Mono.empty();
        }
        SubscriberDrain drain = new SubscriberDrain(node.views().topics(), now());
        calls.handlers().setDrainingSubscribers(true);
        return awaitWork(() -> isAwaitedByUser || drain.isDone(now()))
                .doOnTerminate(() -> calls.handlers().setDrainingSubscribers(false))
                .then(drainCalls());
    }

    private Mono<Void> handOver() {
        PeerLinks links = bound().links();
        return Flux.concat(
                        awaitWork(
                                () -> calls.jobs().isIdle() && areClusterCallsDrained()), // those begun since the drain
                        Mono.defer(this::releaseWork),
                        sendPending(),
                        Mono.defer(() -> hook.keepsLinks() ? detach().then(sendPending()) : Mono.empty()),
                        Mono.defer(this::handOverData),
                        await(Cutoff.MESSAGES, TRANSFER_LIMIT, links::isCaughtUp),
                        await(Cutoff.MESSAGES, FLUSH_LIMIT, links::isDrained))
                .then();
    }

    /** Releases the leases, jobs and reserved permits, so that the others need not wait for them to expire. */
    private Mono<Void> releaseWork() {
        lifecycle.enter(Phase.HANDING_OVER);
        summary.interrupted(leases.abort(), "calls under leases");
        calls.jobs().release();
        buckets.releasePermits();
        return Mono.when(
                await(Cutoff.RELEASE, USERS_LIMIT, buckets::hasReleasedPermits),
                await(Cutoff.RELEASE, USERS_LIMIT, leases::isIdle),
                await(Cutoff.RELEASE, RELEASE_LIMIT, calls.jobs()::isReleased).doOnSuccess(none -> {
                    long jobs = calls.queueStats().stream()
                            .mapToLong(queue -> queue.waiting() + queue.delayed() + queue.retrying())
                            .sum();
                    boolean survive = calls.jobs().finish();
                    summary.handedOver(survive ? jobs : 0, "enqueued job", "enqueued jobs");
                    summary.lost(survive ? 0 : jobs, "enqueued jobs");
                }));
    }

    private Mono<Void> sendPending() {
        PeerLinks links = bound().links();
        return Flux.concat(
                        Mono.defer(() -> awaitEnd(
                                        logged("send pending events", hook.work()), Cutoff.RELEASE, eventLoop()))
                                .publishOn(eventLoop()),
                        await(Cutoff.RELEASE, TRANSFER_LIMIT, links::isFetched),
                        await(Cutoff.RELEASE, FLUSH_LIMIT, links::isDrained))
                .then();
    }

    /** Completes at the next stop. The subscribers end first, because the application is about to destroy what they use. */
    private Mono<Void> detach() {
        lifecycle.enter(Phase.DETACHED);
        endClusterCalls();
        logged("end the jobs", calls::detach);
        logged("end rate limits", buckets::close);
        logged("complete the streams", node.views()::completeStreams);
        logged("give up pending redeliveries", node.acknowledgements()::tick);
        Mono<Void> subscribers = onDedicatedThread(
                timer -> endSubscribers(List.of(node.config().environment().delivery()), timer));
        Mono<Void> ended = deadLettersHandled(eventLoop())
                .then(node.config().ownsThreads() && !isAwaitedByUser ? subscribers : Mono.empty());
        return awaitEnd(ended, Cutoff.RELEASE, eventLoop())
                .then(Mono.defer(() -> {
                    spent = elapsed();
                    detached.tryEmitEmpty();
                    return mayClose.asMono();
                }))
                .publishOn(eventLoop())
                .doOnSuccess(none -> resume(Cutoff.RELEASE));
    }

    /** Refuses further writes and messages, which no peer would receive. */
    private Mono<Void> handOverData() {
        node.ingress().endWrites();
        node.ingress().endPublishing();
        Mono<Effect.HandedOver> begin = Mono.fromRunnable(() ->
                node.commands().accept(new Input.HandOver(until(Cutoff.STATE).toNanos())));
        // Subscribe first: the answer may be synchronous.
        return Flux.merge(node.views().handedOver().asFlux().take(1), begin)
                .doOnNext(result -> {
                    boolean isStored = node.storage().isStoring();
                    boolean isAlarming = node.views().joinState().find().isPresent()
                            && node.log().leftBehind(result.left(), isStored);
                    summary.handedOver(result.transferred(), "change to maps and queues", "changes to maps and queues");
                    summary.lost(isStored ? 0 : result.left(), "changes to maps and queues", isAlarming);
                    summary.lost(result.unreached(), "slow or unreachable members' share of the last messages");
                })
                .then();
    }

    private Mono<Void> close() {
        resume(Cutoff.MESSAGES);
        Mono<Void> network = Mono.when(
                logged("leave the seed registry", status.unregister()),
                logged("close the links", bound().endpoint().close()));
        return Mono.defer(() -> {
                    node.handshake().setOpen(false);
                    status.becomeStopped();
                    endCalls();
                    logged("give up pending redeliveries", node.acknowledgements()::tick);
                    logged("report lost messages", node.backlog()::close);
                    logged("clear the link meters", () -> node.observer().linksSampled(List.of()));
                    logged("flush the log", node.log()::end);
                    return Mono.when(
                            awaitEnd(network, Cutoff.CLOSE, eventLoop()),
                            logged(
                                    "close the storage",
                                    node.storage().close(eventLoop(), until(Cutoff.CLOSE, TRANSFER_LIMIT))),
                            logged("deliver the dead letters", deadLettersHandled(eventLoop())));
                })
                .subscribeOn(eventLoop())
                .then(releaseThreads(
                        logged("dispose the transport", bound().transport().dispose())));
    }

    private void endClusterCalls() {
        logged("end the leases", leases::stop);
        logged("end the calls on atomic maps", atomicMaps::stop);
    }

    private void endCalls() {
        endClusterCalls();
        logged("end pending calls", node.ingress()::close);
        logged("end requests and jobs", calls::close);
        logged("end rate limits", buckets::close);
        logged("complete the streams", node.views()::complete);
    }

    private Mono<Void> deadLettersHandled(Scheduler timer) {
        Duration limit = Duration.ofNanos(Math.max(timeouts.drain(), USERS_LIMIT.toNanos()));
        return poll(timer, () -> until(Cutoff.CLOSE, limit), () -> !calls.deadLetters()
                .isBusy());
    }

    /**
     * Disposes the user threads, if the node owns them, and then the transport. Runs on a dedicated thread, because
     * shutting down a pool takes locks for which the event loop must not wait. The subscriber continues on that thread
     * and may block it.
     */
    private Mono<Void> releaseThreads(Mono<Void> transport) {
        if (!node.config().ownsThreads()) {
            // Lets the last results reach their callers before a simulated process ends.
            Mono<?> turn = status.bound() == null ? Mono.empty() : Mono.delay(Duration.ofMillis(1), eventLoop());
            return turn.doOnTerminate(this::report).then(transport);
        }
        return onDedicatedThread(timer -> Mono.fromRunnable(linksClosed::tryEmitEmpty)
                .subscribeOn(timer)
                .then(endSubscribers(node.userThreads(), timer))
                .doOnTerminate(this::report)
                .then(awaitEnd(transport, Cutoff.END, timer))
                .publishOn(timer));
    }

    private Mono<Void> endSubscribers(List<Scheduler> threads, Scheduler timer) {
        Supplier<Duration> limit = () -> until(Cutoff.THREADS, USERS_LIMIT);
        return Flux.fromIterable(threads)
                .flatMap(Scheduler::disposeGracefully)
                .then()
                .subscribeOn(timer)
                .timeout(limit.get(), Mono.fromRunnable(() -> interrupt(threads)), timer)
                // Asynchronous subscribers hold no thread while they work, and get the same time.
                .and(poll(
                        timer,
                        limit,
                        () -> node.views().topics().unconsumed() == 0
                                && !node.acknowledgements().isHandling()));
    }

    private void interrupt(List<Scheduler> threads) {
        log.warn(
                "{}: a subscriber is still running after the stop; interrupting it",
                node.config().cluster());
        threads.forEach(Scheduler::dispose);
    }

    private void report() {
        summary.interrupted(calls.handlers().interrupted(), "requests and jobs");
        summary.interrupted(node.acknowledgements().isHandling() ? 1 : 0, "or more unfinished handlers of messages");
        summary.lost(calls.givenUpSends() - earlierDeadLetters, "sends that became dead letters");
        summary.lost(calls.deadLetters().unconsumed(), "dead letters not yet consumed");
        summary.lost(node.views().topics().unconsumed(), "messages not yet consumed");
        node.acknowledgements().close();
        summary.lost(hook.lostEvents().getAsLong(), "shared events");
        String line = node.log().node() + ": stopped in " + elapsed() / 1_000_000 + " ms" + summary.details();
        if (!summary.isClean()) {
            log.warn("{}", line);
        } else if (status.bound() != null) {
            log.info("{}", line);
        }
    }

    private Mono<Void> awaitWork(BooleanSupplier isDone) {
        return poll(eventLoop(), () -> until(drainEnd), isDone);
    }

    private Mono<Void> await(Cutoff cutoff, Duration limit, BooleanSupplier isDone) {
        return poll(eventLoop(), () -> until(cutoff, limit), isDone);
    }

    /** The cache keeps the work going if the wait ends first. */
    private Mono<Void> awaitEnd(Mono<Void> work, Cutoff cutoff, Scheduler timer) {
        return Mono.defer(() -> work.cache().or(Mono.delay(until(cutoff), timer).then()));
    }

    /** Completes on the timer when the condition holds, or at the limit. Tests the condition at least once. */
    private Mono<Void> poll(Scheduler timer, Supplier<Duration> limit, BooleanSupplier isDone) {
        return Mono.fromSupplier(() -> limit.get().toNanos() + elapsed())
                .flatMap(end -> Flux.interval(Duration.ZERO, POLL, timer)
                        .any(tick -> isDone.getAsBoolean() || elapsed() >= end))
                .then();
    }

    private Duration until(Cutoff cutoff, Duration limit) {
        return Collections.min(List.of(until(cutoff), limit));
    }

    private Duration until(Cutoff cutoff) {
        return until(timeouts.at(cutoff));
    }

    private Duration until(long end) {
        return Duration.ofNanos(Math.max(0, end - elapsed()));
    }

    private long elapsed() {
        return now() - origin;
    }

    /** The timers' clock, which also works if the node has failed because of its environment. */
    private long now() {
        return (status.bound() == null ? Schedulers.immediate() : eventLoop()).now(TimeUnit.NANOSECONDS);
    }

    private BoundResources bound() {
        return Objects.requireNonNull(status.bound());
    }

    private Scheduler eventLoop() {
        return bound().scheduler();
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
        return end.doOnError(error -> warn(what, error)).onErrorComplete();
    }

    private void warn(String what, Throwable error) {
        log.warn("{}: failed to {} during shutdown", node.config().cluster(), what, error);
    }

    private static Mono<Void> onDedicatedThread(Function<Scheduler, Mono<Void>> end) {
        // Not eager, which would interrupt the subscriber.
        return Mono.using(() -> Schedulers.newSingle(NodeShutdown::thread), end, Scheduler::dispose, false);
    }

    private static Thread thread(Runnable task) {
        Thread thread = new Thread(task, "grapevine-end");
        thread.setDaemon(true);
        return thread;
    }
}
