package dev.grapevine.simulation;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import reactor.core.publisher.Mono;

/**
 * One seeded run of an operator's routine on default settings, under the majority operations of {@link StateWorkload}:
 * scaling, rolling deploys, replaced crashes, partitions, and outages with stale, wiped and restored directories.
 *
 * <p>It keeps to the manual's conditions for a majority: no partition lasts an hour, new members start on only one side
 * of it, and a side that lacks the latest writes never reaches the size of the cluster.
 */
final class DeploymentScenario {

    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration SESSION_TTL = Duration.ofMinutes(3);
    private static final int EPISODES = 3;
    private static final int MAX_MEMBERS = 7;

    private final SimulationRandom random;
    private final int expected;
    private final int maxMembers;
    private final boolean hasStorage;
    private final SimulatedCluster cluster;
    private final StateWorkload workload;
    private final Map<Integer, Map<String, byte[]>> backups = new HashMap<>();

    /** The members that were stopped for good. Their directories are kept. */
    private final List<Integer> retired = new ArrayList<>();

    DeploymentScenario(long seed, OverlayMode mode) {
        this.random = SimulationRandom.derive(seed, "deployment");
        this.maxMembers = mode.members(MAX_MEMBERS);
        this.expected = mode.members(random.nextBoolean() ? 3 : random.nextInt(2, 6));
        this.hasStorage = seed % 3 != 0;
        SimulatedClusterBuilder builder = SimulatedCluster.builder()
                .members(expected)
                .expectedMembers(expected)
                .seed(seed)
                .encoding(seed % 8 == 0)
                .latency(Duration.ofMillis(1), upTo(20))
                .replay(Seeds.replay("StateSimulationTest", seed));
        if (hasStorage) {
            builder.storage(seed % 3 == 1 ? SyncPolicy.ALWAYS : SyncPolicy.CONFIRMED);
        }
        mode.apply(builder);
        this.cluster = OldCluster.startInSomeSeeds(builder, OldCluster.STATE_WORKLOAD);
        this.workload = new StateWorkload(cluster);
    }

    void run() {
        settle();
        workload.plan(Duration.ofSeconds(10), Duration.ofSeconds(1));
        for (int episode = 0; episode < EPISODES; episode++) {
            scaleTo(random.nextInt(expected, 1 + (random.nextBoolean() ? expected + 1 : maxMembers)));
            settle();
            switch (random.nextInt(hasStorage ? 7 : 5)) {
                case 0 -> rollingDeploy();
                case 1 -> scaleToABareMajority();
                case 2 -> replaceCrashes();
                case 3, 4 -> split();
                default -> outage();
            }
            settle();
        }
        workload.converge(DEADLINE);
    }

    /** Requires that all members meet, and that a majority write succeeds on each. */
    private void settle() {
        running().forEach(this::awaitReady);
        cluster.awaitMembership(DEADLINE);
        running().forEach(this::requireMajority);
        load(Duration.ofMillis(500));
        cluster.advance(upTo(1_000));
    }

    private void load(Duration length) {
        workload.planMajorityOperations(length, length.dividedBy(8));
    }

    private void scaleTo(int members) {
        load(Duration.ofSeconds(3));
        while (running().size() != members) {
            if (running().size() < members) {
                launch();
            } else {
                retire(running().get(0));
            }
            cluster.advance(upTo(1_000));
        }
    }

    /** Starts a member, on a new directory or on that of a retired member. */
    private int launch() {
        if (!retired.isEmpty() && random.nextBoolean()) {
            int member = retired.remove(random.nextInt(retired.size()));
            restart(member);
            return member;
        }
        cluster.grow(cluster.size() + 1);
        return cluster.size() - 1;
    }

    private void restart(int member) {
        if (random.nextInt(4) == 0) {
            cluster.restart(member);
        } else {
            cluster.replace(member);
        }
    }

    private void stop(int member) {
        cluster.stop(member);
        cluster.await(cluster.node(member).stop(), DEADLINE);
    }

    private void retire(int member) {
        stop(member);
        retired.add(member);
    }

    private void rollingDeploy() {
        load(Duration.ofSeconds(5));
        for (int old : running()) {
            awaitReady(launch());
            cluster.advance(upTo(random.nextBoolean() ? 10 : 2_000));
            retire(old);
        }
    }

    private void scaleToABareMajority() {
        scaleTo(expected / 2 + 1);
        running().forEach(this::requireMajority);
    }

    /** Crashes more members in total than a majority could spare, if their replacements did not take their places. */
    private void replaceCrashes() {
        int members = running().size();
        for (int round = 0; round < 4 && members > 2; round++) {
            load(Duration.ofSeconds(5));
            cluster.advance(upTo(2_000));
            List<Integer> crashed = running().subList(0, 1 + random.nextInt((members - 1) / 2));
            crashed.forEach(cluster::crash);
            cluster.awaitMembership(DEADLINE); // a member that joins before that adds to the size
            cluster.advance(upTo(random.nextBoolean() ? 100 : 10_000));
            for (int member : crashed) {
                if (random.nextBoolean()) {
                    restart(member);
                } else {
                    launch();
                }
            }
            settle();
        }
    }

