package dev.grapevine.runtime.lease;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.LeaseLostException;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs one task at this member. Under the task's lease, it confirms the planned time as running before it starts, so no
 * planned time is run twice. The next holder reports a run that was left without a result.
 */
final class TaskRunner {

    private static final Logger log = LoggerFactory.getLogger(TaskRunner.class);

    /** The longest timer, so that changes of the wall clock and of the record are noticed. */
    private static final Duration MAX_PAUSE = Duration.ofSeconds(10);

    private static final Duration RETRY = Duration.ofMillis(500);
    private static final Duration HEAD_START = Duration.ofSeconds(2);
    private static final Duration LONG_RUN = Duration.ofMinutes(1);
    private static final Duration REPLAN_INTERVAL = Duration.ofSeconds(30);
    private static final Duration SKEW_TO_REPORT = Duration.ofMinutes(1);

    private final DefaultLeases leases;
    private final LeaseRuntime runtime;
    private final LeaseNode node;
    private final Replicas rule;
    private final RunHistory history;
    private final LeaseName id;
    private final RunPlan plan;
    private final BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task;

    private volatile @Nullable Long replannedAt;
    private volatile boolean hasFailed;
    private volatile boolean isFailing;
    private volatile boolean isAhead;

    TaskRunner(
            DefaultLeases leases,
            RunHistory history,
            Schedule schedule,
            BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task) {
        this.leases = leases;
        this.runtime = leases.runtime();
        this.node = leases.node();
        this.rule = leases.options().rule();
        this.history = history;
        this.id = history.id();
        this.plan = new RunPlan(schedule, now());
        this.task = task;
    }

    Flux<ScheduledRun> runs() {
        return Flux.defer(this::step).repeat(() -> !runtime.hasResigned());
    }

    private Flux<ScheduledRun> step() {
        TaskRecord last = history.latest();
        Instant now = now();
        Instant next = yielding(plan.next(last));
        boolean isDue = next != null && !next.isAfter(now);
        if (runtime.hasResigned() || (last != null && last.status() != Status.RUNNING && !isDue && !mustReplan(last))) {
            warnIfAhead(last, now);
            Duration untilDue = next == null ? MAX_PAUSE : Duration.between(now, next);
            return pause(Collections.min(List.of(untilDue, MAX_PAUSE)));
        }
        // Until the running task has ended, or in time for the next planned time.
        Flux<ScheduledRun> retry =
                pause(next == null || isDue ? RETRY : Collections.min(List.of(Duration.between(now, next), RETRY)));
        if (runtime.isHeld(id)) {
            return retry;
        }
        return runtime.hold(leases.request(id, Duration.ZERO), leased -> history.caughtUp(rule)
                        .publishOn(node.threads())
                        .thenMany(Flux.defer(() -> underLease(leased))))
                .onBackpressureBuffer()
                .doOnComplete(() -> isFailing = false)
                .onErrorResume(error -> {
                    warn(error);
                    return retry;
                });
    }

    /**
     * A changed schedule is recorded, so that an outage before its first run is caught up on. The old version may record
     * its own again during the deploy.
     */
    private boolean mustReplan(TaskRecord last) {
        Instant next = plan.next(last);
        Long at = replannedAt;
        return next != null
                && !next.equals(last.next())
                && (at == null || node.now().nanos() - at >= REPLAN_INTERVAL.toNanos());
    }

    /** After a failure the other members get a head start, or a broken one whose clock is ahead would take every run. */
    private @Nullable Instant yielding(@Nullable Instant next) {
        Instant following = next == null || !hasFailed || node.members().size() < 2 ? null : plan.after(next);
        return next == null || following == null
                ? next
                : next.plus(Collections.min(
                        List.of(Duration.between(next, following).dividedBy(2), HEAD_START)));
    }

    private Flux<ScheduledRun> pause(Duration delay) {
        return runtime.delay(delay.isNegative() ? Duration.ZERO : delay)
                .takeUntilOther(runtime.resigned())
                .thenMany(Flux.empty());
    }

