package dev.grapevine.protocol.overlay;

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

    private static final long NANOS_PER_TOKEN = 125_000_000L;

    private static final class Account {
        int left = CAPACITY;
        long since;
    }

    private final TreeMap<Origin, Account> accounts = new TreeMap<>();

    /** Takes {@code cost} tokens from the peer's bucket. Returns false if there are too few. */
    boolean take(Origin peer, int cost, long now) {
        Account account = accounts.computeIfAbsent(peer, added -> {
            Account fresh = new Account();
            fresh.since = now;
            return fresh;
        });
        long earned = (now - account.since) / NANOS_PER_TOKEN;
        account.since += earned * NANOS_PER_TOKEN;
        account.left = (int) Math.min(CAPACITY, account.left + earned);
        if (account.left < cost) {
            return false;
        }
        account.left -= cost;
        return true;
    }

    /** Removes the bucket of a lost link. Reconnecting refills it, but costs the peer more than it gains. */
    void forget(Origin peer) {
        accounts.remove(peer);
    }
}