    /** Splits the members as evenly as possible. One side may gain a member just before, or go on with a deploy. */
    private void split() {
        List<Integer> members = running();
        int half = (members.size() + random.nextInt(2)) / 2;
        List<Integer> changing = new ArrayList<>(members.subList(0, half));
        List<Integer> steady = members.subList(half, members.size());
        int change = random.nextInt(3);
        load(Duration.ofSeconds(20));
        if (change == 0) {
            changing.add(launch());
            cluster.advance(upTo(random.nextBoolean() ? 100 : 1_000));
        }
        SplitChecker checker = new SplitChecker(cluster, changing, steady, this::majorityWrite);
        cluster.partition(new TreeSet<>(changing), new TreeSet<>(steady));
        checker.watch(upTo(30_000));
        for (int old : change == 1 ? List.copyOf(changing) : List.<Integer>of()) {
            int surge = launch();
            cluster.partition(new TreeSet<>(List.of(surge)), new TreeSet<>(steady));
            changing.add(surge);
            checker.watch(upTo(5_000));
            cluster.await(cluster.node(surge).ready(), Duration.ofMinutes(5));
            retire(old);
        }
        checker.watch(SplitChecker.DETECTION.plus(upTo(10_000)));
        cluster.heal();
    }

    /**
     * Stops some members, lets the others change the state, and then stops those too. All start again in any order, one
     * perhaps with a wiped or restored directory.
     */
    private void outage() {
        List<Integer> members = running();
        List<Integer> stale = members.subList(0, random.nextInt(1, expected));
        List<Integer> current = members.subList(stale.size(), members.size());
        int holder = current.get(0);
        String session = "session-" + cluster.time().toMillis();
        await(sessions(holder).put(session, "open"));
        await(config(holder).put("colour", "red", Replicas.all(), TIMEOUT));
        await(cluster.node(holder).flag("maintenance").enable());
        cluster.advance(Duration.ofSeconds(2));
        members.forEach(
                member -> backups.putIfAbsent(member, cluster.disk(member).copy()));
        stale.forEach(this::stop);

        await(cluster.node(holder).flag("maintenance").disable());
        for (int minutes = random.nextBoolean() ? 0 : 4; minutes > 0; minutes--) {
            cluster.advance(Duration.ofMinutes(1));
            await(sessions(holder).touch(session));
        }
        load(Duration.ofSeconds(4));
        cluster.advance(Duration.ofSeconds(2).plus(upTo(2_000)));
        if (random.nextBoolean()) {
            current.forEach(this::stop);
        } else {
            cluster.faults().cutAllPower();
        }
        startInAnyOrder(members, holder);
        settle();
        checkStoredState(holder, session);
    }

    /** The holder of the latest state is late by up to 100 s, and at most the last of the expected members. */
    private void startInAnyOrder(List<Integer> members, int holder) {
        List<Integer> order =
                shuffled(members.stream().filter(member -> member != holder).toList());
        int altered = order.get(random.nextInt(order.size()));
        switch (random.nextInt(3)) {
            case 0 -> cluster.disk(altered).wipe();
            case 1 -> cluster.disk(altered).restore(backups.get(altered));
            default -> {}
        }
        order.add(random.nextBoolean() ? expected - 1 : random.nextInt(expected), holder);
        for (int member : order) {
            if (member == holder && running().size() > 1) {
                load(Duration.ofSeconds(20));
                cluster.advance(upTo(80_000).plusSeconds(20));
            }
            restart(member);
            sessions(member);
            ReplicatedMap<String, String> config = config(member);
            cluster.node(member)
                    .ready()
                    .then(Mono.defer(() -> config.containsKey("colour") ? Mono.empty() : config.put("colour", "blue")))
                    .subscribe(null, cluster::broken);
            cluster.advance(upTo(running().size() == 1 ? 20_000 : 5_000));
        }
    }

    private void checkStoredState(int member, String session) {
        await(sessions(member).awaitConverged(DEADLINE));
        await(config(member).awaitConverged(DEADLINE));
        await(cluster.node(member).flag("maintenance").awaitConverged(DEADLINE));
        if (!sessions(member).containsKey(session)) {
            throw cluster.failure("node " + member + " has lost " + session + ", which was kept alive");
        }
        if (!config(member).siblings("colour").equals(List.of("red"))) {
            throw cluster.failure("a default has replaced the stored value at node " + member);
        }
        if (cluster.node(member).flag("maintenance").isEnabled()) {
            throw cluster.failure("a disabled flag is enabled again at node " + member);
        }
    }

    private void requireMajority(int member) {
        await(config(member)
                .put("probe", "", Replicas.majority(), DEADLINE)
                .doOnError(error -> cluster.report("node " + member + " has no majority: " + error))
                .onErrorComplete());
    }

    private Mono<Boolean> majorityWrite(int member) {
        return config(member)
                .put("probe", "", Replicas.majority(), TIMEOUT)
                .thenReturn(true)
                .onErrorReturn(NotConfirmedException.class, false)
                .onErrorReturn(IllegalStateException.class, false); // it is starting or stopping
    }

    private ReplicatedMap<String, String> config(int member) {
        return cluster.node(member).map("config", Codecs.utf8());
    }

    private ReplicatedMap<String, String> sessions(int member) {
        MapOptions<String> options = MapOptions.<String>defaults().withTimeToLive(SESSION_TTL);
        return cluster.node(member).map("logins", Codecs.utf8(), Codecs.utf8(), options);
    }

    private void awaitReady(int member) {
        await(cluster.node(member).ready());
    }

    private void await(Mono<?> call) {
        cluster.await(call, DEADLINE.plus(TIMEOUT));
    }

    /** Returns the running members in random order. */
    private List<Integer> running() {
        return shuffled(IntStream.range(0, cluster.size())
                .filter(cluster::isRunning)
                .boxed()
                .toList());
    }

    private List<Integer> shuffled(List<Integer> members) {
        List<Integer> shuffled = new ArrayList<>();
        members.forEach(member -> shuffled.add(random.nextInt(shuffled.size() + 1), member));
        return shuffled;
    }

    private Duration upTo(int millis) {
        return Duration.ofMillis(1L + random.nextInt(millis));
    }
}
