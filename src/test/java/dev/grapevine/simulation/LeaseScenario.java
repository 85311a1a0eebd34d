package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.Lease;
import dev.grapevine.lease.LeaseException;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import reactor.core.publisher.Mono;

/**
 * One seeded run of a leader, a contended lock, once-only names and a schedule on skewed clocks, through partitions,
 * pauses, crashes and deploys. Members restart under new ids.
 */
final class LeaseScenario {

    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final Duration PERIOD = Duration.ofSeconds(3);
    private static final int EPISODES = 3;

    private final SimulationRandom random;
    private final Replicas rule;
    private final boolean hasPartitions;
    private final SimulatedCluster cluster;
    private final LeaseChecker checker;
    private final Map<Integer, Leases> handles = new HashMap<>();
    private final Map<Grapevine, Duration> pausedUntil = new HashMap<>();
    private final Set<Grapevine> leaders = new HashSet<>();

    /** With partitions and long pauses, only a majority keeps the promises. */
    LeaseScenario(long seed, Replicas rule, boolean hasPartitions) {
        this(seed, rule, hasPartitions, OverlayMode.MESH);
    }

    LeaseScenario(long seed, Replicas rule, boolean hasPartitions, OverlayMode mode) {
        this.random = SimulationRandom.derive(seed, "leases");
        this.rule = rule;
        this.hasPartitions = hasPartitions;
        int members = mode.members(random.nextBoolean() ? 3 : random.nextInt(2, 6));
        SimulatedClusterBuilder builder = SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .encoding(seed % 8 == 0)
                .latency(Duration.ofMillis(1), upTo(20))
                .clockSkew(seed % 3 == 0 ? Duration.ofMinutes(5) : Duration.ofSeconds(2))
                .replay(Seeds.replay("LeaseSimulationTest", seed));
        if (rule.needsExpected()) {
            builder.expectedMembers(
                    hasPartitions ? Math.min(members, mode.members(3)) : random.nextInt(1, members + 1));
        }
        if (seed % 5 == 0) {
            builder.storage(SyncPolicy.EVERY_SECOND);
        }
        this.cluster = OldCluster.startInSomeSeeds(mode.apply(builder));
        this.checker = new LeaseChecker(cluster::report);
    }

    void run() {
        cluster.onStart(this::started);
        settle();
        for (int episode = 0; episode < EPISODES; episode++) {
            switch (random.nextInt(hasPartitions ? 11 : 5)) {
                case 0 -> rollingDeploy();
                case 1 -> replaceCrash();
                case 2 -> pause(upTo(3_000));
                case 3 -> jumpClock();
                case 4 -> scaleDownAndBack();
                case 5 -> pause(upTo(30_000));
                case 6 -> cutOneLink();
                case 7 -> splitAfterAutoscaling();
                case 8 -> killDeploy();
                default -> split();
            }
            settle();
        }
        int runs = checker.runs();
        running().forEach(member -> cluster.faults().clock(member, Duration.ofMinutes(6)));
        await(() -> checker.runs() > runs + 1, "the schedule runs again");
        checker.checkSkips(PERIOD);
        cluster.advance(Duration.ofMillis(1));
    }

    private void started(int member, Grapevine node) {
        Leases leases = node.leases(rule);
        handles.put(member, leases);
        leases.lead("leader", lease -> work(member, node, lease, Mono.never())
                        .doFirst(() -> leaders.add(node))
                        .doOnCancel(() -> leaders.remove(node)))
                .subscribe(null, cluster::broken);
        leases.schedule("task", Schedule.fixedRate(PERIOD), (lease, planned) -> {
                    checker.ran(planned);
                    leases.lastRun("task").ifPresent(run -> checker.reported(run, PERIOD));
                    return work(member, node, lease, delay(random.nextInt(6) == 0 ? 8_000 : 50));
                })
                .subscribe(run -> checker.reported(run, PERIOD), cluster::broken);
    }

    private Mono<?> work(int member, Grapevine node, Lease lease, Mono<?> body) {
        Runnable ended = checker.began(lease, () -> canRun(member, node));
        return body.doOnTerminate(ended).doOnCancel(ended);
    }

    private boolean canRun(int member, Grapevine node) {
        return cluster.node(member).equals(node)
                && cluster.time().compareTo(pausedUntil.getOrDefault(node, Duration.ZERO)) > 0;
    }

