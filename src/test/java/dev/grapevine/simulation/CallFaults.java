package dev.grapevine.simulation;

import dev.grapevine.simulation.CallHistory.Outage;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;

/** Injects random faults one after the other, so that they overlap, and records those that can cut a member off. */
final class CallFaults {

    private final CallScenario scenario;
    private final SimulatedCluster cluster;
    private final SimulationRandom random;
    private long quietFrom;

    CallFaults(CallScenario scenario) {
        this.scenario = scenario;
        this.cluster = scenario.cluster;
        this.random = scenario.random;
    }

    /** Returns when all of the faults have ended. */
    void inject(int count) {
        for (int i = 0; i < count; i++) {
            cluster.advance(Duration.ofMillis(random.nextInt(3_000)));
            begin(Duration.ofMillis(1 + random.nextInt(random.nextInt(3) == 0 ? 25_000 : 3_000)));
        }
        cluster.advance(Duration.ofNanos(Math.max(0, quietFrom - now())));
        cluster.heal();
    }

    private void begin(Duration length) {
        Faults faults = cluster.faults();
        int victim = random.nextInt(cluster.size());
        double probability = random.nextInt(1, 16) / 100.0;
        quietFrom = Math.max(quietFrom, now() + length.toNanos() + 1);
        switch (random.nextInt(9)) {
            case 0 -> split(length, faults::partition);
            case 1 -> split(length, faults::partitionOneWay);
            case 2 -> split(length, faults::reject);
            case 3 -> {
                outage(length, (one, other) -> one == victim || other == victim);
                faults.stall(victim, length);
            }
            case 4 -> {
                outage(length, (one, other) -> !one.equals(other));
                faults.loss(probability);
                after(length, () -> faults.loss(0));
            }
            case 5 -> faults.duplication(probability);
            case 6 -> {
                scenario.history.reorderings.add(new Outage(now(), now() + length.toNanos(), (one, other) -> true));
                faults.reordering(probability);
                after(length, () -> faults.reordering(0));
            }
            case 7 -> faults.clock(victim, Duration.ofSeconds(random.nextInt(-20, 21)));
            default -> {
                faults.crash(victim);
                after(length, () -> faults.restart(victim));
            }
        }
    }

    private void split(Duration length, BiFunction<Set<Integer>, Set<Integer>, Partition> cut) {
        Set<Integer> here = new TreeSet<>();
        Set<Integer> there = new TreeSet<>();
        int first = random.nextInt(cluster.size());
        for (int node = 0; node < cluster.size(); node++) {
            boolean chosen = node == first || (node != (first + 1) % cluster.size() && random.nextBoolean());
            (chosen ? here : there).add(node);
        }
        outage(length, (one, other) -> here.contains(one) != here.contains(other));
        after(length, cut.apply(here, there)::heal);
    }

    private void outage(Duration length, BiPredicate<Integer, Integer> between) {
        scenario.history.outages.add(new Outage(now(), now() + length.toNanos(), between));
    }

    private void after(Duration delay, Runnable action) {
        cluster.play(new FaultSchedule().at(delay, faults -> action.run()));
    }

    private long now() {
        return cluster.scheduler().nanos();
    }
}
