package dev.grapevine.swarm;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.simulation.SimulationRandom;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/** Reads in spells that outlast a lease, and on every instance at the moment that a write takes effect. */
@NullMarked
abstract class ReadLeaseWorkload extends Workload {

    ReadLeaseWorkload(SwarmRun run) {
        super(run, Column.READ_YOUR_WRITES);
    }

    abstract Mono<?> write(Instance writer, SimulationRandom random);

    abstract void read(Instance reader, SimulationRandom random);

    @Override
    final void act(Instance instance, SimulationRandom random) {
        read(instance, random);
        repeat(instance, 5, 200, random, () -> Mono.fromRunnable(() -> read(instance, random)));
        repeat(instance, 2, 80, random, () -> write(instance, random));
    }

    private void repeat(Instance instance, int times, int maxPause, SimulationRandom random, Supplier<Mono<?>> call) {
        Mono.defer(() -> instance.delay(random.nextInt(maxPause)))
                .filter(due -> instance.makesCalls)
                .flatMap(due -> call.get())
                .repeat(times - 1)
                .subscribe(null, run::fail);
    }

    /** A paused instance reads as soon as it wakes. */
    final void readEverywhere(SimulationRandom random) {
        running().stream()
                .filter(reader -> reader.readyAt <= now())
                .forEach(reader -> repeat(reader, 1, 1, random, () -> Mono.fromRunnable(() -> read(reader, random))));
    }

    final List<Instance> running() {
        return timeline.instances.stream().filter(Instance::isRunning).toList();
    }

    /** Each read is checked when it ends. */
    @Override
    void verify() {}
}
