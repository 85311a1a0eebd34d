package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.codec.Codecs;
import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import reactor.core.publisher.Mono;

/** Every instance enqueues and works. Each accepted job must end as done or as a dead letter. */
final class JobWorkload extends Workload {

    private enum Kind {
        PLAIN,
        DELAYED,
        KEYED,
        WITH_ID,
        /** Passed to {@code send} instead. */
        SENT,
        /** Delayed, and cancelled once it is accepted. */
        CANCELLED,
        /** Fails in its first attempt. */
        FLAKY,
        /** Fails in both of its attempts. */
        BROKEN
    }

    private record Ticket(int number, Kind kind, Instance sender, long at, long delay, int predecessor) {}

    private record Receipt(Ticket ticket, long at, boolean wasAlone) {}

    private final List<Ticket> tickets = new ArrayList<>();
    private final List<Receipt> accepted = new ArrayList<>();
    private final BitSet started = new BitSet();
    private final BitSet done = new BitSet();
    private final BitSet cancelled = new BitSet();

    /** For each instance, its last keyed job that was accepted. */
    private final Map<Instance, Integer> lastKeyed = new HashMap<>();

    private final Map<Ticket, Instance> runningKeyed = new LinkedHashMap<>();

    JobWorkload(SwarmRun run) {
        super(run, Column.JOBS);
    }

    @Override
    void start(Instance instance) {
        queue(instance, Kind.PLAIN)
                .work(job -> work(instance, tickets.get(number(job.value())), job.attempt()))
                .onErrorComplete(error -> instance.leftAt <= now())
                .subscribe(null, run::fail);
    }

    private Mono<?> work(Instance worker, Ticket ticket, int attempt) {
        Supplier<String> detail = () -> ticket + " on " + worker + " at " + now();
        Waiver[] waivers = {timeline.unlessFaultSince(ticket.at), unlessDownSince(ticket.at)};
        started.set(ticket.number);
        long early = ticket.at + ticket.delay - run.clockSkew() - 1 - now();
        audit.check("a job is not early", early <= 0, detail, run.clocks.unlessWrongBy(early));
        audit.check(
                "a job that is done or cancelled does not run",
                !done.get(ticket.number) && !cancelled.get(ticket.number),
                detail,
                waivers);
        if (ticket.kind == Kind.BROKEN || (ticket.kind == Kind.FLAKY && attempt == 1)) {
            return Mono.error(new IllegalStateException("bug"));
        } else if (ticket.kind == Kind.KEYED) {
            audit.check(
                    "the jobs of a key run in order",
                    (ticket.predecessor < 0 || done.get(ticket.predecessor))
                            && runningKeyed.values().stream().noneMatch(Instance::isRunning),
                    detail,
                    timeline.unlessSeparatedSince(ticket.at),
                    unlessDownSince(ticket.at));
            runningKeyed.put(ticket, worker);
        }
        return worker.delay(ticket.number % 20 == 0 && ticket.kind == Kind.PLAIN ? 4_000 : ticket.number * 37L % 400)
                .doOnNext(end -> done.set(ticket.number))
                .doOnNext(end -> runningKeyed.remove(ticket))
                .doOnCancel(() -> runningKeyed.remove(ticket));
    }

    private Waiver unlessDownSince(long from) {
        return unless("all members were down", () -> timeline.instances.stream()
                .anyMatch(last -> last.leftAt <= now()
                        && last.exitedAt >= from
                        && timeline.instances.stream().noneMatch(other -> other.served(last.leftAt, last.leftAt))));
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        Kind kind = random.nextInt(4) == 0 ? Kind.PLAIN : Kind.values()[random.nextInt(Kind.values().length)];
        long delay = kind == Kind.CANCELLED ? 10_000 : kind == Kind.DELAYED ? random.nextLong(8_000) : 0;
        Ticket ticket = new Ticket(tickets.size(), kind, instance, now(), delay, lastKeyed.getOrDefault(instance, -1));
        tickets.add(ticket);
        if (kind == Kind.SENT) {
            call(
                    instance,
                    "send",
                    PROMPT,
                    queue(instance, kind)
                            .send(payload(ticket.number, random))
                            .doOnSuccess(end -> audit.check(
                                    "send completes after its job", done.get(ticket.number), ticket::toString)),
                    unlessDownSince(now()));
            return;
        }
        JobOptions options = JobOptions.defaults().withDelay(Duration.ofMillis(delay));
        call(
                instance,
                "enqueue",
                PROMPT,
                queue(instance, kind)
                        .enqueue(
                                payload(ticket.number, random),
                                kind == Kind.WITH_ID ? options.withId("job-" + ticket.number) : options)
                        .doOnNext(id -> accept(ticket, id)),
                unlessDownSince(now()));
    }

