package dev.grapevine.runtime.lease;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseException;
import dev.grapevine.lease.LeaseHeldException;
import dev.grapevine.lease.LeaseLostException;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.time.ClockAnchor;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Runs one task at this member. Under the task's lease, it confirms the planned time as running before it starts, so the
 * next holder finds a run that was left without a result, and repeats it or reports it as interrupted.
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
    private static final Duration REPEAT_STAGGER = Duration.ofSeconds(5);

    /** Outlasts a lease that only updates the record. */
    private static final Duration MANUAL_WAIT = Duration.ofSeconds(2);

    /** A shorter {@code maxLateness} shortens the contention delay, so that this takes less than half of it. */
    private static final Duration SCALED_LATENESS = Duration.ofSeconds(20);

    private final DefaultLeases leases;
    private final LeaseRuntime runtime;
    private final LeaseNode node;
    private final Replicas rule;
    private final RunHistory history;
    private final LeaseName id;
    private final BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task;

    private volatile RunPlan plan;
    private Time lastSeen;
    private volatile @Nullable Long replannedAt;
    private volatile @Nullable Instant missed;
    private volatile long heldToken;

    /** The member whose run had failed when this one's last contention delay began. A frequent task runs again meanwhile. */
    private volatile @Nullable String failingRunner;

    /** The token of the latest record when the attempts began to fail. */
    private volatile long tokenAtFailure;

    private volatile boolean hasFailed;
    private volatile boolean isFailing;
    private volatile boolean isAhead;

    TaskRunner(
            DefaultLeases leases,
            RunHistory history,
            Schedule schedule,
            TaskOptions options,
            BiFunction<? super Lease, ? super Instant, ? extends Publisher<?>> task) {
        this.leases = leases;
        this.runtime = leases.runtime();
        this.node = leases.node();
        this.rule = leases.options().rule();
        this.history = history;
        this.id = history.id();
        this.lastSeen = node.now();
        this.plan = new RunPlan(schedule, options, now());
        this.task = task;
    }

    Flux<ScheduledRun> runs(TaskTrigger trigger) {
        return Flux.merge(
                1,
                Flux.defer(this::step).repeat(() -> !runtime.hasResigned()),
                trigger.calls().takeUntilOther(runtime.resigned()).flatMap(this::runNow));
    }

    /** A member that started with a wrong clock must not record that start, or count planned times from it. */
    private synchronized void followClock() {
        Time now = node.now();
        long jump = now.jumpSince(lastSeen);
        lastSeen = now;
        // A jump forward may also end a suspension, whose planned times a recorded task catches up on.
        if (Math.abs(jump) > ClockAnchor.TOLERANCE_MILLIS && (jump < 0 || history.latest() == null)) {
            plan = new RunPlan(plan.schedule(), plan.options(), plan.since().plusMillis(jump));
        }
    }

    private Flux<ScheduledRun> step() {
        followClock();
        TaskRecord last = history.latest();
        Instant now = now();
        Instant unrun = plan.next(last);
        Instant timely = plan.timely(unrun, now);
        Instant next = yielding(timely);
        boolean isDue = next != null && !next.isAfter(now);
        if (runtime.hasResigned() || (last != null && last.status() != Status.RUNNING && !isDue && !mustReplan(last))) {
            if (last != null && last.token() > tokenAtFailure && last.token() != heldToken) {
                reportRecovery(); // another member got the lease first
            }
            warnIfAhead(last, now);
            warnIfMissed(Objects.equals(unrun, timely) ? null : unrun);
            return pause(MAX_PAUSE, next);
        }
        // Until the running task has ended, or in time for the next planned time.
        Flux<ScheduledRun> retry = pause(RETRY, isDue ? null : next);
        if (runtime.isHeld(id)) {
            return retry;
        }
        Flux<ScheduledRun> attempt = hold(Duration.ZERO, this::underLease)
                .onBackpressureBuffer()
                .doOnComplete(this::reportRecovery)
                .onErrorResume(error -> {
                    warn(error);
                    return retry;
                });
        boolean repeats = last != null && plan.repeat(last, now) != null;
        Duration delay = last != null && repeats ? REPEAT_STAGGER.multipliedBy(rank(last)) : contentionDelay(last);
        if (!repeats && delay.isZero()) {
            return attempt;
        }
        return pause(delay, repeats ? next : null)
                .doOnComplete(() -> failingRunner = failedOn(last))
                .thenMany(Flux.defer(
                        () -> Objects.equals(last, history.latest()) && !runtime.hasResigned() && !runtime.isHeld(id)
                                ? attempt
                                : Flux.empty()));
    }

    private static @Nullable String failedOn(@Nullable TaskRecord run) {
        return run != null && run.status() == Status.FAILED ? run.member() : null;
    }

    /** In partial-view mode the task stays with one member, on time. The others step in only if it fails or is late. */
    private Duration contentionDelay(@Nullable TaskRecord last) {
        Duration turn = node.contentionDelay();
        String failed = failedOn(last);
        boolean keepsFailing = failed != null && failed.equals(failingRunner);
        failingRunner = null;
        if (turn == null || keepsFailing || (last != null && last.token() == heldToken)) {
            return Duration.ZERO;
        }
        boolean hasRunner = last != null
                && failed == null
                && (last.member().isEmpty()
                        || node.members().stream().map(Member::name).anyMatch(last.member()::equals));
        Duration delay = (hasRunner ? HEAD_START : Duration.ZERO).plus(turn);
        Duration limit = plan.options().maxLateness().orElse(SCALED_LATENESS);
        return limit.compareTo(SCALED_LATENESS) < 0
                ? delay.multipliedBy(limit.toMillis()).dividedBy(SCALED_LATENESS.toMillis())
                : delay;
    }

    /**
     * Returns how many members may repeat a run before this one. The newest goes first, or a rolling deploy could
     * interrupt the run on each old member in turn. The interrupted member goes last.
     */
    private long rank(TaskRecord run) {
        Member self = node.self();
        boolean isOwn = run.member().equals(self.name()) && !run.started().isBefore(plan.since());
        return node.members().stream()
                .filter(member ->
                        isOwn || member.origin().epoch() > self.origin().epoch())
                .count();
    }

    private Flux<ScheduledRun> hold(Duration wait, Function<LeasedWork, Publisher<ScheduledRun>> body) {
        return runtime.hold(leases.request(id, wait), leased -> history.caughtUp(rule)
                .publishOn(node.threads())
                .doOnSuccess(caughtUp -> followClock())
                .thenMany(Flux.defer(() -> body.apply(leased))));
    }

    private Mono<ScheduledRun> runNow(TaskTrigger.Call call) {
        return hold(MANUAL_WAIT, leased -> {
                    TaskRecord last = history.latest();
                    if (last != null && last.status() == Status.RUNNING) {
                        throw new LeaseHeldException(
                                "The " + id + " has an interrupted run that is about to be repeated or reported");
                    }
                    return start(plan.manual(last, now()), leased, run -> {
                        log.info("{}: runs the {} on request", node.logName(), id);
                        call.start(run);
                    });
                })
                .single()
                .doOnNext(call::end)
                .doOnError(error -> call.fail(
                        error instanceof LeaseException
                                ? error
                                : new LeaseUnavailableException(
                                        "Cannot run the " + id + ": " + Failures.describe(error, rule, node), error)))
                .onErrorComplete();
    }

    /**
     * A changed schedule is recorded, so that an outage before its first run is caught up on. The old version may record
     * its own again during the deploy. A delay needs only the end of the last run, which a stored record may lack.
     */
    private boolean mustReplan(TaskRecord last) {
        if (plan.schedule().countsFromEnd()) {
            return last.end() == null && !last.member().isEmpty();
        }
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
                : next.plus(Collections.min(List.of(
                        Duration.between(next, following).dividedBy(2),
                        plan.options()
                                .maxLateness()
                                .map(limit -> limit.dividedBy(2))
                                .orElse(HEAD_START),
                        HEAD_START)));
    }

    private Flux<ScheduledRun> pause(Duration longest, @Nullable Instant until) {
        Duration delay = until == null ? longest : Collections.min(List.of(Duration.between(now(), until), longest));
        return runtime.delay(delay.isNegative() ? Duration.ZERO : delay)
                .takeUntilOther(runtime.resigned())
                .thenMany(Flux.empty());
    }

    /** Does one thing per lease: records a new or changed schedule, handles an interrupted run, or runs the task. */
    private Publisher<ScheduledRun> underLease(LeasedWork leased) {
        Lease lease = leased.lease();
        TaskRecord last = history.latest();
        if (runtime.hasResigned()) {
            return Mono.empty();
        }
        if (last == null) {
            return finish(record(new RunPlan.Due(plan.since(), 0, 0), "", Status.SUCCEEDED, lease))
                    .then(Mono.empty());
        }
        if (last.status() == Status.RUNNING) {
            return recover(last, leased);
        }
        RunPlan.Due due = plan.due(last, now());
        if (due != null) {
            return start(due, leased, run -> {});
        }
        if (plan.schedule().countsFromEnd() && mustReplan(last)) {
            // Keeps the recorded next time, or a member with another schedule would rewrite the record in turn.
            return finish(last.ended(last.status(), "", lease.token(), now())).then(Mono.empty());
        }
        Instant next = plan.next(last);
        if (next == null || !mustReplan(last)) {
            return Mono.empty();
        }
        replannedAt = node.now().nanos();
        return finish(last.replanned(next, lease.token())).then(Mono.empty());
    }

    private Publisher<ScheduledRun> recover(TaskRecord last, LeasedWork leased) {
        RunPlan.Due repeat = plan.repeat(last, now());
        log.warn(
                "{}: the {} was interrupted on {} in its run for {}, which is {}",
                node.logName(),
                id,
                LogSanitizer.sanitize(last.member()),
                last.planned(),
                repeat == null ? "not repeated" : "repeated here (repeats left: " + repeat.repeatsLeft() + ")");
        if (repeat != null) {
            return start(repeat, leased, run -> {});
        }
        TaskRecord interrupted =
                last.ended(Status.INTERRUPTED, "", leased.lease().token(), now());
        return Flux.<ScheduledRun>just(interrupted)
                .concatWith(finish(interrupted).then(Mono.empty()));
    }

    /** If the task does not start, its record is withdrawn, so that the planned time is not lost. */
    private Mono<ScheduledRun> start(RunPlan.Due due, LeasedWork leased, Consumer<ScheduledRun> onStart) {
        TaskRecord run = record(due, node.self().name(), Status.RUNNING, leased.lease());
        AtomicBoolean isDecided = new AtomicBoolean();
        Runnable withdraw = () -> {
            if (isDecided.compareAndSet(false, true)) {
                history.withdraw(run).onErrorComplete().subscribe();
            }
        };
        Mono<TaskRecord> outcome = leased.invoke(
                        lease -> isDecided.compareAndSet(false, true) ? invoke(run, lease, onStart) : Mono.never())
                .then(Mono.fromSupplier(() -> run.ended(Status.SUCCEEDED, "", run.token(), now())))
                .onErrorResume(error -> {
                    log.error("{}: the {} failed in its run for {}", node.logName(), id, run.planned(), error);
                    return Mono.just(run.ended(Status.FAILED, Failures.summarize(error), run.token(), now()));
                });
        return history.confirm(run, rule)
                .publishOn(node.threads())
                .then(outcome.takeUntilOther(warnWhileRunning(run)))
                .doOnNext(result -> hasFailed = result.status() == Status.FAILED)
                .<ScheduledRun>flatMap(
                        result -> finish(result).onErrorComplete().thenReturn(result))
                .doOnError(error -> withdraw.run())
                .doOnCancel(withdraw);
    }

    /** Skipped times are reported by the next run, so one that hangs would otherwise go unnoticed. Never terminates. */
    private Mono<Void> warnWhileRunning(TaskRecord run) {
        Duration first = plan.schedule().countsFromEnd()
                ? LeaseRuntime.LONGEST_DELAYED_RUN
                : Collections.max(List.of(Duration.between(run.started(), run.next()), LONG_RUN));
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

    private Publisher<?> invoke(TaskRecord run, Lease lease, Consumer<ScheduledRun> onStart) {
        onStart.accept(run);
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
        heldToken = record.token();
        return history.confirm(record, rule).then(history.trim(record));
    }

    private TaskRecord record(RunPlan.Due due, String member, Status status, Lease lease) {
        TaskRecord last = history.latest();
        Instant next = Objects.requireNonNullElse(plan.after(due.planned()), Instant.EPOCH);
        return new TaskRecord(
                due.planned(),
                next,
                now(),
                member,
                status,
                due.skipped(),
                lease.token(),
                due.repeatsLeft(),
                null,
                last == null ? 0 : last.failures(),
                last == null ? "" : last.lastError());
    }

    private void warnIfMissed(@Nullable Instant planned) {
        if (planned != null && !planned.equals(missed)) {
            missed = planned;
            log.warn(
                    "{}: the {} skips its run for {}, which would exceed its maxLateness", node.logName(), id, planned);
        }
    }

    private void warn(Throwable error) {
        if (error instanceof LeaseLostException) {
            log.warn("{}: {}. Its run is cancelled", node.logName(), error.getMessage());
        } else if (!(error instanceof LeaseHeldException) && !isFailing && !runtime.hasResigned()) {
            TaskRecord last = history.latest();
            tokenAtFailure = last == null ? 0 : last.token();
            isFailing = true;
            log.warn(
                    "{}: cannot run the {}, and keeps trying: {}",
                    node.logName(),
                    id,
                    Failures.describe(error, rule, node).replace(Failures.undecided(id), ""));
        }
    }

    private void reportRecovery() {
        if (isFailing && !runtime.hasResigned()) {
            isFailing = false;
            log.info("{}: the {} can run again", node.logName(), id);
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
