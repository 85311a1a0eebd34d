package dev.grapevine.runtime.lease;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.lease.Leases;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.Phase;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.lease.Rivals.Entry;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** Runs the lease requests of one node on its event loop, and ends them when it stops. Does nothing until it is used. */
public final class LeaseRuntime {

    private static final Logger log = LoggerFactory.getLogger(LeaseRuntime.class);

    /** The limit of held and waiting requests. Each held lease costs a confirmed write per renewal. */
    static final int MAX_REQUESTS = 16_384;

    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(10);

    private static final String STOPPING = "the node is stopping";

    private final LeaseNode node;
    private final Map<String, LeaseContender> contenders = new ConcurrentHashMap<>();
    private final Set<LeaseRequest> requests = ConcurrentHashMap.newKeySet();
    private final Sinks.Empty<Void> resigned = Sinks.empty();
    private final Sinks.Empty<Void> stopped = Sinks.empty();
    private final AtomicInteger lostWhileLeaving = new AtomicInteger();
    private volatile @Nullable ClaimTable table;
    private boolean hasLeftPeers;

    public LeaseRuntime(LeaseNode node) {
        this.node = node;
    }

    /** Returns a handle. The first call starts to observe the claims, and to remove unused ones under its rule. */
    public synchronized Leases leases(Replicas rule) {
        LeaseOptions options = new LeaseOptions(rule, LeaseOptions.DEFAULT_LEASE_TIME);
        if (table == null) {
            ClaimTable opened = new ClaimTable(node);
            table = opened;
            opened.changes()
                    .filter(contenders::containsKey)
                    .subscribe(prefix -> onEventLoop(() -> withContender(prefix, LeaseContender::advance)));
            ticks(SWEEP_INTERVAL)
                    .concatMap(tick -> Mono.defer(() -> opened.sweep(rule)).onErrorComplete(), 0)
                    .subscribe();
        }
        return new DefaultLeases(this, node, options);
    }

