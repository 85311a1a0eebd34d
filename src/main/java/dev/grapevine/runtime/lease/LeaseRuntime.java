package dev.grapevine.runtime.lease;

import dev.grapevine.lease.HeldLease;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.lease.Leases;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.leases.LeaseCore;
import dev.grapevine.protocol.leases.LeaseTerms.Quorum;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** Runs the lease requests of one node on its event loop, and ends them when it stops. Does nothing until it is used. */
public final class LeaseRuntime {

    /** A run with a fixed delay makes no other run late, so only this duration suggests that it hangs. */
    public static final Duration LONGEST_DELAYED_RUN = Duration.ofDays(1);

    private static final Logger log = LoggerFactory.getLogger(LeaseRuntime.class);

    /** The limit of held and waiting requests. */
    static final int MAX_REQUESTS = 16_384;

    static final String STOPPING = "the node is stopping";

    /** One for each subscription to a scheduled task. */
    final List<TaskTrigger> triggers = new CopyOnWriteArrayList<>();

    private final LeaseNode node;
    private final Set<LeasedWork> requests = Collections.synchronizedSet(new LinkedHashSet<>());
    private final Sinks.Empty<Void> resigned = Sinks.empty();
    private final Sinks.Empty<Void> aborted = Sinks.empty();
    private final Sinks.Empty<Void> stopped = Sinks.empty();
    private final AtomicInteger lostWhileLeaving = new AtomicInteger();
    private @Nullable Quorum sweepRule;
    private @Nullable LeaseLoop loop;
    private boolean hasLeftPeers;

    public LeaseRuntime(LeaseNode node) {
        this.node = node;
    }

    /** Returns a handle. The first call starts to observe the claims, and to remove unused ones under its rule. */
    public synchronized Leases leases(Replicas rule) {
        LeaseOptions options = new LeaseOptions(rule);
        if (sweepRule == null) {
            sweepRule = options.terms().rule();
            node.ready().onErrorComplete().subscribe(null, null, this::loop);
        }
        return new DefaultLeases(this, node, options);
    }

    /** Starts the loop if necessary. Is empty before the bind. */
    private synchronized Optional<LeaseLoop> loop() {
        Scheduler eventLoop = node.eventLoop();
        if (loop == null && eventLoop != null && sweepRule != null) {
            loop = new LeaseLoop(node, eventLoop, sweepRule, this::isOrphaned);
            loop.start(hasResigned());
        }
        return Optional.ofNullable(loop);
    }

    private void applyNow(Consumer<LeaseCore> input) {
        loop().ifPresent(running -> running.applyNow(input));
    }

    /** Emits on user threads, from when the node is ready until it stops. Skips the ticks that are not requested. */
    Flux<Long> ticks(Duration interval) {
        return node.ready()
                .thenMany(Flux.defer(() -> Flux.interval(Duration.ZERO, interval, eventLoop())))
                .takeUntilOther(stopped.asMono())
                .onBackpressureLatest()
                .publishOn(node.threads(), 1)
                .onErrorComplete(error -> isClosed());
    }

    /** Completes on a user thread after a delay, or as soon as the node has stopped. */
    Mono<Void> delay(Duration delay) {
        return Mono.defer(() -> Mono.delay(delay, eventLoop()))
                .takeUntilOther(stopped.asMono())
                .publishOn(node.threads())
                .onErrorComplete(RejectedExecutionException.class)
                .then();
    }

    /** Runs a body under the lease of a new request. Terminates after the release, unless that waits for cancelled work. */
    <T> Flux<T> hold(LeaseRequest request, Function<LeasedWork, Publisher<T>> body) {
        return Flux.from(subscriber -> {
            CoreSubscriber<? super T> caller = Operators.toCoreSubscriber(subscriber);
            Flux.usingWhen(
                            Mono.just(new LeasedWork(this, request, caller)),
                            leased -> Mono.fromRunnable(() -> {
                                        leased.refuseReentry();
                                        leased.limitNestedLeader(caller.currentContext());
                                        submit(leased);
                                    })
                                    .thenMany(leased.guard(body.apply(leased))),
                            this::end)
                    .subscribe(caller);
        });
    }

    private void submit(LeasedWork leased) {
        LeaseRequest request = leased.lease();
        if (node.eventLoop() == null) {
            throw unavailable(request, isClosed() ? STOPPING : "the node has not started");
        }
        if (requests.size() >= MAX_REQUESTS) {
            throw unavailable(request, "this member already holds or waits for " + MAX_REQUESTS + " leases");
        }
        requests.add(leased);
        if (isClosed()) {
            throw unavailable(request, STOPPING);
        }
        if (request.isInvalidated()) {
            requests.remove(leased); // its cancellation has overtaken it
        } else {
            loop().orElseThrow().acquire(request);
        }
    }

