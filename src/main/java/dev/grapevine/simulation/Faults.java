package dev.grapevine.simulation;

import dev.grapevine.simulation.network.ConnectionEnd;
import dev.grapevine.simulation.network.HostProcess;
import dev.grapevine.simulation.network.NetworkConditions;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.simulation.network.SimulatedNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Injects faults into a simulated cluster, and heals them.
 *
 * <p>Each call takes effect at the current virtual time and is logged. Members are identified by zero-based index.
 */
public final class Faults {

    /** A stall or partition that is shorter than this must not cause a removal. */
    static final Duration MIN_FAULT_DURATION = Duration.ofSeconds(3);

    private final SimulatedNetwork network;
    private final FaultLog log;
    private final NodeControl nodes;
    private final List<Partition> partitions = new ArrayList<>();
    private final Map<Integer, FaultLog.Cause> stalls = new TreeMap<>();
    private final Map<Integer, FaultLog.Cause> starvations = new TreeMap<>();
    private final Map<Integer, FaultLog.Cause> crashes = new TreeMap<>();
    private final Map<Integer, FaultLog.Cause> lossyLinks = new TreeMap<>();
    private FaultLog.@Nullable Cause loss;

    Faults(SimulatedNetwork network, FaultLog log, NodeControl nodes) {
        this.network = network;
        this.log = log;
        this.nodes = nodes;
    }

    /**
     * Sets the one-way latency between members.
     *
     * @param base the minimum latency; default 500 µs
     * @param jitter the maximum additional latency, drawn for each transmission; default 500 µs
     * @return this
     */
    public Faults latency(Duration base, Duration jitter) {
        network.conditions().latency(base, jitter);
        note("latency " + base + " + " + jitter);
        return this;
    }

    /**
     * Limits the bandwidth of each connection in each direction, until {@link #heal()}.
     *
     * <p>As over TCP, bytes leave in the order in which they are sent, regardless of their lane.
     *
     * @param bytesPerSecond at least 1; unlimited by default
     * @return this
     */
    public Faults bandwidth(long bytesPerSecond) {
        network.conditions().bandwidth(bytesPerSecond);
        note("bandwidth " + bytesPerSecond);
        return this;
    }

    /**
     * Limits the bandwidth of one member's link in each direction, until {@link #healLink}. Its connections share it.
     *
     * @param node the member
     * @param bytesPerSecond at least 1
     * @return this
     */
    public Faults thinLink(int node, long bytesPerSecond) {
        host(node).link().bandwidth(bytesPerSecond);
        note("bandwidth of node " + node + " " + bytesPerSecond);
        return this;
    }

    /**
     * Adds latency to all traffic from and to one member, until {@link #healLink}.
     *
     * @param node the member
     * @param oneWay the delay in each direction, at most a minute
     * @return this
     */
    public Faults distantLink(int node, Duration oneWay) {
        host(node).link().delay(oneWay);
        note("delay of node " + node + " " + oneWay);
        return this;
    }

    /**
     * Drops packets from and to one member, until {@link #healLink}.
     *
     * <p>As over TCP, no frame is lost. The connection waits for a retransmission, with exponential backoff.
     *
     * @param node the member
     * @param probability the probability for each packet, from 0 to 1
     * @return this
     */
    public Faults lossyLink(int node, double probability) {
        host(node).link().packetLoss(probability);
        if (probability > 0) {
            beginPacketLoss(node);
        }
        note("packet loss of node " + node + " " + probability);
        return this;
    }

    /**
     * Drops full-sized packets from and to one member, until {@link #healLink}.
     *
     * <p>Connections open and carry small frames, but stall once they have 1,460 bytes to send.
     *
     * @param node the member
     * @return this
     */
    public Faults mtuBlackHole(int node) {
        host(node).link().dropFullPackets();
        beginPacketLoss(node);
        note("MTU black hole at node " + node);
        return this;
    }

    private void beginPacketLoss(int node) {
        lossyLinks.computeIfAbsent(
                node, unused -> log.beginBetween(now(), Set.of(node), othersThan(node), MIN_FAULT_DURATION));
    }

    /**
     * Ends a member's {@link #thinLink}, {@link #distantLink}, {@link #lossyLink} and {@link #mtuBlackHole}.
     *
     * @param node the member
     * @return this
     */
    public Faults healLink(int node) {
        restoreLink(host(node));
        note("heal the link of node " + node);
        return this;
    }

    private void restoreLink(SimulatedHost host) {
        host.link().heal();
        FaultLog.Cause cause = lossyLinks.remove(host.index());
        if (cause != null) {
            cause.end(now());
        }
    }

    /**
     * Drops all further traffic on a member's open connections, as a firewall or NAT does that has lost its state.
     *
     * <p>Neither side is notified, even of a close, and {@link #heal()} does not restore them. New connections work, so
     * this fault does not justify a removal.
     *
     * @param node the member
     * @return this
     */
    public Faults forgetConnections(int node) {
        host(node).ends().forEach(ConnectionEnd::forget);
        note("forget the connections of node " + node);
        network.pathsChanged();
        return this;
    }