    /** Does one thing per lease: records a new or changed schedule, reports an interrupted run, or runs the task. */
    private Publisher<ScheduledRun> underLease(LeasedWork leased) {
        Lease lease = leased.lease();
        TaskRecord last = history.latest();
        if (last == null) {
            return finish(record(plan.since(), "", Status.SUCCEEDED, 0, lease)).then(Mono.empty());
        }
        if (last.status() == Status.RUNNING) {
            TaskRecord interrupted = last.ended(Status.INTERRUPTED, lease.token());
            log.warn(
                    "{}: the {} was interrupted on {} in its run for {}, which is not repeated",
                    node.logName(),
                    id,
                    LogSanitizer.sanitize(last.member()),
                    last.planned());
            return Flux.<ScheduledRun>just(interrupted)
                    .concatWith(finish(interrupted).then(Mono.empty()));
        }
        RunPlan.Due due = plan.due(last, now());
        if (runtime.hasResigned()) {
            return Mono.empty();
        }
        if (due != null) {
            return start(record(due.planned(), node.self().name(), Status.RUNNING, due.skipped(), lease), leased);
        }
        Instant next = plan.next(last);
        if (next == null || !mustReplan(last)) {
            return Mono.empty();
        }
        replannedAt = node.now().nanos();
        return finish(last.replanned(next, lease.token())).then(Mono.empty());
    }

    /** If the task does not start, its record is withdrawn, so that the planned time is not lost. */
    private Mono<ScheduledRun> start(TaskRecord run, LeasedWork leased) {
        AtomicBoolean isDecided = new AtomicBoolean();
        Runnable withdraw = () -> {
            if (isDecided.compareAndSet(false, true)) {
                history.withdraw(run).onErrorComplete().subscribe();
            }
        };
        Mono<Status> outcome = leased.invoke(
                        lease -> isDecided.compareAndSet(false, true) ? invoke(run, lease) : Mono.never())
                .then(Mono.just(Status.SUCCEEDED))
                .onErrorResume(error -> {
                    log.error("{}: the {} failed in its run for {}", node.logName(), id, run.planned(), error);
                    return Mono.just(Status.FAILED);
                });
        return history.confirm(run, rule)
                .publishOn(node.threads())
                .then(outcome.takeUntilOther(warnWhileRunning(run)))
                .doOnNext(status -> hasFailed = status == Status.FAILED)
                .map(status -> run.ended(status, run.token()))
                .<ScheduledRun>flatMap(
                        result -> finish(result).onErrorComplete().thenReturn(result))
                .doOnError(error -> withdraw.run())
                .doOnCancel(withdraw);
    }

    /** Skipped times are reported by the next run, so one that hangs would otherwise go unnoticed. Never terminates. */
    private Mono<Void> warnWhileRunning(TaskRecord run) {
        Duration first = Collections.max(List.of(Duration.between(run.started(), run.next()), LONG_RUN));
        if (first.toDays() > 31) {
            return Mono.never(); // its multiples would overflow the timer
        }
        return Flux.range(0, 10)
                .concatMap(doublings ->
                        runtime.delay(first.multipliedBy(1L << doublings)).thenReturn(doublings))
                .takeWhile(doublings -> !runtime.isClosed())
                .doOnNext(doublings -> log.warn(
                        "{}: the {} has been running since {}, and holds up its later runs on all members",
                        node.logName(),
                        id,
                        run.started()))
                .then(Mono.never());
    }

    private Publisher<?> invoke(TaskRecord run, Lease lease) {
        if (run.skipped() > 0) {
            log.warn(
                    "{}: the {} skipped {} planned times before {}. Its previous run took too long, or no member could"
                            + " run it",
                    node.logName(),
                    id,
                    run.skipped(),
                    run.planned());
        }
        return task.apply(lease, run.planned());
    }

    private Mono<Void> finish(TaskRecord record) {
        return history.confirm(record, rule).then(history.trim(record));
    }

    private TaskRecord record(Instant planned, String member, Status status, long skipped, Lease lease) {
        Instant next = Objects.requireNonNullElse(plan.after(planned), Instant.EPOCH);
        return new TaskRecord(planned, next, now(), member, status, skipped, lease.token());
    }

    private void warn(Throwable error) {
        if (error instanceof LeaseLostException) {
            log.warn("{}: {}. Its run is cancelled", node.logName(), error.getMessage());
        } else if (!(error instanceof LeaseHeldException) && !isFailing && !runtime.hasResigned()) {
            isFailing = true;
            log.warn("{}: cannot run the {}, and keeps trying: {}", node.logName(), id, Failures.describe(error, rule));
        }
    }

    private void warnIfAhead(@Nullable TaskRecord last, Instant now) {
        boolean wasAhead = isAhead;
        isAhead = last != null && last.planned().isAfter(now.plus(SKEW_TO_REPORT));
        if (last != null && isAhead && !wasAhead) {
            log.warn(
                    "{}: the {} is recorded up to {}, and this member does not run it before then. Correct the clocks,"
                            + " and drop the store grapevine.schedules if that time is wrong",
                    node.logName(),
                    id,
                    last.planned());
        }
    }

    private Instant now() {
        return Instant.ofEpochMilli(node.now().wallMillis());
    }
}