    /** Advances the time, while members take the lock and claim names. */
    private void load(Duration length) {
        Duration end = cluster.time().plus(length);
        while (cluster.time().compareTo(end) < 0) {
            String name = "once-" + cluster.time().toSeconds() / 4;
            for (int member : running()) {
                if (random.nextInt(3) == 0 && canRun(member, cluster.node(member))) {
                    call(member, name).onErrorComplete(LeaseException.class).subscribe(null, cluster::broken);
                }
            }
            cluster.advance(upTo(1_200));
        }
    }

    private Mono<?> call(int member, String name) {
        Leases leases = handles.get(member);
        Grapevine node = cluster.node(member);
        Mono<?> body = delay(random.nextInt(20) == 0 ? 12_000 : 100);
        return switch (random.nextInt(4)) {
            case 0 -> leases.tryRun("lock", lease -> work(member, node, lease, body));
            case 1 -> leases.run("lock", upTo(5_000), lease -> work(member, node, lease, body));
            case 2 ->
                leases.run("lock", DEADLINE, lease -> work(member, node, lease, body))
                        .takeUntilOther(delay(200));
            default ->
                leases.once(name, Duration.ofHours(1))
                        .doOnNext(isFirst -> checker.answered(name, isFirst))
                        .takeUntilOther(delay(random.nextBoolean() ? 200 : 20_000));
        };
    }

    /** Requires that all members meet and agree on a leader whose work runs. */
    private void settle() {
        running().forEach(member -> cluster.await(cluster.node(member).ready(), Duration.ofMinutes(5)));
        cluster.awaitMembership(DEADLINE);
        await(
                () -> running().stream()
                        .filter(member -> leaders.contains(cluster.node(member)))
                        .anyMatch(leader -> running().stream().allMatch(member -> handles.get(member)
                                .holder("leader")
                                .filter(cluster.node(leader).self()::equals)
                                .isPresent())),
                "all members know the leader");
        load(upTo(4_000));
    }

    private void await(BooleanSupplier condition, String what) {
        if (!cluster.runUntil(condition, Duration.ofSeconds(30))) {
            throw cluster.failure("not within 30 s: " + what);
        }
    }

    private int launch() {
        cluster.grow(cluster.size() + 1);
        return cluster.size() - 1;
    }

    /** A member that has left may still take locks, as for the HTTP requests in flight. */
    private void retire(int member) {
        if (random.nextBoolean()) {
            cluster.node(member).leave().subscribe();
            load(upTo(3_000));
        }
        cluster.stop(member);
        cluster.await(cluster.node(member).stop(), Duration.ofMinutes(2));
    }

    private void rollingDeploy() {
        for (int old : running()) {
            cluster.await(cluster.node(launch()).ready(), DEADLINE);
            load(upTo(2_000));
            retire(old);
        }
    }

    /** Usually the leader, whose faults matter most. */
    private int victim() {
        List<Integer> members = running();
        return members.stream()
                .filter(member -> leaders.contains(cluster.node(member)) && random.nextInt(4) > 0)
                .findFirst()
                .orElse(members.get(0));
    }

    private void replaceCrash() {
        int member = victim();
        kill(member);
        if (random.nextBoolean()) { // otherwise the replacement may join first, and add to the size
            cluster.awaitMembership(DEADLINE);
        }
        load(upTo(15_000));
        cluster.replace(member);
    }

    private void kill(int member) {
        pausedUntil.put(cluster.node(member), Duration.ofDays(1));
        cluster.crash(member);
    }

    /** Each new member joins before the loss of an old one is detected. */
    private void killDeploy() {
        for (int old : running()) {
            cluster.await(cluster.node(launch()).ready(), DEADLINE);
            kill(old);
            load(upTo(random.nextBoolean() ? 100 : 10_000));
        }
        load(Duration.ofSeconds(20));
    }