    /**
     * {@linkplain #partition Partitions} a member from all current members except the given ones.
     *
     * @param node the member
     * @param except the members that still reach both sides; empty for a complete outage
     * @return a handle that heals the partition
     */
    public Partition isolate(int node, Set<Integer> except) {
        Set<Integer> unreachable = othersThan(checked(node));
        except.forEach(reachable -> unreachable.remove(checked(reachable)));
        return partition(Set.of(node), unreachable);
    }

    private Set<Integer> othersThan(int node) {
        Set<Integer> others = new TreeSet<>();
        network.hosts().forEach(host -> others.add(host.index()));
        others.remove(node);
        return others;
    }

    /**
     * Drops frames, as a full outbox or a broken connection does. Real links lose none while they are open.
     *
     * @param probability the probability for each frame, from 0 to 1
     * @return this
     */
    public Faults loss(double probability) {
        network.conditions().loss(probability);
        if (loss != null) {
            loss.end(now());
        }
        loss = probability > 0 ? log.beginEverywhere(now()) : null;
        note("loss " + probability);
        return this;
    }

    /**
     * Delivers wire frames twice.
     *
     * @param probability the probability for each wire frame, 0 to 1
     * @return this
     */
    public Faults duplication(double probability) {
        network.conditions().duplication(probability);
        note("duplication " + probability);
        return this;
    }

    /**
     * Lets later wire frames overtake earlier ones.
     *
     * @param probability the probability for each wire frame, 0 to 1
     * @return this
     */
    public Faults reordering(double probability) {
        network.conditions().reordering(probability);
        note("reordering " + probability);
        return this;
    }

    /**
     * Corrupts the value of the next map write that a member receives from another member.
     *
     * <p>This models memory corruption or a bug: all members have applied the same writes, but their state differs.
     *
     * @param node the member
     * @return this
     */
    public Faults alterNextWrite(int node) {
        network.writeCorruptor().next(checked(node));
        note("alter the next write at node " + node);
        return this;
    }

    /**
     * Offsets a member's wall clock. The offset survives restarts and does not affect virtual time.
     *
     * @param node the member
     * @param ahead how far the clock is ahead of the true time; negative if it is behind
     * @return this
     */
    public Faults clock(int node, Duration ahead) {
        host(node).setClock(ahead.toMillis());
        note("clock of node " + node + " ahead by " + ahead);
        return this;
    }

    /**
     * Blocks all traffic between two groups, in both directions.
     *
     * <p>Existing links stall, and close after the silence timeout. Connection attempts time out.
     *
     * @param one the first group
     * @param other the second group
     * @return a handle that heals the partition
     */
    public Partition partition(Set<Integer> one, Set<Integer> other) {
        note("partition " + new TreeSet<>(one) + " | " + new TreeSet<>(other));
        return cut(one, other, true, false);
    }

    /**
     * Rejects all connections between two groups, as a firewall does.
     *
     * <p>Existing links break immediately. Connection attempts are refused, as by a host whose process has exited.
     *
     * @param one the first group
     * @param other the second group
     * @return a handle that heals the partition
     */
    public Partition reject(Set<Integer> one, Set<Integer> other) {
        note("reject " + new TreeSet<>(one) + " | " + new TreeSet<>(other));
        return cut(one, other, true, true);
    }

    /**
     * Blocks all traffic from one group to another. The opposite direction is unaffected.
     *
     * @param from the members whose frames are blocked
     * @param to the members that do not receive them
     * @return a handle that heals the partition
     */
    public Partition partitionOneWay(Set<Integer> from, Set<Integer> to) {
        note("partition " + new TreeSet<>(from) + " -> " + new TreeSet<>(to));
        return cut(from, to, false, false);
    }

    private Partition cut(Set<Integer> one, Set<Integer> other, boolean both, boolean rejecting) {
        SortedSet<Integer> touched = new TreeSet<>(one);
        touched.addAll(other);
        touched.forEach(this::checked);
        NetworkConditions conditions = network.conditions();
        FaultLog.Cause cause = log.beginBetween(now(), one, other, rejecting ? Duration.ZERO : MIN_FAULT_DURATION);
        forEachPair(one, other, both, rejecting ? conditions::reject : conditions::block);
        network.pathsChanged();
        Partition healing = new Partition() {
            @Override
            public void heal() {
                if (partitions.remove(this)) {
                    note("heal partition of " + touched);
                    cause.end(now());
                    forEachPair(one, other, both, rejecting ? conditions::unreject : conditions::unblock);
                    network.pathsChanged();
                }
            }
        };
        partitions.add(healing);
        return healing;
    }

    private static void forEachPair(Set<Integer> one, Set<Integer> other, boolean both, PairAction action) {
        for (int from : one) {
            for (int to : other) {
                action.on(from, to);
                if (both) {
                    action.on(to, from);
                }
            }
        }
    }

