package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/** A leader, a contended and a free lock, once-only names and a schedule, under the rule that Spring would choose. */
final class LeaseWorkload extends Workload {

    private static final Duration PERIOD = Duration.ofSeconds(4);
    private static final Duration ONCE = Duration.ofHours(1);

    private record Term(Instance holder, Lease lease, long at) {}

    private final List<Term> working = new ArrayList<>();
    private final Map<String, Term> latest = new HashMap<>();
    private final Set<String> usedNames = new HashSet<>();
    private final NavigableSet<Instant> ran = new TreeSet<>();
    private final Set<Instant> reported = new HashSet<>();
    private long lastRunAt;

    LeaseWorkload(SwarmRun run) {
        super(run, Column.LOCKS);
    }

    @Override
    void start(Instance instance) {
        Leases leases = leases(instance);
        leases.lead("leader", lease -> work(instance, lease, Mono.never())).subscribe(null, run::fail);
        leases.schedule("task", Schedule.fixedRate(PERIOD), (lease, planned) -> {
                    lastRunAt = now();
                    audit.check(
                            "a planned time runs at most once",
                            ran.add(planned),
                            () -> planned + " on " + instance,
                            waivers(now() - 10_000));
                    leases.lastRun("task").ifPresent(this::report);
                    return work(instance, lease, instance.delay(ran.size() % 5 == 0 ? 3_000 : 50));
                })
                .subscribe(this::report, run::fail);
    }

    private void report(ScheduledRun last) {
        for (long i = last.status() == ScheduledRun.Status.INTERRUPTED ? 0 : 1; i <= last.skipped(); i++) {
            reported.add(last.planned().minus(PERIOD.multipliedBy(i)));
        }
    }

    private Mono<?> work(Instance holder, Lease lease, Mono<?> body) {
        Term term = new Term(holder, lease, now());
        Term previous = latest.put(lease.name(), term);
        if (previous != null) {
            Supplier<String> detail = () -> previous + " and then " + term;
            boolean overlaps = working.stream()
                    .anyMatch(other -> other.lease.name().equals(lease.name())
                            && other.holder.isRunning()
                            && (other.lease.isValid() || other.holder.pausedUntil < now()));
            audit.check("a lease has one holder", !overlaps, detail, waivers(now()));
            audit.check("tokens rise", previous.lease.token() < lease.token(), detail, waivers(previous.at));
        }
        working.add(term);
        return body.doOnTerminate(() -> working.remove(term)).doOnCancel(() -> working.remove(term));
    }

    private Waiver[] waivers(long since, Waiver... others) {
        Waiver partition = unless(
                "all() in a partition", () -> !plan.has(Feature.EXPECTED_MEMBERS) && !timeline.isConnectedSince(since));
        return Stream.concat(Stream.of(partition, run.membership.unlessRefounded()), Stream.of(others))
                .toArray(Waiver[]::new);
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        Leases leases = leases(instance);
        Waiver minority = run.membership.unlessMinority(instance);
        Mono<Long> body = instance.delay(random.nextLong(200));
        Waiver staleClaim = unlessStaleClaim();
        String name = "name-" + now() / 4_000;
        long began = now();
        Waiver clockStep = run.clocks.unlessSetForwardSince(began - 10_000); // the lost claim must expire first
        switch (random.nextInt(4)) {
            case 0 ->
                call(
                        instance,
                        "a free lock",
                        PROMPT,
                        leases.run("of " + instance, Duration.ofSeconds(5), lease -> work(instance, lease, body)),
                        minority,
                        clockStep);
            case 1 ->
                call(
                        instance,
                        "a contended lock",
                        2 * PROMPT,
                        leases.run("lock", Duration.ofSeconds(5), lease -> work(instance, lease, body)),
                        minority,
                        clockStep,
                        staleClaim);
            case 2 ->
                call(
                        instance,
                        "tryRun",
                        PROMPT,
                        leases.tryRun("lock", lease -> work(instance, lease, body))
                                .takeUntilOther(instance.delay(random.nextLong(4_000))),
                        minority,
                        clockStep,
                        staleClaim);
            default ->
                call(
                        instance,
                        "once",
                        PROMPT,
                        leases.once(name, ONCE)
                                .doOnNext(isFirst -> audit.check(
                                        "a name has one first caller",
                                        isFirst ? usedNames.add(name) : usedNames.contains(name),
                                        () -> name + " gave " + isFirst + " to " + instance + " at " + now(),
                                        waivers(
                                                began - 4_000,
                                                run.clocks.unlessWrongBy(
                                                        ONCE.toMillis() - 2 * run.clockSkew() - 10_000)))),
                        minority,
                        clockStep);
        }
    }

    /** A claim is live for a lease time from when a member first sees it, and is swept only after a minute. */
    private Waiver unlessStaleClaim() {
        long began = now();
        return unless(
                "a new member waits out the claim of a lost holder",
                () -> timeline.instances.stream()
                                .anyMatch(joiner -> joiner.startedAt > 0
                                        && joiner.readyAt > began - 10_000
                                        && joiner.exitedAt > began)
                        && timeline.hasLostMemberSince(began - 70_000));
    }

    @Override
    void verify() {
        List<Origin> leaders = working.stream()
                .filter(term -> term.holder.isRunning() && term.lease.name().equals("leader"))
                .map(term -> term.holder.origin)
                .toList();
        for (Instance instance : timeline.servingSince(now())) {
            List<Origin> known = leases(instance).holder("leader").map(Member::origin).stream()
                    .toList();
            audit.check(
                    "all know the one leader",
                    !known.isEmpty() && known.equals(leaders),
                    () -> instance + " knows " + known + " of " + leaders,
                    run.membership.unlessMinority(instance));
            audit.check(
                    "a schedule runs",
                    now() - lastRunAt <= PERIOD.toMillis() + PROMPT,
                    () -> "its last run began at " + lastRunAt + ", now is " + now(),
                    run.membership.unlessMinority(instance),
                    run.clocks.unlessWrongBy(now() - lastRunAt - PERIOD.toMillis() - PROMPT));
        }
        for (Instant time : ran.isEmpty() ? ran : ran.headSet(ran.last())) {
            Stream.iterate(time.plus(PERIOD), next -> !ran.contains(next), next -> next.plus(PERIOD))
                    .forEach(skipped -> audit.check(
                            "a skipped time is reported", reported.contains(skipped), skipped::toString, waivers(0)));
        }
    }

    private Leases leases(Instance instance) {
        return instance.node.leases(plan.has(Feature.EXPECTED_MEMBERS) ? Replicas.majority() : Replicas.all());
    }
}
