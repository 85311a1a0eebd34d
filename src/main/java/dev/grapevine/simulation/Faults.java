package dev.grapevine.simulation;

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
 * These methods break a simulated cluster, and heal it.
 *
 * <p>Each takes effect at once, in virtual time, and is logged. Members are named by their numbers, from 0.
 */
public final class Faults {

    /** A member that only stands still, or is only cut off, for less than this is removed by nobody. */
    static final Duration MIN_FAULT_DURATION = Duration.ofSeconds(3);

    private final SimulatedNetwork network;
    private final FaultLog log;
    private final NodeControl nodes;
    private final List<Partition> partitions = new ArrayList<>();
    private final Map<Integer, FaultLog.Cause> stalls = new TreeMap<>();
    private final Map<Integer, FaultLog.Cause> crashes = new TreeMap<>();
    private FaultLog.@Nullable Cause loss;

    Faults(SimulatedNetwork network, FaultLog log, NodeControl nodes) {
        this.network = network;
        this.log = log;
        this.nodes = nodes;
    }

    /**
     * Sets how long frames take from one member to another.
     *
     * @param base the shortest time; default 500 µs
     * @param jitter the longest time on top of it, drawn anew for each; default 500 µs
     * @return this
     */
    public Faults latency(Duration base, Duration jitter) {
        network.conditions().latency(base, jitter);
        note("latency " + base + " + " + jitter);
        return this;
    }

    /**
     * Limits how many bytes a connection carries in each direction, until {@link #heal()}.
     *
     * <p>Bytes leave in the order in which they are sent, whatever their lane, as over TCP.
     *
     * @param bytesPerSecond at least 1; default unlimited
     * @return this
     */
    public Faults bandwidth(long bytesPerSecond) {
        network.conditions().bandwidth(bytesPerSecond);
        note("bandwidth " + bytesPerSecond);
        return this;
    }

    /**
     * Loses frames, as a full outbox or a broken connection does. Real links lose none while they are open.
     *
     * @param probability the probability for each frame, 0 to 1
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
     * Lets a member store another value than the next one that another member writes to a map.
     *
     * <p>This stands for damage in memory, or a defect: all have applied the same writes and do not hold the same.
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
     * Sets the wall clock of a member, which keeps it over restarts. Time itself goes on as before.
     *
     * @param node the member
     * @param ahead how far the clock is ahead of the true time; negative if behind
     * @return this
     */
    public Faults clock(int node, Duration ahead) {
        host(node).setClock(ahead.toMillis());
        note("clock of node " + node + " ahead by " + ahead);
        return this;
    }

    /**
     * Lets nothing through between two groups, in both directions.
     *
     * <p>Links freeze, and end after the silence timeout. Dials time out.
     *
     * @param one members
     * @param other members
     * @return heals it
     */
    public Partition partition(Set<Integer> one, Set<Integer> other) {
        note("partition " + new TreeSet<>(one) + " | " + new TreeSet<>(other));
        return cut(one, other, true, false);
    }

    /**
     * Rejects all connections between two groups, as a firewall does.
     *
     * <p>Links break at once. Dials are refused, as by a machine on which the process is gone.
     *
     * @param one members
     * @param other members
     * @return heals it
     */
    public Partition reject(Set<Integer> one, Set<Integer> other) {
        note("reject " + new TreeSet<>(one) + " | " + new TreeSet<>(other));
        return cut(one, other, true, true);
    }

    /**
     * Lets nothing through from one group to another. The other direction works.
     *
     * @param from members whose frames do not arrive
     * @param to members that do not hear them
     * @return heals it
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
     * Holds up a member's process as {@code SIGSTOP} does, and lets it go on later. Its connections stay open meanwhile.
     *
     * @param node the member
     * @param duration how long; a member that is stalled already goes on when its first stall ends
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
     * Ends a member's process as {@code kill -9} does. Its connections break, and dials are refused.
     *
     * @param node the member; nothing happens if it is not running
     * @return this
     */
    public Faults crash(int node) {
        if (nodes.isRunning(checked(node))) {
            note("crash node " + node);
            FaultLog.Cause stall = stalls.remove(node);
            if (stall != null) {
                stall.end(now());
            }
            crashes.put(node, log.beginOf(now(), node, Duration.ZERO));
            nodes.crash(node);
            network.pathsChanged();
        }
        return this;
    }

    /**
     * Starts a crashed member again, with its id and address, a higher epoch, and without what it knew.
     *
     * @param node the member; nothing happens if it is running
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
     * Ends every partition, stall, loss, duplication and reordering, and lifts the limit of bandwidth. Crashed members stay crashed.
     *
     * @return this
     */
    public Faults heal() {
        note("heal everything");
        List.copyOf(partitions).forEach(Partition::heal);
        List.copyOf(stalls.keySet()).forEach(this::resume);
        if (loss != null) {
            loss.end(now());
            loss = null;
        }
        network.conditions().heal();
        network.pathsChanged();
        return this;
    }

    /**
     * Returns the log of all faults.
     *
     * @return the log, which goes on
     */
    public FaultLog log() {
        return log;
    }

    private SimulatedHost host(int node) {
        return network.hosts().get(checked(node));
    }

    private int checked(int node) {
        if (node < 0 || node >= network.hosts().size()) {
            throw new IllegalArgumentException("There is no member " + node);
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
}
