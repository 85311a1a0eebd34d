package dev.grapevine.protocol.overlay;

import dev.grapevine.internal.TokenBucket;
import dev.grapevine.membership.Origin;
import java.util.TreeMap;

/**
 * Limits the overlay work that a peer can cause with one token bucket per link, so no peer can make this node send or
 * dial without bound.
 */
final class PeerRateLimiter {

    /** The cost of one hop of a random walk. */
    static final int STEP = 1;

    /** The cost of a request that may evict a neighbour. */
    static final int REQUEST = 8;

    /** The burst per peer. A frame beyond the rate is rejected as {@code TOO_MANY_REQUESTS}. */
    private static final int CAPACITY = 64;

    private static final int PER_SECOND = 8;
    private static final long NANOS_PER_TOKEN = 1_000_000_000L / PER_SECOND;

    private final TreeMap<Origin, TokenBucket> buckets = new TreeMap<>();

    /** Takes {@code cost} tokens from the peer's bucket. Returns false if there are too few. */
    boolean take(Origin peer, int cost, long now) {
        return buckets.computeIfAbsent(peer, added -> new TokenBucket(CAPACITY, PER_SECOND, NANOS_PER_TOKEN, now))
                .tryTake(cost, now);
    }

    /** Removes the bucket of a lost link. Reconnecting refills it, but costs the peer more than it gains. */
    void forget(Origin peer) {
        buckets.remove(peer);
    }
}
