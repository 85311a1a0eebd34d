package dev.grapevine.protocol.topics.replay;

import dev.grapevine.protocol.topics.stream.Limits;

/**
 * Keeps the requests for messages of all sessions at half of the rate and burst at which a peer bans their sender.
 * Prefetches leave part of the burst to the requests that a subscriber is waiting for.
 */
final class FetchLimiter {

    private static final long INTERVAL_NANOS = 500_000;
    private static final long BURST_NANOS = 32_768 * INTERVAL_NANOS;

    private int prefetches;

    /** The time that the requests so far take at the sustained rate, counted from the last one. */
    private long backlog;

    private long sentAt;

    boolean mayFetch(long now) {
        return backlog(now) < BURST_NANOS;
    }

    boolean mayPrefetch(long now) {
        return prefetches < Limits.REPLAY_PREFETCHES && backlog(now) < BURST_NANOS * 3 / 4;
    }

    void sent(boolean isPrefetch, long now) {
        prefetches += isPrefetch ? 1 : 0;
        backlog = backlog(now) + INTERVAL_NANOS;
        sentAt = now;
    }

    void prefetchEnded() {
        prefetches--;
    }

    private long backlog(long now) {
        return backlog == 0 ? 0 : Math.max(0, backlog - (now - sentAt));
    }
}
