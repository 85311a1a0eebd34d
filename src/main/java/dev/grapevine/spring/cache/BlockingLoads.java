package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCache.Load;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.springframework.cache.Cache;

/**
 * The {@code sync} loads in flight, each of which holds its cache's lock of a key. Evicting that key would delay all later
 * evictions, so the load discards its own value instead.
 */
@NullMarked
final class BlockingLoads {

    private record Entry(Object nativeCache, Load<Object> load, Thread thread, CompletableFuture<Void> discarded) {}

    private final Map<Object, Entry> loading = new ConcurrentHashMap<>();

    /** Is called by the loader. */
    void begin(Cache cache, Object key, Load<Object> load) {
        loading.putIfAbsent(
                key, new Entry(cache.getNativeCache(), load, Thread.currentThread(), new CompletableFuture<>()));
    }

    /** Runs the check for staleness after evictions have stopped relying on it. */
    void end(Object key, Load<Object> load, Runnable discardIfStale) {
        Entry entry = loading.get(key);
        boolean isOwn = entry != null && entry.load.equals(load) && loading.remove(key, entry);
        try {
            discardIfStale.run();
        } finally {
            if (entry != null && isOwn) {
                entry.discarded.complete(null);
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // a native cache may be a Map, which equals any with the same entries
    boolean isLoading(Cache cache, Object key) {
        Entry entry = loading.get(key);
        return entry != null && entry.nativeCache == cache.getNativeCache();
    }

    /** Keeps a reader that follows an eviction from sharing the result of a load that precedes it. */
    void awaitStale(Cache cache, Object key) {
        Entry entry = loading.get(key);
        if (entry != null
                && isLoading(cache, key)
                && !entry.thread.equals(Thread.currentThread())
                && !entry.load.isCurrent(key)) {
            entry.discarded.join();
        }
    }
}
