package dev.grapevine.spring.hibernate;

import com.github.benmanes.caffeine.cache.Cache;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import org.hibernate.cache.spi.QueryKey;
import org.hibernate.cache.spi.access.SoftLock;
import org.hibernate.cache.spi.support.StorageAccess;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/** The entries of one role: an entity, a collection, a natural id or a region of queries. */
final class RegionStorage implements StorageAccess {

    private final HibernateCache cache;
    private final ChangeTracker tracker;
    private final Cache<Object, CacheEntry> entries;
    private final UnaryOperator<Object> ids;
    private final @Nullable Comparator<Object> versions;
    private final int role;
    private final int roleSlot;

    /**
     * @param part names a part of the role that is cleared by itself, or null for all of it
     * @param ids extracts the id from a key
     */
    RegionStorage(
            HibernateCache cache,
            Cache<Object, CacheEntry> entries,
            int role,
            @Nullable String part,
            UnaryOperator<Object> ids,
            @Nullable Comparator<Object> versions) {
        this.cache = cache;
        this.tracker = cache.tracker;
        this.entries = entries;
        this.ids = ids;
        this.versions = versions;
        this.role = role;
        this.roleSlot = SlotTable.slot(role, part);
    }

    Object idOf(Object key) {
        return ids.apply(key);
    }

    private int slot(Object key) {
        return SlotTable.slot(role, idOf(key));
    }

    @Override
    public @Nullable Object getFromCache(Object key, SharedSessionContractImplementor session) {
        long now = tracker.nanos();
        if (!cache.lease.covers(role, now)) {
            cache.bypasses.increment();
            return null;
        }
        CacheEntry entry = current(key, now);
        if (entry == null || !CacheTransaction.of(session).mayRead(entry)) {
            cache.misses.increment();
            return null;
        } else if (key instanceof QueryKey) {
            CacheTransaction.of(session).foundQuery(entry);
        }
        cache.hits.increment();
        return entry.value;
    }

    private @Nullable CacheEntry current(Object key, long now) {
        CacheEntry entry = entries.getIfPresent(key);
        return entry != null && tracker.slots.isCurrent(entry, now) ? entry : null;
    }

    @Override
    public boolean contains(Object key) {
        long now = tracker.nanos();
        return cache.lease.covers(role, now) && current(key, now) != null;
    }

    /** Caches the result of a query. */
    @Override
    public void putIntoCache(Object key, Object value, SharedSessionContractImplementor session) {
        replace(key, CacheTransaction.of(session).entryOf(value, roleSlot, slot(key)));
    }

    /** Replaces the entry with a value that the session's transaction has just committed. */
    boolean putWritten(Object key, Object value, @Nullable Object version, SharedSessionContractImplementor session) {
        CacheTransaction transaction = CacheTransaction.of(session);
        CacheEntry entry = transaction.entryOf(value, roleSlot, slot(key));
        entry.isWritten = true;
        entry.version = version;
        transaction.keep(entry);
        return replace(key, entry);
    }

    private boolean replace(Object key, CacheEntry entry) {
        entries.invalidate(key);
        boolean isCached = cache.lease.covers(role, tracker.nanos()) && entry.since > tracker.slots.lastChange(entry);
        if (isCached) {
            entries.put(key, entry);
        }
        return isCached;
    }

    /** Returns whether the value is new to the cache. */
    boolean putLoaded(Object key, Object value, @Nullable Object version, SharedSessionContractImplementor session) {
        CacheTransaction transaction = CacheTransaction.of(session);
        CacheEntry entry = transaction.entryOf(value, roleSlot, slot(key));
        entry.version = version;
        long now = tracker.nanos();
        if (!cache.lease.covers(role, now) || !tracker.slots.isCurrent(entry, now) || !transaction.mayRead(entry)) {
            return false;
        }
        CacheEntry old = current(key, now);
        if (old == null || supersedes(entry, old)) { // a merge restarts the time to live even if it keeps the old entry
            entries.asMap()
                    .merge(
                            key,
                            entry,
                            (held, loaded) ->
                                    !tracker.slots.isCurrent(held, now) || supersedes(loaded, held) ? loaded : held);
        }
        return old == null;
    }

    private boolean supersedes(CacheEntry loaded, CacheEntry old) {
        int order = versions == null || loaded.version == null || old.version == null
                ? 0
                : versions.compare(loaded.version, old.version);
        // Overlapping transactions would otherwise replace each other's pending entries for ever.
        return !loaded.isPending()
                && (order > 0
                        || (order == 0
                                && (!tracker.slots.isProvisional(loaded)
                                        || (old.isFromReadOnly && !loaded.isFromReadOnly))));
    }

    @Override
    public void removeFromCache(Object key, SharedSessionContractImplementor session) {
        entries.invalidate(key);
        CacheTransaction.of(session).change(roleSlot, slot(key));
    }

    @Override
    public void clearCache(SharedSessionContractImplementor session) {
        CacheTransaction.of(session).change(roleSlot, roleSlot);
    }

    @Override
    public void evictData(Object key) {
        entries.invalidate(key);
        tracker.publishAndAwait(List.of(slot(key)));
    }

    @Override
    public void evictData() {
        tracker.publishAndAwait(List.of(roleSlot));
    }

    SoftLock lockAll() {
        return tracker.lock(List.of(roleSlot));
    }

    void unlockAll(@Nullable SoftLock lock) {
        if (lock instanceof SlotTable.Lock held) {
            tracker.commit(held, held.slots(), List.of());
        } else {
            tracker.publish(List.of(roleSlot), List.of());
        }
    }

    @Override
    public void release() {
        entries.invalidateAll();
    }
}
