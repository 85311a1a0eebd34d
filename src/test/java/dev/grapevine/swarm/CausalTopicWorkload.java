package dev.grapevine.swarm;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulationRandom;
import org.jspecify.annotations.NullMarked;

@NullMarked
final class CausalTopicWorkload extends Workload {

    CausalTopicWorkload(SwarmRun run) {
        super(run, Column.MESSAGES);
    }

    @Override
    void start(Instance instance) {}

    @Override
    void act(Instance instance, SimulationRandom random) {}

    @Override
    void verify() {}
}
