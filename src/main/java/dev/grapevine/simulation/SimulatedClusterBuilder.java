package dev.grapevine.simulation;

import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.runtime.SystemEnvironment;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.List;
import java.util.function.IntFunction;

/** This builder sets the size, the seed and the settings of a {@link SimulatedCluster}. */
public final class SimulatedClusterBuilder {

    /** Most members that a simulated cluster can have. */
    public static final int MAX_MEMBERS = 4096;

    int members = 3;
    int expectedMembers;
    List<String> zones = List.of();
    long seed = 1;
    Duration latency = Duration.ofNanos(500_000);
    Duration jitter = Duration.ofNanos(500_000);
    Duration clockSkew = Duration.ofMillis(5);
    NodeSettings settings = NodeSettings.DEFAULT;
    LinkLimits links = LinkLimits.DEFAULT;
    IntFunction<GrapevineObserver> observers = node -> GrapevineObserver.NONE;
    long backlogBytes = Math.min(64 << 20, SystemEnvironment.defaultBacklogBytes());
    boolean encoding = true;
    String replay = "build the cluster with this seed";

    SimulatedClusterBuilder() {}

    /**
     * Sets how many members there are.
     *
     * @param count 1 to {@value #MAX_MEMBERS}; default 3
     * @return this
     */
    public SimulatedClusterBuilder members(int count) {
        if (count < 1 || count > MAX_MEMBERS) {
            throw new IllegalArgumentException("A simulated cluster has 1 to " + MAX_MEMBERS + " members");
        }
        members = count;
        return this;
    }

    /**
     * Sets the seed. The same seed gives the same run.
     *
     * @param value any number; default 1
     * @return this
     */
    public SimulatedClusterBuilder seed(long value) {
        seed = value;
        return this;
    }

    /**
     * Sets how long frames take from one member to another.
     *
     * @param base the shortest time; default 500 µs
     * @param spread the longest time on top of it, drawn anew for each; default 500 µs
     * @return this
     */
    public SimulatedClusterBuilder latency(Duration base, Duration spread) {
        latency = base;
        jitter = spread;
        return this;
    }

    /**
     * Tells the nodes how many members to expect, see {@link dev.grapevine.GrapevineBuilder#expectedMembers}.
     *
     * @param count at least 1
     * @return this
     */
    public SimulatedClusterBuilder expectedMembers(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("A cluster has at least one member, not " + count);
        }
        expectedMembers = count;
        return this;
    }

    /**
     * Puts the members into zones, in turn.
     *
     * @param names the zones; none by default
     * @return this
     */
    public SimulatedClusterBuilder zones(String... names) {
        zones = List.of(names);
        return this;
    }

    /**
     * Sets how far the members' wall clocks may be apart.
     *
     * @param most each clock is off by a constant from 0 up to this; default 5 ms
     * @return this
     */
    public SimulatedClusterBuilder clockSkew(Duration most) {
        if (most.isNegative()) {
            throw new IllegalArgumentException("A clock skew is not negative");
        }
        clockSkew = most;
        return this;
    }

    /**
     * Sets the settings of every node.
     *
     * @param nodes default {@link NodeSettings#DEFAULT}
     * @return this
     */
    public SimulatedClusterBuilder settings(NodeSettings nodes) {
        settings = nodes;
        return this;
    }

    /**
     * Sets the limits of every node's links.
     *
     * @param limits default {@link LinkLimits#DEFAULT}
     * @return this
     */
    public SimulatedClusterBuilder links(LinkLimits limits) {
        links = limits;
        return this;
    }

    /**
     * Adds observers of the nodes.
     *
     * @param byNode takes a node's number and returns an observer, for each start of the node
     * @return this
     */
    public SimulatedClusterBuilder observers(IntFunction<GrapevineObserver> byNode) {
        observers = byNode;
        return this;
    }

    /**
     * Sets whether frames go through the wire format, as over a real link.
     *
     * @param encode default true; false is faster
     * @return this
     */
    public SimulatedClusterBuilder encoding(boolean encode) {
        encoding = encode;
        return this;
    }

    /**
     * Sets each member's {@linkplain dev.grapevine.GrapevineBuilder#backlogBytes backlog budget}.
     *
     * @param bytes default 64 MiB, so that a seed replays on other machines, or an eighth of the heap if that is less
     * @return this
     */
    public SimulatedClusterBuilder backlogBytes(long bytes) {
        backlogBytes = bytes;
        return this;
    }

    /**
     * Sets what a failure tells people about how to see it again.
     *
     * @param command a command line, for instance
     * @return this
     */
    public SimulatedClusterBuilder replay(String command) {
        replay = command;
        return this;
    }

    /**
     * Builds the cluster and starts all members at once. No time has passed when this returns.
     *
     * @return the cluster
     */
    public SimulatedCluster start() {
        return new SimulatedCluster(this);
    }
}
