package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCache.Load;
import dev.grapevine.internal.BoundedMaps;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the puts of hand-written cache-aside code with the misses before them, which is when their loads began. Puts of
 * one key cannot be told apart, so each is held to the oldest unanswered miss.
 */
final class MissTracker {

    private static final int MAX_KEYS = 10_000;

    /** A miss need not be followed by a put. These two limits keep such a miss from rejecting puts for ever. */
    private static final long MAX_LOAD_NANOS = Duration.ofMinutes(1).toNanos();

    private static final long MAX_REJECTING_NANOS = Duration.ofSeconds(2).toNanos();

    private static final class Misses {
        Load<Object> oldest;
        int unanswered;
        long expiresAt;

        /**
         * Set when a put was rejected. That put may have been a writer's, so a further one without a miss may be the
         * stale one.
         */
        @Nullable Load<Object> rejected;

        Misses(Load<Object> oldest, long now) {
            this.oldest = oldest;
            this.expiresAt = now + MAX_LOAD_NANOS;
        }
    }

    private final Map<Object, Misses> misses = new LinkedHashMap<>();

    synchronized void missed(Object key, Load<Object> load, long now) {
        Misses open = misses.get(key);
        if (open == null || now - open.expiresAt > 0) {
            open = new Misses(load, now);
            BoundedMaps.putLast(misses, key, open, MAX_KEYS);
        }
        if (open.unanswered++ == 0) {
            open.oldest = load;
        }
    }

    /** Returns the load that a put of this key may end, or null if it follows no miss. */
    synchronized @Nullable Load<Object> answer(Object key, long now) {
        Misses open = misses.get(key);
        if (open == null) {
            return null;
        }
        if (now - open.expiresAt > 0) {
            misses.remove(key);
            return open.unanswered > 0 ? open.oldest : null;
        }
        if (open.unanswered == 0) {
            return open.rejected;
        }
        if (open.rejected == null && !open.oldest.isCurrent(key)) {
            open.rejected = open.oldest;
            open.expiresAt = now + MAX_REJECTING_NANOS;
        }
        if (--open.unanswered == 0 && open.rejected == null) {
            misses.remove(key);
        }
        return open.oldest;
    }
}
