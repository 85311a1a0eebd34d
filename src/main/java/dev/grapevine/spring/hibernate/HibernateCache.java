package dev.grapevine.spring.hibernate;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What all session factories of an application share. */
final class HibernateCache implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(HibernateCache.class);

    final LongAdder hits = new LongAdder();
    final LongAdder misses = new LongAdder();
    final LongAdder bypasses = new LongAdder();
    final ChangeTracker tracker;
    final CacheLease lease;
    private final GrapevineHibernateProperties properties;
    private final LongSupplier nanos;
    private final Set<String> regions = new ConcurrentSkipListSet<>();

    HibernateCache(
            ChangeTracker tracker, CacheLease lease, GrapevineHibernateProperties properties, LongSupplier nanos) {
        this.tracker = tracker;
        this.lease = lease;
        this.properties = properties;
        this.nanos = nanos;
    }

    Cache<Object, CacheEntry> newRegion(String name) {
        regions.add(name);
        return Caffeine.newBuilder()
                .maximumSize(properties.regionMaxEntries().getOrDefault(name, properties.maxEntries()))
                .expireAfterWrite(properties.timeToLiveOf(name))
                .ticker(nanos::getAsLong)
                .executor(Runnable::run)
                .build();
    }

    void warnOfUnknownRegions() {
        Set<String> unknown = new TreeSet<>(properties.regionMaxEntries().keySet());
        unknown.addAll(properties.regionTimeToLive().keySet());
        unknown.removeAll(regions);
        if (!unknown.isEmpty()) {
            LOG.warn(
                    "grapevine.hibernate has settings for {}, which apply only if a query uses such a region. The regions so far are {}",
                    unknown,
                    regions);
        }
    }

    @Override
    public void close() {
        tracker.close();
    }
}
