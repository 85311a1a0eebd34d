package dev.grapevine.simulation;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.Address;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.simulation.network.FrameCarrier;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A simulation of the protocol cores without their Reactor pipelines, fast enough for thousands of seeds.
 *
 * <p>It has the same network and faults as {@link SimulatedCluster}, which is slower and closer to production. It runs
 * a random workload under a fault schedule, checks all invariants after each step, heals the cluster, and requires the
 * members to converge.
 */
public final class CoreSimulation {

    private static final int SEEDS = 3;
    private static final Duration MEAN_PAUSE = Duration.ofMillis(60);

    private final SimulationContext context;
    private final Faults faults;
    private final List<CoreNode> nodes = new ArrayList<>();
    private final List<Address> seeds = new ArrayList<>();
    private final Workload workload;
    private final Map<ProtocolEvent, Long> noted = new EnumMap<>(ProtocolEvent.class);

    /**
     * Creates a cluster whose members all start as soon as time advances.
     *
     * @param seed determines all randomness
     * @param members the number of members, at least 1
     * @param settings the settings of every core
     * @param replay instructions for reproducing the run, included in failure messages
     */
    public CoreSimulation(long seed, int members, NodeSettings settings, String replay) {
        this.context = new SimulationContext(seed, replay, LinkLimits.defaults(), FrameCarrier.BY_REFERENCE);
        this.faults = new Faults(context.network(), context.log(), new Nodes());
        this.workload = new Workload(new Target());
        for (int i = 0; i < members; i++) {
            CoreNode node = new CoreNode(context, context.addHost(), settings, this::onEffect);
            nodes.add(node);
            context.members().add(node);
            if (i < SEEDS) {
                seeds.add(node.host().address());
            }
        }
        nodes.forEach(node -> node.start(seeds));
    }

    /**
     * Runs the workload under the faults, heals the cluster, and waits for convergence.
     *
     * @param schedule the faults
     * @param length the duration of the workload
     * @param deadline the maximum time for convergence after the heal
     * @throws SimulationFailure if an invariant is violated, or the members do not converge in time
     */
    public void run(FaultSchedule schedule, Duration length, Duration deadline) {
        schedule.play(context.scheduler(), faults);
        workload.plan(length, MEAN_PAUSE);
        context.runUntil(() -> false, length);
        faults.heal();
        workload.converge(deadline);
    }

    /**
     * Returns a hash of all observable steps.
     *
     * @return the hash, which is the same for the same seed in every process and on every JDK
     */
    public long traceHash() {
        return context.traceHash();
    }

    /**
     * Returns the virtual time since the simulation began.
     *
     * @return the elapsed time
     */
    public Duration time() {
        return Duration.ofNanos(context.scheduler().nanos());
    }

    /**
     * Returns the number of operations that the workload has performed.
     *
     * @return the number of publishes, writes and removals
     */
    public int operations() {
        return workload.operations();
    }

    /**
     * Returns how often a protocol event has occurred across all members, which shows what a run exercised.
     *
     * @param event the event
     * @return the count
     */
    public long noted(ProtocolEvent event) {
        return noted.getOrDefault(event, 0L);
    }

    /**
     * Returns how often a running member was declared dead.
     *
     * @return the count
     */
    public long removedAlive() {
        return context.members().removedAlive();
    }

