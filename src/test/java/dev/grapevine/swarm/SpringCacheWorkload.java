package dev.grapevine.swarm;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulationRandom;
import org.jspecify.annotations.NullMarked;

@NullMarked
final class SpringCacheWorkload extends Workload {

    SpringCacheWorkload(SwarmRun run) {
        super(run, Column.READ_YOUR_WRITES);
    }

    @Override
    void start(Instance instance) {}

    @Override
    void act(Instance instance, SimulationRandom random) {}

    @Override
    void verify() {}
}
