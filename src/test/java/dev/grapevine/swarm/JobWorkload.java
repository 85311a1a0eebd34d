package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;
import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.CostBounds;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import dev.grapevine.swarm.JobHistory.Attempt;
import dev.grapevine.swarm.JobHistory.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** Every instance enqueues and works. Each accepted job must end as done or as a dead letter, and repeats need a cause. */
@NullMarked
final class JobWorkload extends Workload {

    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final long MAX_DELAY = 20_000;
    private static final long MAX_HOLD = 100_000;

    /** The others take over the jobs of a dead owner after this time, and each that is unable adds a turn. */
    private static final long TAKEOVER = 5_000;

    private static final long TURN = 2_000;

    private final Routes routes;
    private final List<JobHistory> jobs = new ArrayList<>();

    /** For each instance, its last keyed job that was accepted. */
    private final Map<Instance, JobHistory> lastKeyed = new HashMap<>();

    private final Map<JobHistory, JobHistory> predecessors = new HashMap<>();

    /** The overdue jobs whose delay may follow a wrong clock. Their lateness is checked when they start. */
    private final Set<JobHistory> awaitingClock = new HashSet<>();

    JobWorkload(SwarmRun run) {
        super(run, Column.JOBS);
        routes = new Routes(run);
    }

    @Override
    void start(Instance instance) {
        queue(instance, Kind.PLAIN)
                .work(job -> work(instance, jobs.get(number(job.value())), job.attempt()))
                .onErrorComplete(error -> instance.leftAt <= now())
                .subscribe(null, run::fail);
        instance.exited.asMono().subscribe(null, run::fail, () -> jobs.stream()
                .filter(job -> job.kind != Kind.KEYED && job.attempts.stream().anyMatch(one -> one.isOpenOn(instance)))
                .forEach(job -> expectRestart(job, instance)));
    }

    private Mono<?> work(Instance worker, JobHistory job, int number) {
        Attempt attempt = new Attempt(worker, now());
        boolean overlaps = job.isRunning();
        job.attempts.add(attempt);
        checkStart(job, overlaps);
        run.offer(Fault.Aim.HOLDER, worker);
        if (job.kind == Kind.BROKEN || (job.kind == Kind.FLAKY && number == 1)) {
            attempt.endedAt = now();
            attempt.hasFailed = true;
            return Mono.error(new IllegalStateException("bug"));
        }
        return worker.delay(job.kind == Kind.PLAIN && job.number % 8 == 0 ? 4_000 : 20 + job.number * 37L % 400)
                .doOnNext(end -> {
                    attempt.endedAt = now();
                    job.doneAt = Math.min(job.doneAt, now());
                })
                .doOnCancel(() -> attempt.endedAt = Math.min(attempt.endedAt, now()));
    }

    private void checkStart(JobHistory job, boolean overlaps) {
        long early = job.dueAt - run.clockSkew() - 1 - now();
        audit.check("a job is not early", early <= 0, job::toString, run.clocks.unlessWrongBy(early, job.at));
        if (awaitingClock.remove(job)) {
            long late = now() - job.dueAt - run.clockSkew() - PROMPT - timeline.cost(Column.JOBS, job.dueAt);
            checkPrompt(job, late <= run.clocks.errorSince(job.at));
        }
        audit.check(
                "a job runs once, and not after it is cancelled",
                job.repeats() <= 0,
                job::toString,
                upTo(
                        "once for each lost worker, separation or restart alone",
                        () -> job.repeats()
                                <= job.lostAttempts()
                                        + job.plannedAttempts() * (job.separations() + job.loneStarts())));
        audit.check(
                "a job runs on one member at a time",
                !overlaps,
                job::toString,
                unless("live members were separated", () -> job.separations() > 0));
        if (job.attempts.size() == 1 && job.mayHaveRivalOwners()) {
            audit.check(
                    "a job that two members may own waits for a silent one",
                    !job.hasPassedSilentMember(),
                    job::toString);
        } else if (job.kind == Kind.KEYED) {
            JobHistory previous = predecessors.get(job);
            jobs.stream()
                    .filter(other -> other.kind == Kind.KEYED && !other.equals(job))
                    .filter(other -> other.equals(previous) || other.isRunning())
                    .forEach(other -> audit.check(
                            "the jobs of a key run in order, one at a time",
                            other.isDone() && !other.isRunning(),
                            () -> other + "; " + job,
                            unless("live members were separated", () -> job.separations() + other.separations() > 0),
                            unless("a member restarted alone", () -> job.loneStarts() + other.loneStarts() > 0)));
        }
    }

