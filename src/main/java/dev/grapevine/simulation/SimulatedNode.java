package dev.grapevine.simulation;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.runtime.Environment;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.simulation.network.SimulatedTransport;
import dev.grapevine.storage.SyncPolicy;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A member of a simulated cluster that runs a full node, including its Reactor pipelines. */
final class SimulatedNode extends SimulatedMember {

    private final SimulatedClusterBuilder config;
    private final SimulatedDisk disk;
    private @Nullable SyncPolicy sync;
    private @Nullable Grapevine grapevine;
    private int alterationsBeforeStoredEpoch;

    SimulatedNode(SimulationContext context, SimulatedHost host, SimulatedClusterBuilder config) {
        super(context, host, config.clockSkew.toMillis());
        this.config = config;
        this.sync = config.sync;
        this.disk = new SimulatedDisk(context, host);
    }

    Grapevine start(List<String> seeds, boolean areSeedsExhaustive) {
        beginLife();
        grapevine = null;
        int alterations = disk.alterations();
        Grapevine started = builder(areSeedsExhaustive).seeds(seeds).build();
        grapevine = started;
        started.start().subscribe(joined -> alterationsBeforeStoredEpoch = alterations, error -> {
            if (isRunning() && grapevine == started) { // otherwise a stop has overtaken the start
                context().network().broken(error);
            }
        });
        return started;
    }

    private GrapevineBuilder builder(boolean areSeedsExhaustive) {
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
        if (config.seedProviders != null) {
            builder.seedProvider(config.seedProviders.apply(index()));
        }
        if (sync != null) {
            builder.storage(disk.device(), sync);
        }
        // A member that keeps its id needs a higher epoch, which an intact disk guarantees whatever the clock says.
        if (sync == null || disk.alterations() != alterationsBeforeStoredEpoch) {
            builder.epoch(epoch());
        }
        return builder.name("node-" + index())
                .zone(config.zones.isEmpty() ? "" : config.zones.get(index() % config.zones.size()))
                .bind(host().address().toString())
                .secret() // not that of the environment
                .trustedNetwork(true)
                .memberId(id())
                .settings(config.settings)
                .backlogBytes(config.backlogBytes)
                .stateBudget(config.stateBudget)
                .lastCopyTimeout(config.lastCopyTimeout)
                .observer(GrapevineObserver.composite(List.of(tracer, config.observers.apply(index()))))
                .transport(new SimulatedTransport(context().network(), host(), areSeedsExhaustive))
                .environment(environment);
    }

    @Override
    long epoch() {
        return sync != null && isBound() ? grapevine().self().origin().epoch() : super.epoch();
    }

    @Override
    boolean isEpochDecided() {
        return sync == null || isBound();
    }

    private boolean isBound() {
        if (grapevine == null || grapevine.currentState() == JoinState.NEW) {
            return false;
        }
        try {
            grapevine.self();
            return true;
        } catch (IllegalStateException stoppedBeforeTheBind) {
            return false;
        }
    }

    /** Sets whether and how the next runs use the disk. */
    void storage(@Nullable SyncPolicy policy) {
        sync = policy;
    }

    boolean hasStorage() {
        return sync != null;
    }

    SimulatedDisk disk() {
        return disk;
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