    /** The second partition follows the first without a pause, at about the time when the larger side retires the other. */
    private void splitAfterAutoscaling() {
        List<Integer> added =
                IntStream.range(0, random.nextInt(1, 4)).mapToObj(i -> launch()).toList();
        added.forEach(member -> cluster.await(cluster.node(member).ready(), DEADLINE));
        for (int round = 0; round < 2; round++) {
            List<Integer> members = running();
            int cut = random.nextInt(1, members.size());
            cluster.partition(
                    new TreeSet<>(members.subList(0, cut)), new TreeSet<>(members.subList(cut, members.size())));
            load(Duration.ofSeconds(5).plus(upTo(25_000)));
            cluster.heal();
        }
        settle();
        running().subList(0, added.size()).forEach(this::retire);
    }

    private void pause(Duration length) {
        int member = victim();
        pausedUntil.put(cluster.node(member), cluster.time().plus(length));
        cluster.stall(member, length);
        load(length.plus(upTo(3_000)));
    }

    private void jumpClock() {
        cluster.faults().clock(victim(), Duration.ofSeconds(random.nextInt(-60, 61)));
        load(upTo(10_000));
    }

    /** Two members then learn of each other's claims only by reading from a third. */
    private void cutOneLink() {
        List<Integer> pair = running().subList(0, 2);
        cluster.partition(Set.of(pair.get(0)), Set.of(pair.get(1)));
        race(pair);
        cluster.heal();
    }

    /** Members claim new names at almost the same moments. */
    private void race(List<Integer> members) {
        for (int round = 0; round < 10; round++) {
            String name = "race-" + cluster.time().toMillis();
            for (int member : members) {
                Grapevine node = cluster.node(member);
                handles.get(member)
                        .tryRun(name, lease -> work(member, node, lease, delay(200)))
                        .onErrorComplete(LeaseException.class)
                        .subscribe(null, cluster::broken);
                cluster.advance(upTo(10));
            }
            load(upTo(200));
        }
    }

    /** Some members leave at about the same time and go on taking locks while they drain. */
    private void scaleDownAndBack() {
        List<Integer> members = running();
        List<Integer> leaving = members.subList(0, random.nextInt(1, members.size()));
        for (int member : leaving) {
            cluster.node(member).leave().subscribe();
            cluster.advance(upTo(random.nextBoolean() ? 5 : 500));
        }
        race(members);
        leaving.forEach(cluster::stop);
        leaving.forEach(member -> cluster.await(cluster.node(member).stop(), DEADLINE));
        leaving.forEach(cluster::replace);
    }

    /** Splits the members in any proportion. One side may gain a member just before, or go on with a deploy. */
    private void split() {
        List<Integer> members = running();
        int cut = random.nextInt(1, members.size());
        List<Integer> changing = new ArrayList<>(members.subList(0, cut));
        Set<Integer> steady = new TreeSet<>(members.subList(cut, members.size()));
        int change = random.nextInt(4);
        if (change == 0) {
            changing.add(launch());
            load(upTo(1_000));
        }
        if (change == 3) {
            cluster.partitionOneWay(new TreeSet<>(changing), steady);
        } else {
            cluster.partition(new TreeSet<>(changing), steady);
        }
        load(upTo(20_000));
        if (change == 1) {
            int surge = launch();
            cluster.partition(new TreeSet<>(List.of(surge)), steady);
            cluster.await(cluster.node(surge).ready(), Duration.ofMinutes(5));
            retire(changing.get(0));
        }
        load(upTo(20_000));
        cluster.heal();
        if (change == 0) {
            cluster.awaitMembership(DEADLINE);
            retire(members.get(0));
        } else if (change == 1) {
            // Until the replaced members have synced, one more crash loses half of the voters: see VoterRetirementTest.
            cluster.awaitMembership(DEADLINE);
            for (int member : steady) {
                cluster.await(
                        cluster.node(member).map("any", Codecs.utf8()).caughtUp(Replicas.all(), Duration.ofSeconds(30)),
                        DEADLINE);
            }
        }
    }

    /** Returns the running members in random order. */
    private List<Integer> running() {
        List<Integer> shuffled = new ArrayList<>();
        IntStream.range(0, cluster.size())
                .filter(cluster::isRunning)
                .forEach(member -> shuffled.add(random.nextInt(shuffled.size() + 1), member));
        return shuffled;
    }

    private Mono<Long> delay(int maxMillis) {
        return Mono.delay(upTo(maxMillis), cluster.scheduler());
    }

    private Duration upTo(int millis) {
        return Duration.ofMillis(1L + random.nextInt(millis));
    }
}
