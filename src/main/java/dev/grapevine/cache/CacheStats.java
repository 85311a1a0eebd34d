package dev.grapevine.cache;

import dev.grapevine.cache.SharedCache.Event;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the events of a cache, and logs each kind of failure once. */
final class CacheStats {

    private static final Logger LOG = LoggerFactory.getLogger(SharedCache.class);

    private final String cache;
    private final Map<Event, LongAdder> counts = new EnumMap<>(Event.class);
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    CacheStats(String cache) {
        this.cache = cache;
        for (Event event : Event.values()) {
            counts.put(event, new LongAdder());
        }
    }

    void add(Event event, long count) {
        counter(event).add(count);
    }

    long count(Event event) {
        return counter(event).sum();
    }

    private LongAdder counter(Event event) {
        return Objects.requireNonNull(counts.get(event));
    }

    /** Counts a failure. {@code what} must be a constant, since each distinct text is retained. */
    void failed(String what, Throwable failure) {
        add(Event.FAILED, 1);
        if (logged.add(what)) {
            LOG.warn("Cache {}: {}. Further failures of this kind are counted but not logged", cache, what, failure);
        }
    }
}