    private ClaimTable table() {
        return Objects.requireNonNull(table);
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

    /** Runs a body under the lease of a new request, and terminates after its release. */
    <T> Flux<T> hold(LeaseRequest request, Function<LeasedWork, Publisher<T>> body) {
        return Flux.deferContextual(context -> Flux.usingWhen(
                Mono.fromSupplier(() -> new LeasedWork(request, context)),
                leased -> Mono.fromRunnable(() -> submit(request)).thenMany(leased.guard(body.apply(leased))),
                this::release,
                (leased, error) -> release(leased),
                leased -> {
                    leased.cancel();
                    return release(leased);
                }));
    }

    private void submit(LeaseRequest request) {
        if (node.eventLoop() == null) {
            throw unavailable(request, isClosed() ? STOPPING : "the node has not started");
        }
        if (requests.size() >= MAX_REQUESTS) {
            throw unavailable(request, "this member already holds or waits for " + MAX_REQUESTS + " leases");
        }
        requests.add(request);
        Runnable add = () -> {
            if (isClosed()) {
                request.refuse(unavailable(request, STOPPING));
            } else if (request.timer.isDisposed()) {
                requests.remove(request); // its cancellation has overtaken it
            } else {
                contenders
                        .computeIfAbsent(
                                request.id.prefix(), prefix -> new LeaseContender(this, node, table(), request))
                        .add(request);
            }
        };
        if (isClosed() || !onEventLoop(add)) {
            throw unavailable(request, STOPPING);
        }
    }

    private static LeaseUnavailableException unavailable(LeaseRequest request, String reason) {
        return new LeaseUnavailableException("Cannot acquire the " + request.id + ": " + reason, null);
    }

    private Mono<Void> release(LeasedWork leased) {
        LeaseRequest request = leased.lease();
        Runnable remove = () -> {
            request.timer.dispose();
            request.invalidate();
            LeaseContender contender = contenders.get(request.id.prefix());
            if (contender == null) {
                request.markReleased();
            } else {
                contender.remove(request);
            }
        };
        return leased.returned()
                .then(Mono.defer(() -> onEventLoop(remove) ? request.released() : Mono.empty()))
                .takeUntilOther(stopped.asMono())
                .doOnTerminate(() -> {
                    if (hasResigned() && request.loss() != null) {
                        lostWhileLeaving.incrementAndGet();
                    }
                    requests.remove(request);
                    leased.released();
                });
    }

    private void withContender(String prefix, Consumer<LeaseContender> action) {
        LeaseContender contender = contenders.get(prefix);
        if (contender != null) {
            action.accept(contender);
        }
    }

    void retire(String prefix) {
        contenders.remove(prefix);
    }

    /** Returns whether some member is known to hold a name, whether or not it is present. */
    boolean isHeld(LeaseName id) {
        return holderEntry(id.prefix()) != null;
    }

    Optional<Member> holder(LeaseName id) {
        if (node.eventLoop() == null) {
            return Optional.empty();
        }
        String prefix = id.prefix();
        LeaseContender own = contenders.get(prefix);
        if (own != null && own.holds()) {
            return Optional.of(node.self());
        }
        return Optional.ofNullable(holderEntry(prefix)).flatMap(entry -> owner(prefix, entry));
    }

    private @Nullable Entry holderEntry(String prefix) {
        Entry blocker = table().rivals(
                        prefix, ClaimTable.key(prefix, node.self().origin()))
                .blocker(node.now().nanos());
        return blocker != null && blocker.isHeld() ? blocker : null;
    }

    private Optional<Member> owner(String prefix, Entry entry) {
        return node.members().stream()
                .filter(member -> entry.key().equals(ClaimTable.key(prefix, member.origin())))
                .findFirst();
    }

    String describeOwner(String prefix, Entry entry) {
        return owner(prefix, entry)
                .map(member -> LogSanitizer.sanitize(member.name()))
                .orElse("a member that is stopping or has failed");
    }

    /** Subscribes to a map operation, and passes its result to the event loop. */
    <T> void call(Mono<T> operation, Consumer<? super @Nullable T> onSuccess, Consumer<? super Throwable> onError) {
        operation
                .singleOptional()
                .subscribe(
                        result -> onEventLoop(() -> onSuccess.accept(result.orElse(null))),
                        error -> onEventLoop(() -> onError.accept(error)));
    }

    Disposable after(long nanos, Runnable task) {
        try {
            return eventLoop().schedule(task, Math.max(0, nanos), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException hasStopped) {
            return Disposables.disposed();
        }
    }

    private boolean onEventLoop(Runnable task) {
        Scheduler eventLoop = node.eventLoop();
        try {
            if (eventLoop != null) {
                eventLoop.schedule(task);
            }
            return eventLoop != null;
        } catch (RejectedExecutionException hasStopped) {
            return false;
        }
    }

    private Scheduler eventLoop() {
        return Objects.requireNonNull(node.eventLoop());
    }

    /** Completes on a user thread when the node leaves or stops. */
    Mono<Void> resigned() {
        return resigned.asMono().publishOn(node.threads()).onErrorComplete();
    }

    boolean hasResigned() {
        return node.lifecycle().hasReached(Phase.LEAVING);
    }

    boolean isClosed() {
        return node.lifecycle().hasReached(Phase.HANDING_OVER);
    }

    /** Ends the leaders' terms and the schedules; other leases serve the calls in flight. Runs on the event loop. */
    public void leave() {
        hasLeftPeers = node.members().size() > 1;
        resigned.tryEmitEmpty();
    }

    /** Members that have left ask each other only for a majority of several. Otherwise only the last one may acquire. */
    boolean isOrphaned(Replicas rule) {
        return hasLeftPeers && node.members().isEmpty() && !(rule.needsExpected() && node.expectedMembers() > 1);
    }

    /** Returns whether no lease is held or awaited. */
    public boolean isIdle() {
        return requests.isEmpty();
    }

    /** Cancels the remaining calls, and counts them and those that lost their lease since the leave. Runs on the event loop. */
    public int abort() {
        int open = requests.size() + lostWhileLeaving.get();
        contenders.values().forEach(contender -> contender.abort(STOPPING));
        return open;
    }

    /** Ends everything. Runs on the event loop, unless the node was never bound. */
    public void stop() {
        resigned.tryEmitEmpty();
        abort();
        if (!requests.isEmpty()) {
            log.warn(
                    "{}: stopped with {} leases whose work has not ended; they expire after their lease time",
                    node.logName(),
                    requests.size());
        }
        stopped.tryEmitEmpty();
    }
}