    static LeaseUnavailableException unavailable(LeaseRequest request, String reason) {
        return new LeaseUnavailableException("Cannot acquire the " + request.id + ": " + reason, null);
    }

    private Mono<Void> end(LeasedWork leased) {
        leased.end();
        return leased.returned().takeUntilOther(stopped.asMono()).then(Mono.defer(() -> {
            CompletableFuture<?> settled = leased.settled().toFuture();
            if (settled.isDone()) {
                return release(leased);
            }
            Mono.fromFuture(settled).then(release(leased)).subscribe();
            return Mono.empty();
        }));
    }

    private Mono<Void> release(LeasedWork leased) {
        LeaseRequest request = leased.lease();
        return Mono.<Void>create(sink -> remove(request, sink::success))
                .takeUntilOther(stopped.asMono())
                .doOnTerminate(() -> {
                    if (hasResigned() && request.loss() != null) {
                        lostWhileLeaving.incrementAndGet();
                    }
                    requests.remove(leased);
                    leased.released();
                });
    }

    private void remove(LeaseRequest request, Runnable whenReleased) {
        request.invalidate(whenReleased);
        loop().ifPresentOrElse(running -> running.release(request), request::markReleased);
    }

    /** Returns whether some member is known to hold a name, whether or not it is present. */
    boolean isHeld(LeaseName id) {
        return loop().flatMap(running -> running.otherHolder(id)).isPresent();
    }

    public List<HeldLease> held() {
        return LeaseListing.of(node, this::isHeld);
    }

    Optional<Member> holder(LeaseName id) {
        return loop().flatMap(running -> running.holder(id));
    }

    private Scheduler eventLoop() {
        return Objects.requireNonNull(node.eventLoop());
    }

    /** Completes on a user thread when the node leaves or stops. */
    Mono<Void> resigned() {
        return resigned.asMono().publishOn(node.threads()).onErrorComplete();
    }

    /** Completes when a shutdown has ended the remaining leases. */
    Mono<Void> aborted() {
        return aborted.asMono();
    }

    boolean hasResigned() {
        return node.host().isLeaving();
    }

    boolean isClosed() {
        return node.host().lifecycle().hasReached(Phase.HANDING_OVER);
    }

    /** Ends the leaders' terms and the schedules; other leases serve the calls in flight. Runs on the event loop. */
    public void leave() {
        hasLeftPeers = node.members().size() > 1;
        applyNow(LeaseCore::leave);
        resigned.tryEmitEmpty();
    }

    /** Members that have left ask each other only for a majority. Otherwise only the last one may acquire. */
    public boolean isOrphaned(Replicas rule) {
        return hasLeftPeers && node.members().isEmpty() && !rule.needsExpected();
    }

    /** Returns whether no lease is held or awaited. */
    public boolean isIdle() {
        return requests.isEmpty();
    }

    /** Returns whether the drain need not wait any longer. */
    public boolean isDrained() {
        return unfinished() == 0;
    }

    /** A member that is alone has no successor to keep out, and the others can wait for a long release delay. */
    private int unfinished() {
        boolean isAlone = isAlone();
        List<LeasedWork> open = new ArrayList<>(requests);
        open.removeIf(leased -> leased.isLingering()
                && (isAlone
                        || leased.lease().remainingDelay()
                                > leased.lease().options.gracePeriod().toNanos()));
        return open.size();
    }

    private boolean isAlone() {
        return !hasLeftPeers
                && node.members().stream()
                        .allMatch(member -> member.origin().equals(node.self().origin()));
    }

    /** Cancels the remaining calls, and counts them and those that lost their lease since the leave. Runs on the event loop. */
    public int abort() {
        int open = unfinished() + lostWhileLeaving.get();
        // Members that have left may still find a majority.
        applyNow(core -> core.abort(!isAlone() || node.host().expectedMembers() > 1));
        aborted.tryEmitEmpty();
        return open;
    }

    /** Ends everything. Runs on the event loop, unless the node was never bound. */
    public void stop() {
        resigned.tryEmitEmpty();
        abort();
        loop().ifPresent(running -> running.host.stop());
        new ArrayList<>(requests)
                .stream()
                        .map(LeasedWork::lease)
                        .filter(request -> !request.wasGranted())
                        .forEach(request -> request.refuse(unavailable(request, STOPPING)));
        if (!requests.isEmpty()) {
            log.warn(
                    "{}: stopped with {} leases whose work has not ended; they expire after their lease time",
                    node.logName(),
                    requests.size());
        }
        stopped.tryEmitEmpty();
    }
}
