package dev.grapevine.spring.hibernate;

import com.github.benmanes.caffeine.cache.Cache;
import java.util.List;
import java.util.function.UnaryOperator;
import org.hibernate.cache.spi.support.StorageAccess;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/** The entries of one role: an entity, a collection, a natural id or a region of queries. */
final class RegionStorage implements StorageAccess {

    private final HibernateCache cache;
    private final ChangeTracker tracker;
    private final Cache<Object, CacheEntry> entries;
    private final UnaryOperator<Object> ids;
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
            UnaryOperator<Object> ids) {
        this.cache = cache;
        this.tracker = cache.tracker;
        this.entries = entries;
        this.ids = ids;
        this.role = role;
        this.roleSlot = ChangeTracker.slot(role, part);
    }

    Object idOf(Object key) {
        return ids.apply(key);
    }

    private int slot(Object key) {
        return ChangeTracker.slot(role, idOf(key));
    }

    private boolean isCurrent(CacheEntry entry) {
        return entry.since > tracker.lastChange(entry) && !entry.outcome.isRolledBack;
    }

    @Override
    public @Nullable Object getFromCache(Object key, SharedSessionContractImplementor session) {
        if (!cache.lease.covers(role)) {
            cache.bypasses.increment();
            return null;
        }
        CacheEntry entry = entries.getIfPresent(key);
        Object value = entry != null
                        && isCurrent(entry)
                        && CacheTransaction.of(session).mayRead(entry)
                ? entry.value
                : null;
        (value == null ? cache.misses : cache.hits).increment();
        return value;
    }

    @Override
    public boolean contains(Object key) {
        CacheEntry entry = entries.getIfPresent(key);
        return entry != null && cache.lease.covers(role) && isCurrent(entry);
    }

    @Override
    public void putIntoCache(Object key, Object value, SharedSessionContractImplementor session) {
        putWritten(key, value, session);
    }

    /** Replaces the entry with a value that the session's transaction has just committed. */
    boolean putWritten(Object key, Object value, SharedSessionContractImplementor session) {
        entries.invalidate(key);
        CacheTransaction transaction = CacheTransaction.of(session);
        CacheEntry entry = transaction.entryOf(value, roleSlot, slot(key));
        if (!cache.lease.covers(role) || !isCurrent(entry)) {
            return false;
        }
        transaction.keep(entry);
        entries.put(key, entry);
        return true;
    }

    /** Returns whether the value is new to the cache. */
    boolean putLoaded(Object key, Object value, SharedSessionContractImplementor session) {
        CacheTransaction transaction = CacheTransaction.of(session);
        CacheEntry entry = transaction.entryOf(value, roleSlot, slot(key));
        if (!cache.lease.covers(role) || !transaction.mayRead(entry)) {
            return false;
        }
        CacheEntry old = entries.getIfPresent(key);
        boolean isNew = old == null || !isCurrent(old);
        // Overlapping transactions would otherwise replace each other's pending entries for ever.
        if (isNew || !entry.isPending()) {
            entries.put(key, entry);
        }
        return isNew;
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

    void evictWithoutWaiting() {
        tracker.publish(List.of(roleSlot), List.of());
    }

    @Override
    public void release() {
        entries.invalidateAll();
    }
}
