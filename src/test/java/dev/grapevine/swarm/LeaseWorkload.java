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
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import reactor.core.publisher.Mono;

/** A leader, a contended and a free lock, once-only names and a schedule. */
final class LeaseWorkload extends Workload {

    private static final Duration PERIOD = Duration.ofSeconds(4);
    private static final Duration ONCE = Duration.ofHours(1);
    private static final Duration WAIT = Duration.ofSeconds(5);
    private static final long LEASE_TIME = 10_000;
    private static final long SWEEP = 60_000;
    private static final String LEADER = "leader";
    private static final String LOCK = "lock";

    private record Term(Instance holder, Lease lease, long at) {

        /** A paused holder cannot cancel its work, so only its lease must be invalid. */
        boolean isActive(long now) {
            return holder.isRunning() && (lease.isValid() || holder.pausedUntil < now);
        }
    }

    /** A call that may have claimed a name. */
    private record Claim(Instance caller, long from, long to, boolean wasGranted) {}

    private final List<Term> working = new ArrayList<>();
    private final Map<String, Term> latest = new HashMap<>();
    private final Map<String, List<Claim>> claims = new HashMap<>();
    private final Map<String, Claim> firstCallers = new HashMap<>();
    private final Map<String, Integer> unanswered = new HashMap<>();
    private final NavigableMap<Instant, Term> ran = new TreeMap<>();
    private final Set<Instant> reported = new HashSet<>();
    private long lastRunAt;
    private long ledAt;

    LeaseWorkload(SwarmRun run) {
        super(run, Column.LOCKS);
    }

