package dev.grapevine.protocol.peer;

import dev.grapevine.internal.TokenBucket;
import org.jspecify.annotations.Nullable;

/**
 * Limits the rate of one kind of repair across all of a member's links. It allows a burst of one second's worth, and
 * halves the rate with each {@linkplain ClusterView#overload level of overload}.
 */
public final class RepairThrottle {

    private final ClusterView cluster;
    private final int perSecond;
    private @Nullable TokenBucket bucket;

    public RepairThrottle(ClusterView cluster, int perSecond) {
        this.cluster = cluster;
        this.perSecond = perSecond;
    }

    /** Returns 0 and charges for a repair if it may start now, or else the nanoseconds until one may. */
    public long acquire(long now) {
        if (bucket == null) {
            bucket = new TokenBucket(perSecond, perSecond, now);
        }
        long wait = bucket.nanosInDebt(now);
        if (wait == 0) {
            bucket.take(1L << cluster.overload(), now);
        }
        return wait;
    }
}
