package dev.grapevine.swarm;

import static dev.grapevine.swarm.Audit.unless;

import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulationRandom;
import dev.grapevine.swarm.Audit.Waiver;
import java.time.Duration;
import java.util.List;

/** Makes the hosts' wall clocks wrong, and tracks how far they have been apart. Times are milliseconds. */
final class Clocks {

    /** Two are within the default {@code maxDrift} of a minute, and two beyond it. */
    static final List<Long> ERRORS = List.of(5_000L, 30_000L, 90_000L, 3_600_000L);

    private final SimulatedCluster cluster;
    private final long[] offsets;
    private long fastest;
    private long slowest;
    private long setForwardAt = Long.MIN_VALUE;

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
        offsets[host] += millis;
        fastest = Math.max(fastest, offsets[host]);
        slowest = Math.min(slowest, offsets[host]);
        setForwardAt = millis > 0 ? cluster.time().toMillis() : setForwardAt;
        cluster.faults().clock(host, Duration.ofMillis(offsets[host]));
    }

    boolean wereWrongBy(long millis) {
        return Math.max(1, millis) <= fastest - slowest;
    }

    /** Excuses a deadline that was missed by no more than the clocks have differed. */
    Waiver unlessWrongBy(long millis) {
        return unless("a clock was wrong by as much", () -> wereWrongBy(millis));
    }

    /** A holder cannot tell such a step from a suspended virtual machine. */
    Waiver unlessSetForwardSince(long from) {
        return unless("a clock was set forward", () -> setForwardAt >= from);
    }
}
