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

/** Counts what happens to a cache, and logs each kind of failure once. */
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

    /** What is wrong is one of a few fixed texts. */
    void failed(String what, Throwable failure) {
        add(Event.FAILED, 1);
        if (logged.add(what)) {
            LOG.warn("Cache {}: {}. Further ones are counted only", cache, what, failure);
        }
    }
}
