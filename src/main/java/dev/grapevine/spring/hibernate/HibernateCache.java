package dev.grapevine.spring.hibernate;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.LongAdder;
import org.hibernate.cfg.CacheSettings;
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
    private final Set<String> regions = new ConcurrentSkipListSet<>();

    HibernateCache(ChangeTracker tracker, CacheLease lease, GrapevineHibernateProperties properties) {
        this.tracker = tracker;
        this.lease = lease;
        this.properties = properties;
    }

    Cache<Object, CacheEntry> newRegion(String name) {
        regions.add(name);
        return Caffeine.newBuilder()
                .maximumSize(properties.regionMaxEntries().getOrDefault(name, properties.maxEntries()))
                .expireAfterWrite(properties.timeToLiveOf(name))
                .ticker(tracker::nanos)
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

    /** Spring Boot passes its settings only to the factory that it builds itself. */
    static void warnIfUnconfigured(String bean, Map<String, Object> settings) {
        if (!(settings.get(CacheSettings.CACHE_REGION_FACTORY) instanceof GrapevineRegionFactory)
                && !"false".equalsIgnoreCase(String.valueOf(settings.get(CacheSettings.USE_SECOND_LEVEL_CACHE)))) {
            LOG.warn(
                    "The entity manager factory '{}' does not use Grapevine's cache, and its commits evict nothing. Apply"
                            + " the HibernatePropertiesCustomizer beans to its properties, or set {}=false there",
                    bean,
                    CacheSettings.USE_SECOND_LEVEL_CACHE);
        }
    }

    @Override
    public void close() {
        tracker.close();
    }
}
