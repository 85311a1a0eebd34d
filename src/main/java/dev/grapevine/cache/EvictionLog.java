package dev.grapevine.cache;

import dev.grapevine.bytes.Bytes;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Records when each key was last evicted, on a clock of the caller's choice that never goes back. Not thread-safe.
 *
 * <p>A key that drops out of the bounded log counts as a clear, so the log may report an eviction too late but never
 * misses one.
 */
final class EvictionLog {

    private final Map<Bytes, Long> evictedAt = new LinkedHashMap<>();
    private long clearedAt = Long.MIN_VALUE;

    void record(EvictionKeys<Bytes> keys, long now) {
        if (keys.isAll()) {
            evictedAt.clear();
            clearedAt = now;
        }
        for (Bytes key : keys.named()) {
            evictedAt.remove(key); // keeps the map ordered by time
            evictedAt.put(key, now);
        }
        Iterator<Long> oldest = evictedAt.values().iterator();
        while (evictedAt.size() > EvictionKeys.MAX_KEYS) {
            clearedAt = oldest.next();
            oldest.remove();
        }
    }

    boolean isEmpty() {
        return evictedAt.isEmpty() && clearedAt == Long.MIN_VALUE;
    }

    /**
     * Whether one of the keys was evicted after that time. Keys that cannot be named are only ever evicted by a clear.
     */
    boolean evictedAfter(long time, EvictionKeys<Bytes> keys) {
        return clearedAt > time || keys.named().stream().anyMatch(key -> evictedAt.getOrDefault(key, time) > time);
    }

    /** Lists the evictions of the last {@code window}, and summarizes all earlier ones. */
    Eviction.History history(long now, long window) {
        Map<Bytes, Long> ages = new LinkedHashMap<>();
        long otherAge = clearedAt == Long.MIN_VALUE ? Long.MAX_VALUE : now - clearedAt;
        for (Map.Entry<Bytes, Long> entry : evictedAt.entrySet()) {
            long age = now - entry.getValue();
            if (age <= window) {
                ages.put(entry.getKey(), age);
            } else {
                otherAge = age;
            }
        }
        return new Eviction.History(ages, otherAge);
    }
}
