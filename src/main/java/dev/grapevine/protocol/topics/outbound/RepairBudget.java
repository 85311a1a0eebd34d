package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.protocol.step.Effects;
import java.util.ArrayDeque;

/**
 * A token bucket that limits retransmissions to all peers together; one frame may overdraw it. Peers that find it empty
 * are queued, so that one peer with many requests cannot starve the others.
 */
final class RepairBudget {

    private final ArrayDeque<RemoteReader> waiting = new ArrayDeque<>();
    private long bytesPerSecond;
    private long burstBytes;
    private long left;
    private long filledAt;

    /** Sets the rate and the burst size in bytes. A rate of 0 means unlimited. */
    void limit(long perSecond, long burst) {
        left = bytesPerSecond == 0 ? burst : Math.min(left, burst);
        bytesPerSecond = perSecond;
        burstBytes = burst;
    }

    /** Returns whether tokens are available and no peer is queued for them. */
    boolean isOpen() {
        return bytesPerSecond == 0 || (left > 0 && waiting.isEmpty());
    }

    boolean isEmpty() {
        return bytesPerSecond > 0 && left <= 0;
    }

    void take(int bytes) {
        left -= bytesPerSecond == 0 ? 0 : bytes;
    }

    /** Queues a peer until tokens are available. */
    void await(RemoteReader peer) {
        if (!peer.awaitsBudget) {
            peer.awaitsBudget = true;
            waiting.addLast(peer);
        }
    }

    /** Refills the bucket, and serves the queued peers in order. */
    void tick(long now, Effects out) {
        double filled = bytesPerSecond * ((now - filledAt) / 1e9);
        filledAt = now;
        left = Math.min(burstBytes, left + (long) filled);
        for (int turns = waiting.size(); turns > 0 && !isEmpty(); turns--) {
            RemoteReader peer = waiting.removeFirst();
            peer.awaitsBudget = false;
            peer.serveInTurn(out);
        }
    }
}
