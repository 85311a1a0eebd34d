package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.runtime.Environment;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.simulation.network.SimulatedTransport;
import org.jspecify.annotations.NullMarked;
import reactor.core.scheduler.Scheduler;

/** Builders of simulated nodes, for tests that choose the seeds or the steps of a start themselves. */
@NullMarked
final class SimulatedBuilders {

    private SimulatedBuilders() {}

    static GrapevineBuilder onNextHost(SimulationContext context) {
        SimulatedHost host = context.addHost();
        Scheduler users = host.process().parallel();
        SimulationScheduler time = context.scheduler();
        String address = host.address().toString();
        return Grapevine.builder("test")
                .bind(address)
                .trustedNetwork(true)
                .transport(new SimulatedTransport(context.network(), host))
                .environment(new Environment(
                        users,
                        users,
                        users,
                        time::nanos,
                        () -> 1 + time.nanos() / 1_000_000,
                        SimulationRandom.derive(1, address)));
    }
}