    /**
     * Pauses a member's process as {@code SIGSTOP} does, and resumes it later. Its connections stay open meanwhile.
     *
     * @param node the member
     * @param duration the length of the pause; a member that is already stalled resumes when its first stall ends
     * @return this
     */
    public Faults stall(int node, Duration duration) {
        HostProcess process = host(node).process();
        if (stalls.containsKey(node) || process.isKilled()) {
            return this;
        }
        note("stall node " + node + " for " + duration);
        stalls.put(node, log.beginStall(now(), node, MIN_FAULT_DURATION));
        process.stall();
        network.pathsChanged();
        FaultLog.Cause cause = stalls.get(node);
        network.scheduler()
                .schedule(
                        () -> {
                            if (stalls.get(node) == cause) {
                                resume(node);
                            }
                        },
                        duration.toNanos(),
                        TimeUnit.NANOSECONDS);
        return this;
    }

    private void resume(int node) {
        FaultLog.Cause cause = stalls.remove(node);
        if (cause != null) {
            note("resume node " + node);
            cause.end(now());
            host(node).process().resume();
            network.pathsChanged();
        }
    }

    /**
     * Starves a member's process of CPU. Each of its tasks, such as a timer or a received batch, takes the given time,
     * and the others queue behind it. The more work the member has, the later it answers. A crash ends the fault.
     *
     * @param node the member
     * @param taskTime the time that each task takes, or zero to end the fault
     * @return this
     * @throws IllegalArgumentException if the time is negative
     */
    public Faults starve(int node, Duration taskTime) {
        if (taskTime.isNegative()) {
            throw new IllegalArgumentException("taskTime must not be negative, but was " + taskTime);
        }
        HostProcess process = host(node).process();
        note("let each task of node " + node + " take " + taskTime);
        endStarvation(node);
        if (!taskTime.isZero() && !process.isKilled()) {
            starvations.put(node, log.beginOf(now(), node, MIN_FAULT_DURATION));
            process.starve(taskTime.toNanos());
        }
        return this;
    }

    private void endStarvation(int node) {
        FaultLog.Cause cause = starvations.remove(node);
        if (cause != null) {
            cause.end(now());
            host(node).process().starve(0);
        }
    }

    /**
     * Kills a member's process as {@code kill -9} does. Its connections break, and connection attempts are refused.
     *
     * @param node the member; ignored if it is not running
     * @return this
     */
    public Faults crash(int node) {
        if (nodes.isRunning(checked(node))) {
            note("crash node " + node);
            FaultLog.Cause stall = stalls.remove(node);
            if (stall != null) {
                stall.end(now());
            }
            endStarvation(node);
            crashes.put(node, log.beginOf(now(), node, Duration.ZERO));
            nodes.crash(node);
            network.pathsChanged();
        }
        return this;
    }

    /**
     * Cuts a member's power: it {@linkplain #crash crashes}, and its {@link SimulatedDisk} may lose unsynced changes.
     *
     * @param node the member; if it is not running, only its disk is affected
     * @return this
     */
    public Faults cutPower(int node) {
        note("cut the power of node " + checked(node));
        crash(node);
        nodes.cutPower(node);
        return this;
    }

    /**
     * Cuts the power of all members at the same instant; see {@link #cutPower}.
     *
     * @return this
     */
    public Faults cutAllPower() {
        for (int node = 0; node < network.hosts().size(); node++) {
            cutPower(node);
        }
        return this;
    }

    /**
     * Restarts a crashed member with the same id and address, a higher epoch, and only the state on its disk, if any.
     *
     * @param node the member; ignored if it is running
     * @return this
     */
    public Faults restart(int node) {
        if (!nodes.isRunning(checked(node))) {
            note("restart node " + node);
            FaultLog.Cause crash = crashes.remove(node);
            if (crash != null) {
                crash.end(now());
            }
            nodes.restart(node);
        }
        return this;
    }

    /**
     * Ends all partitions, stalls, starvation, loss, duplication, reordering, link and disk faults, and lifts the bandwidth limit.
     * Crashed members are not restarted, and files are not repaired.
     *
     * @return this
     */
    public Faults heal() {
        note("heal everything");
        List.copyOf(partitions).forEach(Partition::heal);
        List.copyOf(stalls.keySet()).forEach(this::resume);
        List.copyOf(starvations.keySet()).forEach(this::endStarvation);
        if (loss != null) {
            loss.end(now());
            loss = null;
        }
        network.hosts().forEach(this::restoreLink);
        nodes.healDisks();
        network.conditions().heal();
        network.pathsChanged();
        return this;
    }

    FaultLog log() {
        return log;
    }

    private SimulatedHost host(int node) {
        return network.hosts().get(checked(node));
    }

    private int checked(int node) {
        if (node < 0 || node >= network.hosts().size()) {
            throw new IllegalArgumentException(
                    "The member index must be between 0 and " + (network.hosts().size() - 1) + ", but was " + node);
        }
        return node;
    }

    private long now() {
        return network.nanos();
    }

    private void note(String what) {
        log.note(now(), what);
    }

    @FunctionalInterface
    private interface PairAction {
        void on(int from, int to);
    }

    /** Crashes and restarts simulated nodes. */
    interface NodeControl {

        boolean isRunning(int node);

        void crash(int node);

        void restart(int node);

        /** Called after the crash. Nodes without a disk lose nothing more. */
        default void cutPower(int node) {}

        default void healDisks() {}
    }
}