    private void expectRestart(JobHistory job, Instance lost) {
        long began = now();
        int attempts = job.attempts.size();
        long limit = CostBounds.loss(Column.JOB_RESTART) + (job.sender.isRunning() ? 0 : TAKEOVER + TURN);
        after(
                limit,
                () -> audit.check(
                        "the job of a lost worker restarts promptly",
                        job.attempts.size() > attempts || job.isDone() || job.isRunning(),
                        () -> job + " after the end of " + lost + " at " + began,
                        unless("a member restarted alone", job::mayAwaitAbsentMember),
                        unless("no other member had it", () -> !job.wasCopied && job.sender.leftAt <= now()),
                        unless("a second member was lost or cut off", () -> job.crashes() > 1),
                        unless(
                                "no majority stayed",
                                () -> 2 * timeline.servingSince(began).size() <= plan.members())));
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        if (Pacing.skips(run, instance, random)) {
            return;
        }
        // Delayed jobs outlive their senders, so that faults meet their adoption.
        Kind kind = random.nextInt(4) == 0 ? Kind.DELAYED : KINDS.get(random.nextInt(KINDS.size()));
        long delay = kind == Kind.CANCELLED ? 10_000 : kind == Kind.DELAYED ? random.nextLong(MAX_DELAY) : 0;
        JobHistory job = new JobHistory(run, jobs.size(), kind, instance, delay);
        jobs.add(job);
        String payload = payload(job.number, random);
        if (kind == Kind.SENT) {
            Mono<Void> sent = queue(instance, kind)
                    .send(payload)
                    .doOnSuccess(end -> audit.check("send completes after its job", job.isDone(), job::toString));
            call(instance, "send", PROMPT, sent, unlessStruck(job));
            return;
        } else if (kind == Kind.KEYED && lastKeyed.containsKey(instance)) {
            predecessors.put(job, lastKeyed.get(instance));
        }
        enqueue(instance, job, payload, () -> accept(job));
        if (kind == Kind.TWIN) {
            List<Instance> serving = timeline.servingSince(now());
            Instance other = serving.isEmpty() ? instance : serving.get(random.nextInt(serving.size()));
            job.twinSender = other;
            other.delay(random.nextInt(3))
                    .filter(due -> other.makesCalls)
                    .subscribe(due -> enqueue(other, job, payload, () -> job.twinAcceptedAt = now()), run::fail);
        } else if (kind == Kind.KEYED) {
            // A second member enqueues for the key before it can know of the first job.
            timeline.servingSince(now()).stream()
                    .filter(other -> !other.equals(instance))
                    .findFirst()
                    .ifPresent(other -> other.delay(0)
                            .filter(due -> other.makesCalls)
                            .subscribe(
                                    due -> {
                                        JobHistory rival = new JobHistory(run, jobs.size(), kind, other, 0);
                                        jobs.add(rival);
                                        enqueue(other, rival, rival.number + " ", () -> accept(rival));
                                    },
                                    run::fail));
        }
    }

    private void enqueue(Instance sender, JobHistory job, String payload, Runnable onAccepted) {
        JobOptions options = JobOptions.defaults().withDelay(Duration.ofMillis(job.dueAt - job.at));
        boolean isNamed = job.kind == Kind.TWIN || job.kind == Kind.CANCELLED;
        Mono<String> id = queue(sender, job.kind).enqueue(payload, isNamed ? options.withId(job.id()) : options);
        call(sender, "enqueue", PROMPT, id.doOnNext(any -> onAccepted.run()));
    }

    private void accept(JobHistory job) {
        job.accept();
        if (job.kind == Kind.CANCELLED) {
            cancel(job);
        } else if (job.kind == Kind.KEYED) {
            lastKeyed.merge(job.sender, job, (one, other) -> one.number > other.number ? one : other);
        } else {
            long due = Math.max(now(), job.dueAt + (job.kind == Kind.DELAYED ? run.clockSkew() : 0));
            after(due - now(), () -> afterCost(due, PROMPT, () -> checkStarted(job)));
        }
    }

    private void checkStarted(JobHistory job) {
        if (job.attempts.isEmpty() && job.kind == Kind.DELAYED && run.clocks.errorSince(job.at) > 0) {
            awaitingClock.add(job);
        } else {
            checkPrompt(job, !job.attempts.isEmpty());
        }
    }

    private void checkPrompt(JobHistory job, boolean isPrompt) {
        audit.check(
                "a job starts promptly",
                isPrompt,
                job::toString,
                timeline.unlessUnhealthy(job.at, job.sender),
                unless("a member restarted alone", job::mayAwaitAbsentMember),
                unless(
                        "a starting member had the first turn to adopt it",
                        () -> job.sender.leftAt <= now()
                                && timeline.present().stream().anyMatch(joiner -> joiner.readyAt > job.dueAt)),
                unlessStruck(job),
                unlessNoWorkerSince(job.at));
    }

