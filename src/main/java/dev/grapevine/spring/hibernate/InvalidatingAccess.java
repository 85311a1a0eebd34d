package dev.grapevine.spring.hibernate;

import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.Collections;
import java.util.Set;
import org.hibernate.cache.spi.CacheKeysFactory;
import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.access.AccessType;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.cache.spi.access.SoftLock;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/** Serves all concurrency strategies alike: a write adds its key to the {@link CacheTransaction}, which locks it. */
final class InvalidatingAccess implements EntityDataAccess, CollectionDataAccess, NaturalIdDataAccess {

    private final DomainDataRegion region;
    private final AccessType type;
    private final CacheKeysFactory keys;
    private final RegionStorage storage;
    private final boolean isAutoEvicted;

    /** Uncommitted natural ids, by identity. A rollback evicts each, but its transaction announces them together. */
    private final Set<Object> insertedKeys = Collections.newSetFromMap(Caffeine.newBuilder()
            .weakKeys()
            .executor(Runnable::run)
            .<Object, Boolean>build()
            .asMap());

    /** @param isAutoEvicted whether Hibernate may lock the region without a {@link #removeAll} in the transaction */
    InvalidatingAccess(
            DomainDataRegion region,
            AccessType type,
            CacheKeysFactory keys,
            RegionStorage storage,
            boolean isAutoEvicted) {
        this.region = region;
        this.type = type;
        this.keys = keys;
        this.storage = storage;
        this.isAutoEvicted = isAutoEvicted;
    }

    @Override
    public DomainDataRegion getRegion() {
        return region;
    }

    @Override
    public AccessType getAccessType() {
        return type;
    }

    @Override
    public Object generateCacheKey(
            Object id, EntityPersister entity, SessionFactoryImplementor factory, String tenant) {
        return keys.createEntityKey(id, entity, factory, tenant);
    }

    @Override
    public Object generateCacheKey(
            Object id, CollectionPersister role, SessionFactoryImplementor factory, String tenant) {
        return keys.createCollectionKey(id, role, factory, tenant);
    }

    @Override
    public Object generateCacheKey(Object naturalId, EntityPersister entity, SharedSessionContractImplementor session) {
        return keys.createNaturalIdKey(naturalId, entity, session);
    }

    @Override
    public Object getCacheKeyId(Object key) {
        return storage.idOf(key);
    }

    @Override
    public Object getNaturalIdValues(Object key) {
        return storage.idOf(key);
    }

    @Override
    public @Nullable Object get(SharedSessionContractImplementor session, Object key) {
        return storage.getFromCache(key, session);
    }

    @Override
    public boolean contains(Object key) {
        return storage.contains(key);
    }

    @Override
    public boolean putFromLoad(SharedSessionContractImplementor session, Object key, Object value, Object version) {
        return storage.putLoaded(key, value, version, session);
    }

    @Override
    public boolean putFromLoad(
            SharedSessionContractImplementor session, Object key, Object value, Object version, boolean isMinimal) {
        return storage.putLoaded(key, value, version, session);
    }

    /** No instance caches the absence of an entity. */
    @Override
    public boolean insert(SharedSessionContractImplementor session, Object key, Object value, Object version) {
        CacheTransaction.of(session).wrote();
        return false;
    }

    /** A natural id may have belonged to another entity. */
    @Override
    public boolean insert(SharedSessionContractImplementor session, Object key, Object value) {
        insertedKeys.add(key);
        return update(session, key, value);
    }

    @Override
    public boolean afterInsert(
            SharedSessionContractImplementor session, Object key, Object value, @Nullable Object version) {
        return type != AccessType.NONSTRICT_READ_WRITE && storage.putWritten(key, value, version, session);
    }

    @Override
    public boolean afterInsert(SharedSessionContractImplementor session, Object key, Object value) {
        insertedKeys.remove(key);
        return afterInsert(session, key, value, null);
    }

    @Override
    public boolean update(
            SharedSessionContractImplementor session, Object key, Object value, Object version, Object old) {
        if (type == AccessType.READ_ONLY) {
            throw new UnsupportedOperationException("Cannot update " + key + ", which is cached as READ_ONLY");
        }
        return update(session, key, value);
    }

    @Override
    public boolean update(SharedSessionContractImplementor session, Object key, Object value) {
        remove(session, key);
        return false;
    }

    @Override
    public boolean afterUpdate(
            SharedSessionContractImplementor session,
            Object key,
            Object value,
            Object version,
            Object old,
            SoftLock lock) {
        remove(session, key);
        return afterInsert(session, key, value, version);
    }

    @Override
    public boolean afterUpdate(SharedSessionContractImplementor session, Object key, Object value, SoftLock lock) {
        remove(session, key);
        return afterInsert(session, key, value, null);
    }

    @Override
    public @Nullable SoftLock lockItem(SharedSessionContractImplementor session, Object key, Object version) {
        remove(session, key);
        return null;
    }

    @Override
    public void unlockItem(SharedSessionContractImplementor session, Object key, SoftLock lock) {
        remove(session, key);
    }

    @Override
    public void remove(SharedSessionContractImplementor session, Object key) {
        storage.removeFromCache(key, session);
    }

    @Override
    public void removeAll(SharedSessionContractImplementor session) {
        storage.clearCache(session);
    }

    /** A native update locks every region, and its commit then waits once for all of them. */
    @Override
    public @Nullable SoftLock lockRegion() {
        return isAutoEvicted ? storage.lockAll() : null;
    }

    @Override
    public void unlockRegion(SoftLock lock) {
        storage.unlockAll(lock);
    }

    @Override
    public void evict(Object key) {
        if (!insertedKeys.remove(key)) {
            storage.evictData(key);
        }
    }

    @Override
    public void evictAll() {
        storage.evictData();
    }
}
