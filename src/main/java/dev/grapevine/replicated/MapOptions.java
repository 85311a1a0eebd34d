package dev.grapevine.replicated;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Options of a replicated map: time to live (TTL), conflict resolution and size limits.
 *
 * <pre>{@code
 * grapevine.map("sessions", Codecs.utf8(), json, MapOptions.<Session>defaults().withTimeToLive(Duration.ofHours(1)));
 * }</pre>
 *
 * @param conflicts how concurrent writes of a key are resolved; default {@link Conflicts#latest}
 * @param timeToLive how long an entry is visible, unless overridden by {@link ReplicatedMap#put(Object, Object,
 *     Duration)}; default null, for no expiry. Members that open a map with and without a TTL share its entries
 * @param maxEntries the number of entries at which this member refuses to write more; default {@link Integer#MAX_VALUE}
 * @param maxBytes the total size of keys and values, in bytes, at which this member refuses to write more; default
 *     {@link Long#MAX_VALUE}
 * @param <V> type of the values
 */
public record MapOptions<V>(
        Conflicts<V> conflicts, @Nullable Duration timeToLive, int maxEntries, long maxBytes) {

    /**
     * Validates the options.
     *
     * @throws IllegalArgumentException if a limit is not positive, or the TTL is shorter than a millisecond
     */
    public MapOptions {
        if (timeToLive != null && timeToLive.compareTo(Duration.ofMillis(1)) < 0) {
            throw new IllegalArgumentException("timeToLive must be at least 1 ms, but was " + timeToLive);
        }
        if (maxEntries < 1) {
            throw new IllegalArgumentException("maxEntries must be at least 1, but was " + maxEntries);
        }
        if (maxBytes < 1) {
            throw new IllegalArgumentException("maxBytes must be at least 1, but was " + maxBytes);
        }
    }

    /**
     * Returns the default options.
     *
     * @param <V> type of the values
     * @return options with last-writer-wins, no expiry and no limits
     */
    public static <V> MapOptions<V> defaults() {
        return new MapOptions<>(Conflicts.latest(), null, Integer.MAX_VALUE, Long.MAX_VALUE);
    }

    /**
     * Returns a copy with the given conflict resolution policy.
     *
     * @param conflicts see {@link #conflicts()}
     * @return the modified copy
     */
    public MapOptions<V> withConflicts(Conflicts<V> conflicts) {
        return new MapOptions<>(conflicts, timeToLive, maxEntries, maxBytes);
    }

    /**
     * Returns a copy with the given time to live.
     *
     * <p>Reads never return an expired entry. {@code size()} and {@code changes()} follow within 50 ms, or about 4 s if
     * a million entries expire together.
     *
     * <p>If a deploy adds a TTL, existing entries expire one TTL after the deploy, or after a later write or touch.
     * Only members in a majority remove such entries, up to a minute late. Touching such an entry emits no change.
     *
     * <p>A restart can delay their removal, because the time of the deploy is not stored. The member estimates it from
     * the entry that expires next, whose writer may have had a wrong clock. It therefore first waits for one TTL or one
     * hour, whichever is shorter.
     *
     * @param timeToLive see {@link #timeToLive()}
     * @return the modified copy
     */
    public MapOptions<V> withTimeToLive(Duration timeToLive) {
        return new MapOptions<>(conflicts, timeToLive, maxEntries, maxBytes);
    }

    /**
     * Returns a copy with the given entry limit.
     *
     * @param maxEntries see {@link #maxEntries()}
     * @return the modified copy
     */
    public MapOptions<V> withMaxEntries(int maxEntries) {
        return new MapOptions<>(conflicts, timeToLive, maxEntries, maxBytes);
    }

    /**
     * Returns a copy with the given size limit.
     *
     * @param maxBytes see {@link #maxBytes()}
     * @return the modified copy
     */
    public MapOptions<V> withMaxBytes(long maxBytes) {
        return new MapOptions<>(conflicts, timeToLive, maxEntries, maxBytes);
    }
}
