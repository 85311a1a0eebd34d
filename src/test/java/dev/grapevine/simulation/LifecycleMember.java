package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.network.HostProcess;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** The application on the newest member of a {@link LifecycleScenario}. It pauses and dies with its process. */
@NullMarked
final class LifecycleMember {

    private static final Duration DEADLINE = Duration.ofSeconds(25);
    private static final Duration LAST_REQUESTS = Duration.ofSeconds(2);

    /** Lets the results of the last calls arrive, for which a real stop waits on its threads. */
    private static final Duration EXIT = Duration.ofMillis(1);

    final int index;
    final Grapevine node;

    private final SimulatedCluster cluster;
    private final LifecycleLedger ledger;
    private final LifecycleScenario.Load load;
    private final HostProcess process;
    private final Scheduler scheduler;
    private final Sinks.Empty<Void> requestsEnded = Sinks.empty();
    private final Map<String, String> unfinishedSends = new TreeMap<>();
    private boolean isStopping;
    private @Nullable Duration drainBegan;
    private Duration pausedWhileStopping = Duration.ZERO;
    private int requests;
    private int busyHandlers;
    private boolean hasMetPeer;
    private boolean wasListed;
    private boolean hasAnnouncedLeave;
    private boolean isRunningLongJob;
    private boolean wasKilledWithJobAfterLeave;

    LifecycleMember(SimulatedCluster cluster, LifecycleLedger ledger, LifecycleScenario.Load load) {
        this.cluster = cluster;
        this.ledger = ledger;
        this.load = load;
        index = cluster.size() - 1;
        node = cluster.node(index);
        process = cluster.context().network().hosts().get(index).process();
        scheduler = process.parallel();
        node.views().subscribe(view -> hasMetPeer |= view.size() > 1);
        node.ready().subscribe(null, stopped -> {}, () -> ledger.ready(index, hasMetPeer));
        cluster.node(0)
                .membership()
                .filter(event -> event.member().origin().equals(cluster.origin(index)))
                .subscribe(event -> {
                    wasListed = true;
                    hasAnnouncedLeave |= event.type() == MembershipEvent.Type.LEFT;
                });
        if (hasWrites()) {
            mails().work(job -> delay(Duration.ofMillis(200)).doOnNext(tick -> ledger.done.add(job.value())))
                    .onErrorComplete()
                    .subscribe();
        }
        if (load == LifecycleScenario.Load.LEASES) {
            lead();
        }
    }

    /** Terms are short, so that every member competes in every phase. */
    private void lead() {
        node.leases(Replicas.majority())
                .lead(
                        "leader",
                        lease -> Mono.using(
                                () -> ledger.leases.began(lease, () -> isRunning() && !process.isStalled()),
                                ended -> delay(Duration.ofSeconds(index == 0 ? 2 : 15)),
                                Runnable::run))
                .onErrorComplete()
                .then(delay(Duration.ofSeconds(1)))
                .repeat(() -> !isStopping())
                .subscribe();
    }

    void beginRequests() {
        if (hasWrites()) {
            String token = "token " + index;
            String balance = "balance " + index;
            changeInitialData(ledger.accounts(index).remove(token), "removals hold", token, null);
            changeInitialData(
                    ledger.accounts(index).update(balance, old -> old + "+1"), "updates hold", balance, "100+1");
        }
        Flux.interval(Duration.ZERO, Duration.ofSeconds(2), scheduler)
                .takeUntilOther(requestsEnded.asMono())
                .subscribe(tick -> request(), cluster::broken);
    }

    void endRequests() {
        requestsEnded.tryEmitEmpty();
    }

    private void changeInitialData(Mono<?> call, String invariant, String key, @Nullable String expected) {
        call.subscribe(null, refused -> {}, () -> {
            if (ledger.couldSync(index)) {
                ledger.promise(
                        index,
                        invariant,
                        key,
                        () -> ledger.hasSecondFounder()
                                || Objects.equals(ledger.accounts(0).get(key), expected));
            }
        });
    }

    private void request() {
        String item = produce();
        if (hasWrites()) {
            unfinishedSends.put(item, "no result");
            Mono<Void> sent = mails().send("sent " + item)
                    .doOnSuccess(none -> unfinishedSends.remove(item))
                    .doOnError(error -> unfinishedSends.put(item, error.toString()));
            promise(sent, "sent jobs are done", item, () -> ledger.done.contains("sent " + item));
        }
    }

    private String produce() {
        int sequence = ++requests;
        String item = "item " + sequence + " of node " + index;
        // A subscriber is not owed what was published in another cluster.
        boolean isMember = wasListed;
        promise(
                node.topic("orders", Codecs.utf8()).publish(item),
                "retained messages arrive",
                item,
                () -> !isMember || ledger.received.contains(item) || ledger.isGapAfterSwitch(index, sequence));
        if (hasWrites()) {
            promise(ledger.accounts(index).put(item, "new"), "writes hold", item, () -> ledger.accounts(0)
                    .containsKey(item));
            promise(mails().enqueue(item), "enqueued jobs are done", item, () -> ledger.done.contains(item));
        }
        return item;
    }

    private void promise(Mono<?> call, String invariant, String item, BooleanSupplier isKept) {
        call.subscribe(null, refused -> {}, () -> ledger.promise(index, invariant, item, isKept));
    }