    private void cancel(JobHistory job) {
        long began = now();
        Mono<Boolean> cancelled = queue(job.sender, job.kind).cancel(job.id()).doOnNext(existed -> {
            job.cancelledAt = existed && job.attempts.isEmpty() ? now() : Instance.NEVER;
            audit.check("cancel finds a waiting job", existed || !job.attempts.isEmpty(), job::toString);
        });
        call(
                job.sender,
                "cancel",
                PROMPT,
                cancelled,
                upTo(
                        "it waits for a struck member",
                        () -> now() - began <= 4 * JobHistory.AGREEMENT + PROMPT
                                && routes.hasStruck(any -> true, began)));
    }

    /** A job with an id, or whose owner has changed, waits for all members. */
    private Waiver unlessStruck(JobHistory job) {
        return unless(
                "a struck worker may have received it",
                () -> (job.kind == Kind.TWIN || job.sender.leftAt <= now())
                        ? routes.hasStruck(any -> true, job.at)
                        : routes.mayHaveChosenStruck(job.dueAt));
    }

    private Waiver unlessNoWorkerSince(long from) {
        return unless("all members were down", () -> timeline.instances.stream()
                .anyMatch(last -> last.leftAt <= now()
                        && last.exitedAt >= from
                        && timeline.instances.stream().noneMatch(other -> other.served(last.leftAt, last.leftAt))));
    }

    @Override
    void verify() {
        long began = now();
        drainUntil(began + MAX_DELAY);

        List<JobHistory> late = jobs.stream().filter(job -> !job.isDone()).toList();
        drainUntil(began + 900_000);
        List<JobHistory> finishedLate = late.stream().filter(JobHistory::isDone).toList();
        audit.check(
                "a healed queue drains promptly",
                now() - began <= MAX_DELAY,
                () -> "it took " + (now() - began) + " ms from " + began + " for " + finishedLate,
                upTo(
                        "a job is delayed after two crashes, or a restart alone",
                        () -> now() - began <= MAX_HOLD && finishedLate.stream().allMatch(JobHistory::mayBeHeld)),
                upTo(
                        "a delay or a backoff follows a wrong clock",
                        () -> jobs.stream().anyMatch(job -> job.mayAwaitClock(now()))
                                && finishedLate.stream()
                                        .allMatch(job -> job.mayAwaitClock(job.doneAt)
                                                || (job.mayBeHeld() && job.doneAt - began <= MAX_HOLD))));
        for (Instance instance : timeline.servingSince(now())) {
            Map<Integer, DeadJob<String>> dead = run.cluster.await(
                    queue(instance, Kind.PLAIN).deadJobs().collectMap(job -> number(job.value())),
                    Duration.ofSeconds(5));
            dead.forEach((number, letter) -> audit.check(
                    "a job is given up only after its last attempt",
                    jobs.get(number).kind == Kind.BROKEN
                            && jobs.get(number).attempts.size() >= 2,
                    () -> jobs.get(number) + ": " + letter.error(),
                    upTo(
                            "four crashes end it earlier",
                            () -> jobs.get(number).crashes() >= 4
                                    && letter.error().contains("were lost"))));
            List<JobHistory> accepted = jobs.stream()
                    .filter(job -> job.acceptedAt != Instance.NEVER && job.kind != Kind.CANCELLED)
                    .toList();
            accepted.forEach(job -> audit.check(
                    "an accepted job is done or a dead letter",
                    job.isDone() || dead.containsKey(job.number),
                    () -> job + " at " + instance,
                    unless("no copy survived", () -> !job.hasSurvivingCopy()),
                    upTo("it is still queued for a wrong clock", () -> job.mayAwaitClock(now()))));
        }
    }

    private void drainUntil(long deadline) {
        while (unfinished() > 0 && now() < deadline) {
            run.cluster.advance(Duration.ofSeconds(1));
        }
    }

    private long unfinished() {
        return timeline.servingSince(now()).stream()
                .map(instance -> queue(instance, Kind.PLAIN).stats())
                .mapToLong(stats -> stats.waiting() + stats.delayed() + stats.retrying())
                .max()
                .orElse(0);
    }

    private static WorkQueue<String> queue(Instance instance, Kind kind) {
        QueueOptions<String> options =
                QueueOptions.<String>defaults().withKey(job -> kind == Kind.KEYED ? "account" : null);
        return instance.node.queue("mails", Codecs.utf8(), kind == Kind.BROKEN ? options.withMaxAttempts(2) : options);
    }
}