    private void onEffect(CoreNode node, Effect effect) {
        int index = node.index();
        if (effect instanceof Effect.Noted happened) {
            noted.merge(happened.event(), happened.count(), Long::sum);
            if (happened.event() == ProtocolEvent.STATE_DIVERGED) {
                context.violations().accept(node.life() + " has diverged from a peer after the same writes");
            }
        }
        if (effect instanceof Effect.Rejected rejected && rejected.reason() == RejectReason.MISBEHAVED) {
            context.violations()
                    .accept(node.life() + " closed the link to " + rejected.peer() + " for misbehavior ("
                            + rejected.detail() + "), but no simulated member misbehaves");
        }
        if (effect instanceof Effect.MemberChanged changed) {
            context.trace(index, "member", changed.member() + " " + changed.status());
            context.members().changed(node, changed.member(), changed.status());
        } else if (effect instanceof Effect.Deliver deliver) {
            deliver(node, deliver);
        } else if (effect instanceof Effect.Gap gap) {
            context.trace(index, "gap", gap.toString());
            workload.deliveries().gap(node.life(), gap.topic(), gap.origin().toString(), gap.from(), gap.to());
        } else if (effect instanceof Effect.StoreChanged changed) {
            changed.changes().forEach(change -> sees(node, changed.store(), change.key(), change.value()));
        } else if (effect instanceof Effect.StateMerged filled) {
            filled.entries().changesSince(filled.before()).forEachRemaining(change -> {
                Siblings held = change.after();
                sees(
                        node,
                        filled.store(),
                        change.key(),
                        held == null ? null : held.winner().value());
            });
        } else {
            context.trace(index, effect.getClass().getSimpleName(), effect.toString());
        }
    }

    private void sees(CoreNode node, String store, Bytes key, @Nullable Bytes value) {
        String text = value == null ? null : value.utf8();
        context.trace(node.index(), "store", store + " " + key.utf8() + "=" + text);
        workload.entries().sees(node.life(), store, key.utf8(), text);
    }

    private void deliver(CoreNode node, Effect.Deliver deliver) {
        long sequence = deliver.first();
        for (Bytes payload : deliver.payloads()) {
            context.trace(node.index(), "message", deliver.origin() + " " + sequence + " " + payload.utf8());
            workload.deliveries()
                    .message(node.life(), deliver.topic(), deliver.origin().toString(), sequence, payload.utf8());
            sequence++;
        }
    }

    private final class Nodes implements Faults.NodeControl {

        @Override
        public boolean isRunning(int node) {
            return nodes.get(node).isRunning();
        }

        @Override
        public void crash(int node) {
            nodes.get(node).endLife();
            context.network().crash(nodes.get(node).host());
        }

        @Override
        public void restart(int node) {
            nodes.get(node).start(seeds);
        }
    }

    /** Runs operations on the node's event loop, so a stalled node performs them when it resumes. */
    private final class Target implements Workload.Target {

        @Override
        public SimulationContext context() {
            return context;
        }

        @Override
        public int size() {
            return nodes.size();
        }

        @Override
        public boolean isRunning(int node) {
            return nodes.get(node).isRunning();
        }

        @Override
        public String life(int node) {
            return nodes.get(node).life();
        }

        @Override
        public Origin origin(int node) {
            return nodes.get(node).origin();
        }

        @Override
        public void publish(int node, String stream, String value) {
            step(node, new Input.Publish(stream, List.of(Bytes.utf8(value))), () -> {});
        }

        @Override
        public void write(int node, String store, String key, @Nullable String value, Runnable applied) {
            Bytes bytes = value == null ? null : Bytes.utf8(value);
            step(node, new Input.Write(store, Bytes.utf8(key), bytes), applied);
        }

        private void step(int node, Input input, Runnable after) {
            nodes.get(node).host().thread().schedule(() -> {
                nodes.get(node).step(input);
                after.run();
            });
        }

        @Override
        public @Nullable String read(int node, String store, String key) {
            return entries(node, store).get(key);
        }

        @Override
        public SortedMap<String, String> entries(int node, String store) {
            SortedMap<String, String> entries = new TreeMap<>();
            nodes.get(node).core().stores().forEachEntry(store, (key, value) -> entries.put(key.utf8(), value.utf8()));
            return entries;
        }

        @Override
        public @Nullable String membershipDifference() {
            return MembershipMonitor.difference(
                    nodes, node -> new TreeSet<>(node.core().peers().present().keySet()));
        }
    }
}
