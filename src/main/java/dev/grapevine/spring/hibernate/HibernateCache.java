package dev.grapevine.spring.hibernate;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** What all session factories of an application share. */
record HibernateCache(
        ChangeTracker tracker,
        CacheLease lease,
        GrapevineHibernateProperties properties,
        LongSupplier nanos,
        LongAdder hits,
        LongAdder misses,
        LongAdder bypasses)
        implements AutoCloseable {

    HibernateCache(
            ChangeTracker tracker, CacheLease lease, GrapevineHibernateProperties properties, LongSupplier nanos) {
        this(tracker, lease, properties, nanos, new LongAdder(), new LongAdder(), new LongAdder());
    }

    Cache<Object, CacheEntry> newRegion(String name) {
        return Caffeine.newBuilder()
                .maximumSize(properties.regionMaxEntries().getOrDefault(name, properties.maxEntries()))
                .expireAfterWrite(properties.regionTimeToLive().getOrDefault(name, properties.timeToLive()))
                .ticker(nanos::getAsLong)
                .executor(Runnable::run)
                .build();
    }

    @Override
    public void close() {
        tracker.close();
    }
}
