package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;
import static dev.grapevine.swarm.Audit.upTo;

import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.function.IntPredicate;
import java.util.stream.LongStream;

/** Makes the hosts' wall clocks wrong, and tracks how far they have been apart. Times are milliseconds. */
final class Clocks {

    /** Two are within the default {@code maxDrift} of a minute, and two beyond it. */
    static final List<Long> ERRORS = List.of(5_000L, 30_000L, 90_000L, 3_600_000L);

    /** The error that a host's clock had until a step replaced it. */
    private record Step(int host, long at, long millis, long before) {}

    private final SimulatedCluster cluster;
    private final long[] offsets;
    private final List<Step> steps = new ArrayList<>();

    Clocks(SimulatedCluster cluster, Plan plan) {
        this.cluster = cluster;
        offsets = new long[plan.members() + 1];
        if (plan.has(Feature.WRONG_CLOCK)) {
            SimulationRandom random = SimulationRandom.derive(plan.seed(), "clock");
            step(random.nextInt(plan.members()), error(random.nextInt(ERRORS.size()), random.nextBoolean()));
        }
    }

    static long error(long choice, boolean isFast) {
        return ERRORS.get((int) (choice % ERRORS.size())) * (isFast ? 1 : -1);
    }

    void step(int host, long millis) {
        steps.add(new Step(host, cluster.time().toMillis(), millis, offsets[host]));
        offsets[host] += millis;
        cluster.faults().clock(host, Duration.ofMillis(offsets[host]));
    }

    /**
     * Returns the largest difference between any two readings of the clocks since a time. Timestamps never go back, so an
     * error outlasts its correction by its own size.
     */
    long errorSince(long from) {
        LongSummaryStatistics errors = LongStream.concat(
                        LongStream.of(offsets),
                        steps.stream()
                                .filter(step -> step.at + Math.abs(step.before) >= from)
                                .mapToLong(Step::before))
                .summaryStatistics();
        return errors.getMax() - errors.getMin();
    }

    /** Excuses a deadline that was missed by no more than the clocks have differed since it was set. */
    Waiver unlessWrongBy(long millis, long since) {
        return unless("a clock was wrong by as much", () -> Math.max(1, millis) <= errorSince(since));
    }

    /** As {@link #unlessWrongBy}, for a check that repeats until the delay exceeds the difference. */
    Waiver upToError(long delay, long since) {
        return upTo("a clock was wrong by as much", () -> delay <= errorSince(since));
    }

    /** Returns when some hosts' clocks jumped forward. A holder cannot tell that from a suspended virtual machine. */
    LongStream jumps(IntPredicate hosts) {
        return steps.stream()
                .filter(step -> step.millis > 0 && hosts.test(step.host))
                .mapToLong(Step::at);
    }
}
