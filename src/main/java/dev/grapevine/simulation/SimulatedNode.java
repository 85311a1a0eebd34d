package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.runtime.Environment;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.simulation.network.SimulatedTransport;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A member of a simulated cluster that runs a full node, including its Reactor pipelines. */
final class SimulatedNode extends SimulatedMember {

    private final SimulatedClusterBuilder config;
    private @Nullable Grapevine grapevine;

    SimulatedNode(SimulationContext context, SimulatedHost host, SimulatedClusterBuilder config) {
        super(context, host, config.clockSkew.toMillis());
        this.config = config;
    }

    Grapevine start(List<String> seeds) {
        beginLife();
        ClusterObserver tracer = new ClusterObserver(
                (kind, content) -> context().trace(index(), kind, content),
                (member, status) -> context().members().changed(this, member, status));
        Environment environment = new Environment(
                host().process().parallel(),
                host().process().parallel(),
                host().process().parallel(),
                context().scheduler()::nanos,
                this::wallMillis,
                random());
        GrapevineBuilder builder = Grapevine.builder("simulated");
        if (config.expectedMembers > 0) {
            builder.expectedMembers(config.expectedMembers);
        }
        Grapevine started = builder.name("node-" + index())
                .zone(config.zones.isEmpty() ? "" : config.zones.get(index() % config.zones.size()))
                .bind(host().address().toString())
                .seeds(seeds)
                .memberId(id())
                .epoch(origin().epoch())
                .settings(config.settings)
                .backlogBytes(config.backlogBytes)
                .observer(GrapevineObserver.composite(List.of(tracer, config.observers.apply(index()))))
                .transport(new SimulatedTransport(context().network(), host()))
                .environment(environment)
                .build();
        grapevine = started;
        started.start().subscribe(joined -> {}, context().network()::broken);
        return started;
    }

    Grapevine grapevine() {
        if (grapevine == null) {
            throw new IllegalStateException("Node " + index() + " was never started");
        }
        return grapevine;
    }

    SortedSet<Origin> view() {
        SortedSet<Origin> seen = new TreeSet<>();
        grapevine().members().forEach(member -> seen.add(member.origin()));
        return seen;
    }
}