    private void accept(Ticket ticket, String id) {
        Instance sender = ticket.sender;
        if (ticket.kind == Kind.CANCELLED) {
            call(
                    sender,
                    "cancel",
                    PROMPT,
                    queue(sender, ticket.kind).cancel(id).doOnNext(existed -> cancelled.set(ticket.number, existed)),
                    unlessDownSince(now()));
            return;
        }
        accepted.add(new Receipt(ticket, now(), sender.node.members().stream().allMatch(member -> member.origin()
                .equals(sender.origin))));
        if (ticket.kind == Kind.KEYED) {
            lastKeyed.merge(sender, ticket.number, Math::max);
        } else {
            after(
                    ticket.delay + run.clockSkew() + PROMPT,
                    () -> audit.check(
                            "a job starts promptly",
                            started.get(ticket.number),
                            ticket::toString,
                            unless(
                                    "its delay follows a wrong clock",
                                    () -> ticket.delay > 0 && run.clocks.wereWrongBy(1)),
                            timeline.unlessFaultSince(ticket.at),
                            unlessDownSince(ticket.at)));
        }
    }

    @Override
    void verify() {
        long began = now();
        drainUntil(began + 15_000);
        long late = lateJobs();
        boolean hasTimers = unfinished(stats -> stats.delayed() + stats.retrying()) > 0;
        drainUntil(began + 900_000);
        boolean awaitsClock = hasTimers && run.clocks.wereWrongBy(now() - began - 15_000);
        audit.check(
                "a healed queue drains promptly",
                now() - began <= 15_000,
                () -> "it took " + (now() - began) + " ms from " + began + " for " + late + " jobs",
                unless(
                        "the jobs of lost workers back off",
                        () -> isIdle() && late <= WorkQueue.DEFAULT_CONCURRENCY * timeline.lostMembersSince(0)),
                unless(
                        "stale members wait",
                        () -> isIdle()
                                && plan.has(Feature.STORAGE)
                                && unlessDownSince(0).applies().getAsBoolean()),
                unless("a delay or a backoff follows a wrong clock", () -> awaitsClock));
        for (Instance instance : timeline.servingSince(now())) {
            Map<Integer, DeadJob<String>> dead = run.cluster.await(
                    queue(instance, Kind.PLAIN).deadJobs().collectMap(job -> number(job.value())),
                    Duration.ofSeconds(5));
            dead.forEach((number, letter) -> audit.check(
                    "only a failing job is given up", tickets.get(number).kind == Kind.BROKEN, letter::error));
            long missing = accepted.stream()
                    .filter(receipt -> !done.get(receipt.ticket.number)
                            && !dead.containsKey(receipt.ticket.number)
                            && hasSurvivingCopy(receipt))
                    .count();
            accepted.forEach(receipt -> audit.check(
                    "an accepted job is done or a dead letter",
                    done.get(receipt.ticket.number) || dead.containsKey(receipt.ticket.number),
                    () -> receipt + " at " + instance,
                    unless("no copy survived", () -> !hasSurvivingCopy(receipt)),
                    unless("it is still queued for a wrong clock", () -> awaitsClock && missing <= unfinished())));
        }
    }

    /** The second copy can be on any member. */
    private boolean hasSurvivingCopy(Receipt receipt) {
        Instance sender = receipt.ticket.sender;
        List<Instance> others = timeline.instances.stream()
                .filter(other ->
                        other != sender && other.startedAt <= receipt.at && receipt.ticket.at <= other.exitedAt)
                .toList();
        return timeline.survives(sender, receipt.at)
                || (!receipt.wasAlone
                        && !others.isEmpty()
                        && others.stream().allMatch(other -> timeline.survives(other, receipt.at)));
    }

    private void drainUntil(long deadline) {
        while (!isIdle() && now() < deadline) {
            run.cluster.advance(Duration.ofSeconds(1));
        }
    }

    /** The keyed jobs count as one, because the first holds back the others. */
    private long lateJobs() {
        long keyed = tickets.stream()
                .filter(ticket -> ticket.kind == Kind.KEYED && !done.get(ticket.number))
                .count();
        return Math.max(1, unfinished() - Math.max(0, keyed - 1));
    }

    private boolean isIdle() {
        return unfinished() == 0;
    }

    private long unfinished() {
        return unfinished(stats -> stats.waiting() + stats.delayed() + stats.retrying());
    }

    private long unfinished(ToLongFunction<QueueStats> count) {
        return timeline.servingSince(now()).stream()
                .map(instance -> queue(instance, Kind.PLAIN).stats())
                .mapToLong(count)
                .max()
                .orElse(0);
    }

    private static WorkQueue<String> queue(Instance instance, Kind kind) {
        QueueOptions<String> options =
                QueueOptions.<String>defaults().withKey(job -> kind == Kind.KEYED ? "account" : null);
        return instance.node.queue("mails", Codecs.utf8(), kind == Kind.BROKEN ? options.withMaxAttempts(2) : options);
    }
}