    /** Starts handlers that last into the drain. Slow ones publish, write and enqueue as their last act. */
    void occupy(LifecycleScenario.Handlers handlers, boolean ownsJob) {
        if (handlers == LifecycleScenario.Handlers.IDLE) {
            return;
        }
        Mono<?> slow =
                requestsEnded.asMono().then(delay(Duration.ofMillis(1_500))).doOnNext(tick -> produce());
        Mono<?> work = (handlers == LifecycleScenario.Handlers.SLOW ? slow : Mono.never())
                .doFirst(() -> busyHandlers++)
                .doFinally(signal -> busyHandlers--);
        scheduler.schedule(() -> {
            Topic<String> reports = node.topic("reports-" + index, Codecs.utf8());
            reports.handle(message -> work).onErrorComplete().subscribe();
            delay(Duration.ofMillis(100))
                    .then(reports.publish("report"))
                    .onErrorComplete()
                    .subscribe();
            if (hasWrites()) {
                longJobs(node)
                        .work(job -> work.doFirst(() -> isRunningLongJob = true)
                                .doFinally(signal -> isRunningLongJob = false))
                        .then(longJobs(ownsJob ? node : cluster.node(0)).enqueue("export"))
                        .onErrorComplete()
                        .subscribe();
            }
            if (load == LifecycleScenario.Load.LEASES) {
                node.leases(Replicas.majority())
                        .tryRun("lock-" + index, lease -> work)
                        .onErrorComplete()
                        .subscribe();
            }
        });
    }

    /** Stops by {@code stop()} alone, or in Spring's order. The time of the last requests is the application's. */
    void stop(boolean isSpring) {
        Mono<Void> drainBegins = Mono.fromRunnable(() -> {
            drainBegan = cluster.time();
            endRequests();
        });
        Mono<?> lastRequests = Flux.interval(LAST_REQUESTS.dividedBy(4), scheduler)
                .take(4)
                .doOnNext(tick -> request())
                .then();
        Mono<Void> before =
                isSpring ? node.leave().then(lastRequests).then(drainBegins).then(node.drain()) : drainBegins;
        scheduler.schedule(() -> {
            Duration limit = cluster.time().plus(DEADLINE).plus(isSpring ? LAST_REQUESTS : Duration.ZERO);
            isStopping = true;
            cluster.faults().log().note(cluster.time().toNanos(), "node " + index + " begins to stop");
            request();
            before.then(node.stop()).then(delay(EXIT)).subscribe(null, cluster::broken, () -> stopped(limit));
        });
    }

    private void stopped(Duration limit) {
        Duration excess = cluster.time().minus(EXIT).minus(limit).minus(pausedWhileStopping);
        if (excess.compareTo(Duration.ZERO) > 0) {
            ledger.violated("a stop takes at most 25 s", "node " + index + " took " + DEADLINE.plus(excess));
        }
        if (!ledger.wasSeparated(index) && !unfinishedSends.isEmpty()) {
            ledger.violated("sends reach a healthy worker", unfinishedSends.toString());
        }
        // A member that never met a peer has no reason to wait for one.
        ledger.stopped(index, hasMetPeer ? limit : cluster.time());
        cluster.stop(index);
    }

    void pause(Duration time) {
        pausedWhileStopping = isStopping() ? time : Duration.ZERO;
        ledger.failed(index);
        cluster.stall(index, time);
    }

    void kill() {
        if (isRunning()) {
            wasKilledWithJobAfterLeave = hasAnnouncedLeave && isRunningLongJob;
            ledger.killed(index);
            cluster.crash(index);
        }
    }

    /** Infers the phase from what an application can see. */
    boolean hasReached(LifecycleScenario.Phase phase) {
        return switch (phase) {
            case UNLINKED -> true;
            case LINKED -> hasMetPeer || cluster.bytesSent(index, 0) > 0;
            case SYNCING ->
                IntStream.range(0, index).anyMatch(source -> cluster.bytesSent(source, index) > 20_000) || isReady();
            case SERVING -> isReady();
            case LEAVE_ANNOUNCED -> hasAnnouncedLeave || node.currentState() == JoinState.LEFT;
            case DRAINING ->
                drainBegan != null && cluster.time().minus(drainBegan).toMillis() >= 100;
            case HANDING_OVER ->
                drainBegan != null
                        && (busyHandlers == 0
                                || cluster.time().minus(drainBegan).toSeconds() >= 20);
        };
    }

    boolean isReady() {
        return node.initialSync().isReady();
    }

    boolean isRunning() {
        return cluster.isRunning(index);
    }

    boolean isStopping() {
        return isStopping;
    }

    boolean wasKilledWithJobAfterLeave() {
        return wasKilledWithJobAfterLeave;
    }

    /** Opens the queue of this member's long job on any member. */
    WorkQueue<String> longJobs(Grapevine on) {
        return on.queue("exports-" + index, Codecs.utf8());
    }

    private WorkQueue<String> mails() {
        return node.queue("mails", Codecs.utf8());
    }

    private boolean hasWrites() {
        return load != LifecycleScenario.Load.TOPICS;
    }

    private Mono<Long> delay(Duration time) {
        return Mono.delay(time, scheduler);
    }
}
