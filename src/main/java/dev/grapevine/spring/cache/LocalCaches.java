package dev.grapevine.spring.cache;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.support.NoOpCache;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The caches of one name in this instance. Evictions made here are never sent on. */
final class LocalCaches {

    private static final int MAX_UNMANAGED = 256;
    private static final long SCAN_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final String name;
    private final SpringKeys keys;
    private final LongSupplier clock;

    /** Weak, so that a manager that is replaced, as in a refresh scope, goes with its caches. */
    private final Set<CacheManager> managers = Collections.newSetFromMap(new WeakHashMap<>());

    /**
     * Caches that no known manager returns by this name, by their native cache. Strong, since each may be a throwaway
     * wrapper.
     */
    private final IdentityHashMap<Object, Cache> unmanaged = new IdentityHashMap<>();

    /** Caches that need evictions only while the application holds on to them. */
    private final Set<Cache> transients = Collections.newSetFromMap(new WeakHashMap<>());

    private final ThreadLocal<Boolean> writing = new ThreadLocal<>();
    private final SyncLoads loads = new SyncLoads();
    private @Nullable Long scannedAt;

    LocalCaches(String name, SpringKeys keys, LongSupplier clock) {
        this.name = name;
        this.keys = keys;
        this.clock = clock;
    }

    synchronized void add(CacheManager manager) {
        managers.add(manager);
    }

    synchronized void add(Cache cache) {
        if (cache instanceof NoOpCache || unmanaged.containsKey(cache.getNativeCache())) {
            return;
        }
        if (unmanaged.size() < MAX_UNMANAGED) {
            unmanaged.put(cache.getNativeCache(), cache);
        } else { // probably one per call or request
            transients.add(cache);
        }
    }

    /** Keeps evicting from a cache that its manager is about to drop, since the application may hold it in a field. */
    void beforeReset(CacheManager manager) {
        List<Cache> dropped = of(manager);
        synchronized (this) {
            transients.addAll(dropped);
        }
    }

    /** Writes to a cache. It may wrap another decorated cache, which must not treat the call as one of its own. */
    void write(Runnable change) {
        Boolean outer = writing.get();
        writing.set(true);
        try {
            change.run();
        } finally {
            writing.set(outer);
        }
    }

    SyncLoads loads() {
        return loads;
    }

    boolean isWriting() {
        return writing.get() != null;
    }

    void clear() {
        write(() -> all().forEach(Cache::clear));
    }

    void evict(Object key) {
        if (key instanceof SpringKeys.Unresolved unresolved) {
            evict(unresolved);
        } else {
            evictExcept(null, key);
        }
    }

    void evictExcept(@Nullable Object nativeCache, Object key) {
        write(() ->
                all().stream().filter(cache -> !isNativeOf(cache, nativeCache)).forEach(cache -> cache.evict(key)));
    }

    @SuppressWarnings("ReferenceEquality") // a native cache may be a Map, which equals any with the same entries
    private static boolean isNativeOf(Cache cache, @Nullable Object nativeCache) {
        return cache.getNativeCache() == nativeCache;
    }

    /** No such key was stored through Spring, but the application may have written to the native cache. */
    private void evict(SpringKeys.Unresolved unresolved) {
        boolean scan = isScanDue();
        for (Cache cache : all()) {
            Collection<?> present = keysOf(cache.getNativeCache());
            if (present == null) {
                write(cache::clear);
            } else if (scan) {
                present.forEach(keys::learn);
            }
        }
        Object key = keys.decode(unresolved.bytes());
        if (!(key instanceof SpringKeys.Unresolved)) {
            evict(key);
        }
    }

    private synchronized boolean isScanDue() {
        long now = clock.getAsLong();
        if (scannedAt != null && now - scannedAt < SCAN_INTERVAL_NANOS) {
            return false;
        }
        scannedAt = now;
        return true;
    }

    /** Caffeine, Guava and cache2k all offer {@code asMap()}. */
    private static @Nullable Collection<?> keysOf(Object nativeCache) {
        Method asMap = ClassUtils.getMethodIfAvailable(nativeCache.getClass(), "asMap");
        Object entries = asMap == null
                ? nativeCache
                : ReflectionUtils.invokeMethod(
                        ClassUtils.getPubliclyAccessibleMethodIfPossible(asMap, nativeCache.getClass()), nativeCache);
        return entries instanceof Map<?, ?> map ? map.keySet() : null;
    }

    private List<Cache> all() {
        List<CacheManager> known;
        List<Cache> caches;
        synchronized (this) {
            known = new ArrayList<>(managers);
            caches = new ArrayList<>(unmanaged.values());
            caches.addAll(transients);
        }
        for (CacheManager manager : known) {
            caches.addAll(of(manager));
        }
        return caches;
    }

    /** A cache that a manager has yet to create holds nothing, so it is not asked for. */
    private List<Cache> of(CacheManager manager) {
        Cache cache = manager.getCacheNames().contains(name) ? manager.getCache(name) : null;
        return cache == null ? List.of() : List.of(CacheDecorators.unwrap(cache));
    }
}
