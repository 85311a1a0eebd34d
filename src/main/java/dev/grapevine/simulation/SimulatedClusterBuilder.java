package dev.grapevine.simulation;

import dev.grapevine.GrapevineBuilder;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.transport.LinkLimits;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Configures the size, seed and settings of a {@link SimulatedCluster}. */
public final class SimulatedClusterBuilder {

    /** The maximum number of members in a simulated cluster. */
    public static final int MAX_MEMBERS = 4096;

    int members = 3;
    int expectedMembers;
    int seedMembers;

    @Nullable IntFunction<SeedProvider> seedProviders;

    List<String> zones = List.of();
    long seed = 1;
    Duration latency = Duration.ofNanos(500_000);
    Duration jitter = Duration.ofNanos(500_000);
    Duration clockSkew = Duration.ofMillis(5);
    NodeSettings settings = NodeSettings.defaults();
    LinkLimits links = LinkLimits.defaults();
    IntFunction<GrapevineObserver> observers = node -> GrapevineObserver.NONE;
    long backlogBytes = 64 << 20;
    long stateBudget = 48L << 30;
    Duration lastCopyTimeout = GrapevineBuilder.DEFAULT_LAST_COPY_TIMEOUT;

    @Nullable SyncPolicy sync;

    boolean encoding = true;
    String replay = "build the cluster with this seed";

    SimulatedClusterBuilder() {}

    /**
     * Sets the number of members.
     *
     * @param count 1 to {@value #MAX_MEMBERS}; default 3
     * @return this
     */
    public SimulatedClusterBuilder members(int count) {
        if (count < 1 || count > MAX_MEMBERS) {
            throw new IllegalArgumentException("members must be between 1 and " + MAX_MEMBERS + ", but was " + count);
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
     * Sets the one-way latency between members.
     *
     * @param base the minimum latency; default 500 µs
     * @param spread the maximum additional latency, drawn for each transmission; default 500 µs
     * @return this
     */
    public SimulatedClusterBuilder latency(Duration base, Duration spread) {
        latency = base;
        jitter = spread;
        return this;
    }

    /**
     * Sets the expected cluster size on every node; see {@link dev.grapevine.GrapevineBuilder#expectedMembers}.
     *
     * @param count at least 1
     * @return this
     */
    public SimulatedClusterBuilder expectedMembers(int count) {
        if (count < 1) {
            throw new IllegalArgumentException("expectedMembers must be at least 1, but was " + count);
        }
        expectedMembers = count;
        return this;
    }

    /**
     * Gives every member the same fixed list of {@linkplain GrapevineBuilder#seeds seeds}: the first members.
     *
     * @param count 1 to {@value GrapevineBuilder#MAX_SEEDS}; by default three, and all once the cluster has grown
     * @return this
     */
    public SimulatedClusterBuilder seedMembers(int count) {
        if (count < 1 || count > GrapevineBuilder.MAX_SEEDS) {
            throw new IllegalArgumentException(
                    "seedMembers must be between 1 and " + GrapevineBuilder.MAX_SEEDS + ", but was " + count);
        }
        seedMembers = count;
        return this;
    }

    /**
     * Replaces the fixed seeds with a source that can change, as the DNS name of a headless service does. A member's
     * address is {@code node-<index>:7946}.
     *
     * @param providers returns the provider for a member's index, at each of its starts
     * @return this
     * @since 0.10.0
     */
    public SimulatedClusterBuilder seedProviders(IntFunction<SeedProvider> providers) {
        seedProviders = Objects.requireNonNull(providers, "providers");
        return this;
    }

    /**
     * Assigns the members to zones, round-robin.
     *
     * @param names the zones; none by default
     * @return this
     */
    public SimulatedClusterBuilder zones(String... names) {
        zones = List.of(names);
        return this;
    }

    /**
     * Sets the maximum skew between the members' wall clocks.
     *
     * @param most each clock gets a constant offset between 0 and this value; default 5 ms
     * @return this
     */
    public SimulatedClusterBuilder clockSkew(Duration most) {
        if (most.isNegative()) {
            throw new IllegalArgumentException("clockSkew must not be negative, but was " + most);
        }
        clockSkew = most;
        return this;
    }

    /**
     * Sets the settings of every node.
     *
     * @param nodes default {@link NodeSettings#defaults()}
     * @return this
     */
    public SimulatedClusterBuilder settings(NodeSettings nodes) {
        settings = nodes;
        return this;
    }

    /**
     * Sets the limits of every node's links.
     *
     * @param limits default {@link LinkLimits#defaults()}
     * @return this
     */
    public SimulatedClusterBuilder links(LinkLimits limits) {
        links = limits;
        return this;
    }

    /**
     * Sets the factory of node observers.
     *
     * @param byNode returns an observer for a node's index; called each time the node starts
     * @return this
     */
    public SimulatedClusterBuilder observers(IntFunction<GrapevineObserver> byNode) {
        observers = byNode;
        return this;
    }

    /**
     * Sets whether frames are encoded to the wire format and decoded again, as over a real link.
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
     * @param bytes default 64 MiB, whatever the heap, so that a seed replays on other machines
     * @return this
     */
    public SimulatedClusterBuilder backlogBytes(long bytes) {
        backlogBytes = bytes;
        return this;
    }

    /**
     * Sets each member's {@linkplain dev.grapevine.GrapevineBuilder#stateBudget state budget}.
     *
     * @param bytes default 48 GiB, whatever the heap, so that a seed replays on other machines
     * @return this builder
     */
    public SimulatedClusterBuilder stateBudget(long bytes) {
        stateBudget = bytes;
        return this;
    }

    /**
     * Sets each member's {@link GrapevineBuilder#lastCopyTimeout}.
     *
     * @param timeout zero or more; default 12 minutes
     * @return this builder
     */
    public SimulatedClusterBuilder lastCopyTimeout(Duration timeout) {
        lastCopyTimeout = Objects.requireNonNull(timeout, "timeout");
        return this;
    }

    /**
     * Gives each member a {@link SimulatedDisk}, on which it stores its replicated state across restarts.
     *
     * @param policy when writes are forced to disk; by default, members have no storage
     * @return this
     */
    public SimulatedClusterBuilder storage(SyncPolicy policy) {
        sync = Objects.requireNonNull(policy, "policy");
        return this;
    }

    /**
     * Sets the instructions for reproducing the run, which failure messages include.
     *
     * @param command for example, a command line
     * @return this
     */
    public SimulatedClusterBuilder replay(String command) {
        replay = command;
        return this;
    }

    /**
     * Builds the cluster and starts all members simultaneously. No virtual time has passed when this returns.
     *
     * @return the cluster
     */
    public SimulatedCluster start() {
        return new SimulatedCluster(this);
    }
}
