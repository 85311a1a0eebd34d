package dev.grapevine.protocol.peer;

import org.jspecify.annotations.Nullable;

/**
 * Limits the rate of one kind of repair across all of a member's links. It allows a burst of one second's worth, and
 * halves the rate with each {@linkplain ClusterView#overload level of overload}.
 */
public final class RepairThrottle {

    private static final long SECOND_NANOS = 1_000_000_000L;

    private final ClusterView cluster;
    private final long costNanos;
    private @Nullable Long paidAt;

    public RepairThrottle(ClusterView cluster, int perSecond) {
        this.cluster = cluster;
        this.costNanos = SECOND_NANOS / perSecond;
    }

    /** Returns 0 and charges for a repair if it may start now, or else the nanoseconds until one may. */
    public long acquire(long now) {
        long debt = paidAt == null ? 0 : Math.max(0, paidAt - now);
        if (debt > SECOND_NANOS) {
            return debt - SECOND_NANOS;
        }
        paidAt = now + debt + (costNanos << cluster.overload());
        return 0;
    }
}
