package dev.grapevine.simulation;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import reactor.core.publisher.Mono;

/** Checks that at most one side of a partition confirms majority writes, or reports a majority once it is detected. */
final class SplitChecker {

    /** The time within which every member detects a partition. */
    static final Duration DETECTION = Duration.ofSeconds(30);

    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private final SimulatedCluster cluster;
    private final List<List<Integer>> sides;
    private final IntFunction<Mono<Boolean>> majorityWrite;
    private final Duration start;
    private final Set<Integer> confirmingSides = new HashSet<>();
    private int rounds;
    private boolean watching;

    /** Begins with the partition. Members may be added to the sides later. */
    SplitChecker(
            SimulatedCluster cluster,
            List<Integer> one,
            List<Integer> other,
            IntFunction<Mono<Boolean>> majorityWrite) {
        this.cluster = cluster;
        this.sides = List.of(one, other);
        this.majorityWrite = majorityWrite;
        this.start = cluster.time();
    }

    /** Advances time, and writes at the members of each side in turn. */
    void watch(Duration duration) {
        watching = true;
        for (Duration left = duration; !left.isNegative(); left = left.minus(INTERVAL)) {
            write(0);
            write(1);
            rounds++;
            cluster.advance(left.compareTo(INTERVAL) < 0 ? left : INTERVAL);
            boolean detected = cluster.time().minus(start).compareTo(DETECTION) >= 0;
            if (detected && sides.stream().allMatch(this::reportsMajority)) {
                throw cluster.failure("both sides of " + sides + " report a majority");
            }
        }
        watching = false; // a write in flight may be confirmed after the heal
    }

    private void write(int side) {
        int member = sides.get(side).get(rounds % sides.get(side).size());
        if (cluster.isRunning(member)) {
            majorityWrite.apply(member).subscribe(confirmed -> record(side, confirmed), cluster::broken);
        }
    }

    private void record(int side, boolean confirmed) {
        if (watching && confirmed && confirmingSides.add(side) && confirmingSides.size() == sides.size()) {
            cluster.report("both sides of " + sides + " have confirmed a majority write");
        }
    }

    private boolean reportsMajority(List<Integer> side) {
        return side.stream()
                .filter(cluster::isRunning)
                .anyMatch(member -> cluster.node(member).currentQuorum().isMajority());
    }
}