    @Override
    void start(Instance instance) {
        Leases leases = leases(instance);
        leases.lead(LEADER, lease -> work(instance, lease, Mono.never())).subscribe(null, run::fail);
        leases.schedule("task", Schedule.fixedRate(PERIOD), (lease, planned) -> {
                    lastRunAt = now();
                    Term earlier = ran.put(planned, new Term(instance, lease, now()));
                    Term last = earlier == null ? latest.getOrDefault(lease.name(), ran.get(planned)) : earlier;
                    audit.check(
                            "a planned time runs at most once",
                            earlier == null,
                            () -> planned + " on " + instance + " at " + now() + " after " + earlier,
                            waivers(run.voters.onDisk, last.holder, instance, last.at));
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
            Term rival = working.stream()
                    .filter(other -> other.lease.name().equals(lease.name()) && other.isActive(now()))
                    .findFirst()
                    .orElse(null);
            audit.check(
                    "a lease has one holder",
                    rival == null,
                    () -> rival + " and " + term,
                    waivers(
                            run.voters.inMemory,
                            (rival == null ? previous : rival).holder,
                            holder,
                            now() - LEASE_TIME));
            audit.check(
                    "tokens rise",
                    previous.lease.token() < lease.token(),
                    () -> previous + " and then " + term,
                    waivers(run.voters.inMemory, previous.holder, holder, previous.at));
        }
        run.offer(Fault.Aim.HOLDER, holder);
        working.add(term);
        return body.doOnTerminate(() -> working.remove(term)).doOnCancel(() -> working.remove(term));
    }

    /** The exceptions to exclusion between an instance and one that held the lease earlier. */
    private Waiver[] waivers(
            VoterModel.Exceptions exceptions, Instance earlier, Instance later, long since, Waiver... others) {
        Waiver partition = unless(
                "all() in a partition",
                () -> plan.has(Feature.LEASES_OF_ALL)
                        && timeline.instances.stream()
                                .filter(other -> other == earlier || (!earlier.isRunning() && other.exitedAt >= since))
                                .anyMatch(other -> timeline.wasPartitioned(other, later, since)));
        return Stream.concat(
                        Stream.of(
                                partition,
                                plan.has(Feature.LEASES_OF_ALL)
                                        ? unless(
                                                "no member kept the state", () -> exceptions.mayHaveLostAllSince(since))
                                        : exceptions.unlessRefoundedSince(since)),
                        Stream.of(others))
                .toArray(Waiver[]::new);
    }

    @Override
    void act(Instance instance, SimulationRandom random) {
        Leases leases = leases(instance);
        Mono<Long> body = instance.delay(random.nextLong(200));
        String own = "of " + instance;
        String once = "name-" + now() / 4_000;
        switch (random.nextInt(4)) {
            case 0 -> claim(instance, "a free lock", own, leases.run(own, WAIT, lease -> work(instance, lease, body)));
            case 1 ->
                claim(instance, "a contended lock", LOCK, leases.run(LOCK, WAIT, lease -> work(instance, lease, body)));
            case 2 ->
                claim(
                        instance,
                        "tryRun",
                        LOCK,
                        leases.tryRun(LOCK, lease -> work(instance, lease, body))
                                .takeUntilOther(instance.delay(random.nextLong(4_000))));
            default -> claim(instance, "once", once, once(instance, once));
        }
        working.stream().filter(term -> term.holder == instance).forEach(term -> run.offer(Fault.Aim.HOLDER, instance));
        ledAt = working.stream().anyMatch(term -> term.lease.name().equals(LEADER) && term.isActive(now()))
                ? now()
                : ledAt;
        checkTakeover("a leader is replaced within the lease time", ledAt, PROMPT);
        long limit = PERIOD.toMillis() + PROMPT;
        checkTakeover(
                "a schedule runs",
                lastRunAt,
                limit,
                unlessAllLacksDisk(true, lastRunAt),
                run.clocks.upToError(now() - vacantSince(lastRunAt) - LEASE_TIME - limit, lastRunAt));
    }

    /** A name is in use for only a few seconds, which a restart of all members outlasts. */
    private void repeatNames() {
        timeline.servingSince(now()).stream().limit(1).forEach(caller -> List.copyOf(firstCallers.keySet())
                .forEach(name -> once(caller, name).onErrorComplete().subscribe()));
        run.cluster.advance(Duration.ofMillis(PROMPT));
    }

    private Mono<Boolean> once(Instance caller, String name) {
        long began = now();
        unanswered.merge(name, 1, Integer::sum);
        return leases(caller)
                .once(name, ONCE)
                .doOnError(failed -> unanswered.merge(name, -1, Integer::sum))
                .doOnNext(isFirst -> {
                    int others = unanswered.merge(name, -1, Integer::sum);
                    Claim first = isFirst ? firstCallers.put(name, new Claim(caller, began, now(), true)) : null;
                    if (first != null) {
                        audit.check(
                                "a name has one first caller",
                                false,
                                () -> name + " went to " + first + " and to " + caller,
                                waivers(
                                        run.voters.onDisk,
                                        first.caller,
                                        caller,
                                        Math.min(began, first.from),
                                        run.clocks.unlessWrongBy(
                                                ONCE.toMillis() - 2 * run.clockSkew() - 10_000, first.from)));
                    } else {
                        audit.check(
                                "a name has one first caller",
                                isFirst || firstCallers.containsKey(name),
                                () -> name + " was refused to " + caller + " at " + now(),
                                unless("the first caller has yet to get its answer, or was killed", () -> others > 0));
                    }
                });
    }

    private void claim(Instance caller, String call, String name, Mono<?> claim) {
        long began = now();
        List<Claim> history = claims.computeIfAbsent(name, first -> new ArrayList<>());
        int index = history.size();
        history.add(new Claim(caller, began, Instance.NEVER, false));
        call(
                caller,
                call,
                name.equals(LOCK) ? 4 * PROMPT : 2 * PROMPT,
                claim.doOnTerminate(() -> {
                    Term term = latest.get(name);
                    boolean wasGranted = term != null && term.holder == caller && term.at >= began;
                    history.set(index, new Claim(caller, began, now(), wasGranted));
                }),
                unlessMinoritySince(began),
                unlessAllAwaitsVictim(began),
                unlessAllLacksDisk(call.equals("once"), began),
                unlessStruckClaimant(name, began),
                unlessOldClaimsReturnedSince(began - LEASE_TIME),
                unlessClaimantsClockJumped(name, began - LEASE_TIME));
    }

    private Waiver unlessMinoritySince(long since) {
        return plan.has(Feature.LEASES_OF_ALL)
                ? unless("no member served", () -> timeline.servingSince(since).isEmpty())
                : run.voters.unlessMinoritySince(since);
    }

    private Waiver unlessClaimantsClockJumped(String name, long since) {
        return unless("a claimant's clock jumped forward", () -> claims.get(name).stream()
                .filter(claim -> claim.to + PROMPT >= since)
                .anyMatch(claim -> run.clocks
                        .jumps(host -> host == claim.caller.host)
                        .anyMatch(at -> Math.max(since, claim.from) <= at && at <= claim.to + PROMPT)));
    }

    /** The table of fault costs is for {@code majority()}. The other rule waits until a silent member is removed. */
    private Waiver unlessAllAwaitsVictim(long since) {
        return unless(
                "all() waits for a struck member",
                () -> plan.has(Feature.LEASES_OF_ALL)
                        && timeline.during(since, now())
                                .anyMatch(outage -> outage.kind() == Fault.Kind.FULL_DISK
                                        ? plan.has(Feature.SYNC_ALWAYS)
                                        : outage.separates()
                                                && (outage.slowsHost()
                                                        || outage.isOfPair()
                                                        || outage.to() <= now()
                                                        || outage.from() + outage.cost(Column.REMOVAL) > since)));
    }

    /** Unlike a lock, a name or a scheduled run is confirmed only on disk. */
    private Waiver unlessAllLacksDisk(boolean needsDisk, long since) {
        return unless(
                "all() needs every disk",
                () -> needsDisk
                        && plan.has(Feature.LEASES_OF_ALL)
                        && timeline.during(since, now()).anyMatch(outage -> outage.kind() == Fault.Kind.FULL_DISK));
    }

    /** The locks of a struck instance stay taken for the lease time. */
    private Waiver unlessStruckClaimant(String name, long since) {
        return unless("a struck member had claimed it", () -> claims.get(name).stream()
                .filter(claim -> !claim.caller.isRunning()
                        || (claim.to + LEASE_TIME >= since && !timeline.isHealthy(claim.caller, since)))
                .filter(claim -> timeline.wasStruck(claim.caller, claim.from, claim.to)
                        || (claim.caller.wasKilled && claim.to + PROMPT >= claim.caller.exitedAt))
                .anyMatch(claim -> claim.caller.isRunning() || expiry(name, claim) >= since));
    }

    /** A new member counts from its own start, unless the claim was removed: by the next holder, or after a minute. */
    private long expiry(String name, Claim lost) {
        long end = Math.min(lost.to, lost.caller.exitedAt);
        long removedAt = claims.get(name).stream()
                .filter(claim -> claim.wasGranted && claim.from > end + PROMPT)
                .mapToLong(claim -> claim.to + Timeline.TRANSFER)
                .min()
                .orElse(Instance.NEVER);
        return LEASE_TIME
                + timeline.instances.stream()
                        .filter(joiner -> joiner.startedAt <= Math.min(removedAt, end + SWEEP))
                        .mapToLong(joiner -> Math.min(joiner.readyAt, joiner.exitedAt))
                        .reduce(end, Math::max);
    }

    /** Members that started without the cluster's state have not seen the release of the claims in an old directory. */
    private Waiver unlessOldClaimsReturnedSince(long since) {
        return unless("an old directory brought back its claims", () -> timeline.instances.stream()
                .filter(joiner -> joiner.startedAt >= since - PROMPT)
                .flatMap(joiner -> timeline.predecessor(joiner).stream())
                .anyMatch(
                        stored -> stored.storedUntil >= 0 && run.voters.inMemory.mayBeRefoundedSince(stored.exitedAt)));
    }

    /** Each fault, leave or jump of a clock may take the lease from its next holder, so the time counts from the latest. */
    private long vacantSince(long lastWorkAt) {
        return run.clocks.jumps(any -> true).reduce(Math.max(lastWorkAt, timeline.lastEvent()), Math::max);
    }

    private void checkTakeover(String promise, long lastWorkAt, long limit, Waiver... others) {
        long since = vacantSince(lastWorkAt);
        audit.check(
                promise,
                now() - since <= limit + LEASE_TIME,
                () -> "no work from " + lastWorkAt + " to " + now(),
                Stream.concat(Stream.of(unlessMinoritySince(since)), Stream.of(others))
                        .toArray(Waiver[]::new));
    }

    @Override
    void verify() {
        repeatNames();
        List<Origin> leaders = working.stream()
                .filter(term -> term.holder.isRunning() && term.lease.name().equals(LEADER))
                .map(term -> term.holder.origin)
                .toList();
        for (Instance instance : timeline.servingSince(now())) {
            List<Origin> known =
                    leases(instance).holder(LEADER).map(Member::origin).stream().toList();
            audit.check(
                    "all know the one leader",
                    !known.isEmpty() && known.equals(leaders),
                    () -> instance + " knows " + known + " of " + leaders);
        }
        audit.check(
                "a schedule runs",
                now() - lastRunAt <= PERIOD.toMillis() + PROMPT,
                () -> "its last run began at " + lastRunAt + ", now is " + now(),
                run.clocks.upToError(now() - lastRunAt - PERIOD.toMillis() - PROMPT, lastRunAt));
        ran.forEach((time, before) -> {
            Map.Entry<Instant, Term> after = ran.higherEntry(time);
            Stream.iterate(
                            time.plus(PERIOD),
                            next -> after != null && next.isBefore(after.getKey()),
                            next -> next.plus(PERIOD))
                    .forEach(skipped -> audit.check(
                            "a skipped time is reported",
                            reported.contains(skipped),
                            () -> skipped + " between " + before + " and " + after.getValue(),
                            waivers(run.voters.onDisk, before.holder, after.getValue().holder, before.at)));
        });
    }

    private Leases leases(Instance instance) {
        return plan.has(Feature.LEASES_OF_ALL) ? instance.node.leases(Replicas.all()) : instance.node.leases();
    }
}
