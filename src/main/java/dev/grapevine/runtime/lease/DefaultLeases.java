package dev.grapevine.runtime.lease;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.membership.Member;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.lease.LeaseName.Kind;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.retry.Retry;

/** The {@link Leases} implementation: each operation is some work under {@link LeaseRuntime#hold}. */
record DefaultLeases(LeaseRuntime runtime, LeaseNode node, LeaseOptions options) implements Leases {

    private static final Logger log = LoggerFactory.getLogger(DefaultLeases.class);

    private static final String MARKERS = "grapevine.once";
    private static final Duration MAX_ONCE_DURATION = Duration.ofDays(36_525);
    private static final Duration HOLDER_SAMPLING = Duration.ofMillis(250);

    /** Tells the loss of a leader's own lease from that of a lease within its work. */
    private static final class TermEndedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        TermEndedException() {
            super("The term has ended", null, false, false);
        }
    }

    LeaseRequest request(LeaseName id, @Nullable Duration wait) {
        return new LeaseRequest(node, id, options, wait);
    }

    @Override
    public Replicas rule() {
        return options.rule();
    }

    @Override
    public <T> Flux<T> lead(String name, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        LeaseName id = new LeaseName(Kind.LOCK, name);
        Objects.requireNonNull(work, "work");
        Flux<T> terms = Flux.<T>defer(() -> runtime.hasResigned() ? Flux.empty() : term(request(id, null), work))
                .retryWhen(Retry.indefinitely().filter(TermEndedException.class::isInstance));
        return node.ready()
                .thenMany(terms)
                .onErrorComplete(error -> runtime.isClosed())
                .takeUntilOther(runtime.resigned());
    }

    private <T> Flux<T> term(LeaseRequest request, Function<? super Lease, ? extends Publisher<? extends T>> work) {
        return runtime.<T>hold(request, leased -> leased.<T>invoke(work)
                        .doFirst(() -> log.info("{}: holds the {}", node.logName(), request)))
                .onErrorMap(error -> error.equals(request.loss()), error -> {
                    log.warn("{}: {}. Its work is cancelled", node.logName(), error.getMessage());
                    return new TermEndedException();
                });
    }

    @Override
    public <T> Mono<T> run(String name, Duration wait, Function<? super Lease, ? extends Mono<? extends T>> work) {
        LeaseName id = new LeaseName(Kind.LOCK, name);
        Objects.requireNonNull(work, "work");
        if (wait.isNegative()) {
            throw new IllegalArgumentException("wait must not be negative, but was " + wait);
        }
        return Flux.defer(() -> runtime.<T>hold(request(id, wait), leased -> leased.invoke(work)))
                .singleOrEmpty();
    }

    @Override
    public Mono<Boolean> tryRun(String name, Function<? super Lease, ? extends Publisher<?>> work) {
        Objects.requireNonNull(work, "work");
        LeaseName id = new LeaseName(Kind.LOCK, name);
        return Mono.defer(() -> {
            LeaseRequest request = request(id, Duration.ZERO);
            return runtime.hold(request, leased -> leased.invoke(work))
                    .then(Mono.just(true))
                    .onErrorReturn(error -> error instanceof LeaseHeldException && !request.wasGranted(), false);
        });
    }

    @Override
    public Mono<Boolean> once(String name, Duration duration) {
        LeaseName id = new LeaseName(Kind.ONCE, name);
        if (duration.compareTo(Duration.ofMillis(1)) < 0 || duration.compareTo(MAX_ONCE_DURATION) > 0) {
            throw new IllegalArgumentException(
                    "duration must be at least 1 ms and at most 100 years, but was " + duration);
        }
        return Mono.defer(() -> new OnceCall(this, markers(duration), id).result());
    }

    @Override
    public Mono<Void> resetOnce(String name) {
        LeaseName id = new LeaseName(Kind.ONCE, name);
        return Mono.defer(() -> new OnceCall(this, markers(Duration.ofMillis(1)), id).reset());
    }

    private ReplicatedMap<String, Bytes> markers(Duration timeToLive) {
        return node.map(MARKERS, Codecs.bytes(), MapOptions.<Bytes>defaults().withTimeToLive(timeToLive));
    }

    @Override
    public Flux<ScheduledRun> schedule(
            String name, Schedule schedule, BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task) {
        return schedule(name, schedule, TaskOptions.defaults(), task);
    }

    @Override
    public Flux<ScheduledRun> schedule(
            String name,
            Schedule schedule,
            TaskOptions taskOptions,
            BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task) {
        RunHistory history = new RunHistory(node, new LeaseName(Kind.TASK, name));
        Objects.requireNonNull(schedule, "schedule");
        Objects.requireNonNull(taskOptions, "options");
        Objects.requireNonNull(task, "task");
        return Flux.using(
                () -> new TaskTrigger(history.id()),
                trigger -> node.ready()
                        .doFirst(() -> runtime.triggers.add(trigger))
                        .thenMany(Flux.defer(
                                () -> new TaskRunner(this, history, schedule, taskOptions, task).runs(trigger)))
                        .onErrorComplete(error -> runtime.isClosed()),
                trigger -> {
                    runtime.triggers.remove(trigger);
                    trigger.close();
                });
    }

    @Override
    public Flux<ScheduledRun> runNow(String name) {
        LeaseName id = new LeaseName(Kind.TASK, name);
        Mono<Void> unavailable = Mono.error(() -> TaskTrigger.unavailable(id));
        Mono<Void> ready = Mono.defer(() -> node.eventLoop() == null || runtime.hasResigned()
                ? unavailable
                : node.ready()
                        .onErrorResume(error -> unavailable)
                        .or(runtime.delay(LeaseOptions.CALL_TIMEOUT).then(unavailable)));
        return ready.thenMany(Flux.defer(() -> runtime.triggers.stream()
                .filter(trigger -> trigger.id().equals(id))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "The " + id + " is unknown, turned off or not yet started on this member"))
                .fire()
                // A caller that blocks must not hold up the run.
                .publishOn(node.threads(), 2)));
    }

    @Override
    public Optional<ScheduledRun> lastRun(String name) {
        return Optional.<ScheduledRun>ofNullable(new RunHistory(node, new LeaseName(Kind.TASK, name)).lastRun());
    }

    @Override
    public Optional<Member> holder(String name) {
        return runtime.holder(new LeaseName(Kind.LOCK, name));
    }

    @Override
    public Flux<Optional<Member>> holders(String name) {
        LeaseName id = new LeaseName(Kind.LOCK, name);
        return runtime.ticks(HOLDER_SAMPLING).map(tick -> runtime.holder(id)).distinctUntilChanged();
    }

    @Override
    public Leases withLeaseTime(Duration leaseTime) {
        return with(leaseTime, options.chosenGracePeriod(), options.releaseDelay());
    }

    @Override
    public Leases withGracePeriod(Duration gracePeriod) {
        return with(options.leaseTime(), Objects.requireNonNull(gracePeriod, "gracePeriod"), options.releaseDelay());
    }

    @Override
    public Leases withReleaseDelay(Duration releaseDelay) {
        return with(options.leaseTime(), options.chosenGracePeriod(), releaseDelay);
    }

    private Leases with(Duration leaseTime, @Nullable Duration gracePeriod, Duration releaseDelay) {
        return new DefaultLeases(runtime, node, new LeaseOptions(options.rule(), leaseTime, gracePeriod, releaseDelay));
    }

    @Override
    public String toString() {
        return "Leases[" + options.rule() + ", " + options.leaseTime() + "]";
    }
}
