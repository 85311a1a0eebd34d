package dev.grapevine.simulation.network;

import dev.grapevine.membership.Address;
import dev.grapevine.protocol.frame.Frame;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.transport.LinkLimits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.scheduler.Scheduler;

/**
 * The hosts of a simulated cluster and the paths between them. Without injected faults, it behaves like TCP on a
 * reliable network.
 */
public final class SimulatedNetwork {

    /** The maximum number of hosts. */
    static final int MAX_HOSTS = 65_536;

    private final Scheduler scheduler;
    private final NetworkConditions conditions;
    private final LinkLimits limits;
    private final Tracer trace;
    private final FrameCarrier carrier;
    private final List<SimulatedHost> hosts = new ArrayList<>();
    private final Map<Address, SimulatedHost> byAddress = new LinkedHashMap<>();
    private final WriteCorruptor writeCorruptor = new WriteCorruptor();
    private long batches;
    private @Nullable Throwable firstError;

    public SimulatedNetwork(
            Scheduler scheduler, RandomGenerator random, LinkLimits limits, Tracer trace, FrameCarrier carrier) {
        this.scheduler = scheduler;
        this.conditions = new NetworkConditions(random);
        this.limits = limits;
        this.trace = trace;
        this.carrier = carrier;
    }

    public SimulatedHost addHost(Address address, HostProcess process) {
        if (hosts.size() >= MAX_HOSTS) {
            throw new IllegalStateException("A simulated network must have at most " + MAX_HOSTS + " hosts");
        }
        SimulatedHost host = new SimulatedHost(hosts.size(), address, process);
        hosts.add(host);
        byAddress.put(address, host);
        return host;
    }

    public List<SimulatedHost> hosts() {
        return hosts;
    }

    @Nullable SimulatedHost at(Address address) {
        return byAddress.get(address);
    }

    public Scheduler scheduler() {
        return scheduler;
    }

    public long nanos() {
        return scheduler.now(TimeUnit.NANOSECONDS);
    }

    public NetworkConditions conditions() {
        return conditions;
    }

    public LinkLimits limits() {
        return limits;
    }

    public WriteCorruptor writeCorruptor() {
        return writeCorruptor;
    }

    /** Returns the number of wire frames sent. */
    public long batches() {
        return batches;
    }

    /** Records an unexpected error, which fails the call that is driving the simulation. */
    public void broken(Throwable error) {
        firstError = firstError == null ? error : firstError;
    }

    public @Nullable Throwable broken() {
        return firstError;
    }

    boolean isBlocked(SimulatedHost from, SimulatedHost to) {
        return conditions.isBlocked(from.index(), to.index());
    }

    boolean isRejected(SimulatedHost from, SimulatedHost to) {
        return conditions.isRejected(from.index(), to.index());
    }

    /** Draws the latency of one transmission, in nanoseconds. */
    long latency(SimulatedHost from, SimulatedHost to) {
        return conditions.draw() + from.link().delay() + to.link().delay();
    }

    boolean drops(SimulatedHost from, SimulatedHost to, int packetBytes) {
        return from.link().drops(packetBytes, conditions) || to.link().drops(packetBytes, conditions);
    }

    /** Schedules a task on a node's event loop, unless the event loop is disposed. */
    public Disposable post(Scheduler thread, long delay, Runnable task) {
        return thread.isDisposed() ? Disposables.disposed() : thread.schedule(task, delay, TimeUnit.NANOSECONDS);
    }

    /** Returns the frames of a batch that are not lost, as the peer receives them. */
    List<Frame> carried(ConnectionEnd from, Lane lane, List<Frame> frames) {
        batches++;
        List<Frame> kept = frames;
        if (conditions.isLossy()) {
            kept = new ArrayList<>(frames.size());
            for (Frame frame : frames) {
                if (!conditions.loses()) {
                    kept.add(frame);
                }
            }
        }
        trace.sent(nanos(), from.host().index(), lane, frames, frames.size() - kept.size());
        return kept.isEmpty() ? kept : carrier.carry(kept);
    }

    /** Notifies every connection that partitions or stalls have changed. */
    public void pathsChanged() {
        for (SimulatedHost host : hosts) {
            for (ConnectionEnd end : List.copyOf(host.ends())) {
                end.pathChanged();
            }
        }
    }

    /** Kills the host's process and breaks all of its connections. */
    public void crash(SimulatedHost host) {
        List<ConnectionEnd> broken = List.copyOf(host.ends());
        host.process().kill();
        host.shut();
        host.ends().clear();
        broken.forEach(ConnectionEnd::crashed);
    }

    /** Records each wire frame that is sent, and how many of its frames were lost. */
    @FunctionalInterface
    public interface Tracer {
        void sent(long nanos, int from, Lane lane, List<Frame> frames, int lost);
    }
}
