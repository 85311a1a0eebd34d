package dev.grapevine.protocol.membership;

import static dev.grapevine.internal.Arguments.atLeast;
import static dev.grapevine.internal.Arguments.positive;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Settings of SWIM failure detection and membership gossip. With the defaults, a killed process is detected immediately
 * (its connection is lost and then refused), a hung process is detected in about 5 to 10 s in a small cluster, and a
 * pause of 3 s is tolerated.
 *
 * @param probeInterval the interval between probes (SWIM's protocol period); default 1 s.
 *     At least four times {@code tickInterval}
 * @param probeTimeout the timeout of a direct probe, after which indirect probes are sent; default 400 ms.
 *     Less than {@code probeInterval}
 * @param indirectProbes the number of members that are asked to probe indirectly (SWIM's k); default 3
 * @param suspicionMultiplier Lifeguard's alpha: the minimum suspicion timeout is alpha x max(2, log10 n) x
 *     {@code probeInterval}; default 2
 * @param suspicionMaxMultiplier Lifeguard's beta: the maximum suspicion timeout is beta x the minimum; default 6
 * @param retransmitMultiplier SWIM's lambda: each member transmits a rumor lambda x ceil(log2(n + 1)) times, and at
 *     least 8 times; default 2
 * @param gossipInterval the interval between gossip rounds, which send new rumors in addition to piggybacking; default
 *     200 ms
 * @param gossipFanout the minimum number of peers per gossip round, raised to ceil(log2(n + 1)) if that is higher;
 *     default 3
 * @param syncInterval the interval between anti-entropy comparisons of the member table with a random peer; default 30
 *     s
 * @param deadRetention how long the tombstones of dead and departed members are kept; default 24 h
 * @param leaveTimeout how long a leave waits for acknowledgements; default 1 s
 * @param maxMembers the maximum number of known members, including tombstones; default 16,384. At the limit, a new
 *     member evicts the oldest tombstone, and is rejected if there is none. Tombstones of members that this node never
 *     saw may take an eighth of the table
 */
public record MembershipSettings(
        Duration probeInterval,
        Duration probeTimeout,
        int indirectProbes,
        int suspicionMultiplier,
        int suspicionMaxMultiplier,
        int retransmitMultiplier,
        Duration gossipInterval,
        int gossipFanout,
        Duration syncInterval,
        Duration deadRetention,
        Duration leaveTimeout,
        int maxMembers) {

    private static final MembershipSettings DEFAULT = new MembershipSettings(
            Duration.ofSeconds(1),
            Duration.ofMillis(400),
            3,
            2,
            6,
            2,
            Duration.ofMillis(200),
            3,
            Duration.ofSeconds(30),
            Duration.ofHours(24),
            Duration.ofSeconds(1),
            16_384);

    /**
     * Validates the settings.
     *
     * @throws IllegalArgumentException if a duration or count is not positive, except that {@code indirectProbes} may
     *     be 0
     */
    public MembershipSettings {
        positive(probeInterval, "probeInterval");
        positive(probeTimeout, "probeTimeout");
        atLeast(0, indirectProbes, "indirectProbes");
        atLeast(1, suspicionMultiplier, "suspicionMultiplier");
        atLeast(1, suspicionMaxMultiplier, "suspicionMaxMultiplier");
        atLeast(1, retransmitMultiplier, "retransmitMultiplier");
        positive(gossipInterval, "gossipInterval");
        atLeast(1, gossipFanout, "gossipFanout");
        positive(syncInterval, "syncInterval");
        positive(deadRetention, "deadRetention");
        positive(leaveTimeout, "leaveTimeout");
        atLeast(1, maxMembers, "maxMembers");
    }

    /** {@return the default settings} */
    public static MembershipSettings defaults() {
        return DEFAULT;
    }

    /**
     * Returns a copy with the given {@link #probeInterval()}.
     *
     * @param probeInterval the new value
     * @return the modified copy
     */
    public MembershipSettings withProbeInterval(Duration probeInterval) {
        return with(copy -> copy.probeInterval = probeInterval);
    }

    /**
     * Returns a copy with the given {@link #probeTimeout()}.
     *
     * @param probeTimeout the new value
     * @return the modified copy
     */
    public MembershipSettings withProbeTimeout(Duration probeTimeout) {
        return with(copy -> copy.probeTimeout = probeTimeout);
    }

    /**
     * Returns a copy with the given {@link #indirectProbes()}.
     *
     * @param indirectProbes the new value
     * @return the modified copy
     */
    public MembershipSettings withIndirectProbes(int indirectProbes) {
        return with(copy -> copy.indirectProbes = indirectProbes);
    }

    /**
     * Returns a copy with the given {@link #suspicionMultiplier()}.
     *
     * @param suspicionMultiplier the new value
     * @return the modified copy
     */
    public MembershipSettings withSuspicionMultiplier(int suspicionMultiplier) {
        return with(copy -> copy.suspicionMultiplier = suspicionMultiplier);
    }

    /**
     * Returns a copy with the given {@link #suspicionMaxMultiplier()}.
     *
     * @param suspicionMaxMultiplier the new value
     * @return the modified copy
     */
    public MembershipSettings withSuspicionMaxMultiplier(int suspicionMaxMultiplier) {
        return with(copy -> copy.suspicionMaxMultiplier = suspicionMaxMultiplier);
    }

    /**
     * Returns a copy with the given {@link #retransmitMultiplier()}.
     *
     * @param retransmitMultiplier the new value
     * @return the modified copy
     */
    public MembershipSettings withRetransmitMultiplier(int retransmitMultiplier) {
        return with(copy -> copy.retransmitMultiplier = retransmitMultiplier);
    }

    /**
     * Returns a copy with the given {@link #gossipInterval()}.
     *
     * @param gossipInterval the new value
     * @return the modified copy
     */
    public MembershipSettings withGossipInterval(Duration gossipInterval) {
        return with(copy -> copy.gossipInterval = gossipInterval);
    }

    /**
     * Returns a copy with the given {@link #gossipFanout()}.
     *
     * @param gossipFanout the new value
     * @return the modified copy
     */
    public MembershipSettings withGossipFanout(int gossipFanout) {
        return with(copy -> copy.gossipFanout = gossipFanout);
    }

    /**
     * Returns a copy with the given {@link #syncInterval()}.
     *
     * @param syncInterval the new value
     * @return the modified copy
     */
    public MembershipSettings withSyncInterval(Duration syncInterval) {
        return with(copy -> copy.syncInterval = syncInterval);
    }

    /**
     * Returns a copy with the given {@link #deadRetention()}.
     *
     * @param deadRetention the new value
     * @return the modified copy
     */
    public MembershipSettings withDeadRetention(Duration deadRetention) {
        return with(copy -> copy.deadRetention = deadRetention);
    }

    /**
     * Returns a copy with the given {@link #leaveTimeout()}.
     *
     * @param leaveTimeout the new value
     * @return the modified copy
     */
    public MembershipSettings withLeaveTimeout(Duration leaveTimeout) {
        return with(copy -> copy.leaveTimeout = leaveTimeout);
    }

    /**
     * Returns a copy with the given {@link #maxMembers()}.
     *
     * @param maxMembers the new value
     * @return the modified copy
     */
    public MembershipSettings withMaxMembers(int maxMembers) {
        return with(copy -> copy.maxMembers = maxMembers);
    }

    private MembershipSettings with(Consumer<Copy> change) {
        Copy copy = new Copy();
        change.accept(copy);
        return new MembershipSettings(
                copy.probeInterval,
                copy.probeTimeout,
                copy.indirectProbes,
                copy.suspicionMultiplier,
                copy.suspicionMaxMultiplier,
                copy.retransmitMultiplier,
                copy.gossipInterval,
                copy.gossipFanout,
                copy.syncInterval,
                copy.deadRetention,
                copy.leaveTimeout,
                copy.maxMembers);
    }

    private final class Copy {
        Duration probeInterval = probeInterval();
        Duration probeTimeout = probeTimeout();
        int indirectProbes = indirectProbes();
        int suspicionMultiplier = suspicionMultiplier();
        int suspicionMaxMultiplier = suspicionMaxMultiplier();
        int retransmitMultiplier = retransmitMultiplier();
        Duration gossipInterval = gossipInterval();
        int gossipFanout = gossipFanout();
        Duration syncInterval = syncInterval();
        Duration deadRetention = deadRetention();
        Duration leaveTimeout = leaveTimeout();
        int maxMembers = maxMembers();
    }
}
