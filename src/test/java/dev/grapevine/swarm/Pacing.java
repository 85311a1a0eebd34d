package dev.grapevine.swarm;

import dev.grapevine.simulation.SimulationRandom;
import org.jspecify.annotations.NullMarked;

/** Thins out a costly workload in busy plans, except around the starts and ends of faults. */
@NullMarked
final class Pacing {

    private static final long NEAR = 700;

    private Pacing() {}

    static boolean skips(SwarmRun run, Instance instance, SimulationRandom random) {
        long now = run.timeline.now();
        return run.plan.has(Feature.BUSY)
                && random.nextInt(4) > 0
                && instance.leftAt > now
                && run.timeline
                        .during(now, now)
                        .noneMatch(outage -> now - outage.from() < NEAR || Math.abs(now - outage.to()) < NEAR);
    }
}
