package dev.grapevine.spring.hibernate;

import com.github.benmanes.caffeine.cache.Cache;
import java.util.Comparator;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.cache.cfg.spi.CollectionDataCachingConfig;
import org.hibernate.cache.cfg.spi.DomainDataCachingConfig;
import org.hibernate.cache.cfg.spi.DomainDataRegionBuildingContext;
import org.hibernate.cache.cfg.spi.DomainDataRegionConfig;
import org.hibernate.cache.cfg.spi.EntityDataCachingConfig;
import org.hibernate.cache.cfg.spi.NaturalIdDataCachingConfig;
import org.hibernate.cache.spi.AbstractRegionFactory;
import org.hibernate.cache.spi.CacheTransactionSynchronization;
import org.hibernate.cache.spi.DomainDataRegion;
import org.hibernate.cache.spi.QueryResultsRegion;
import org.hibernate.cache.spi.TimestampsRegion;
import org.hibernate.cache.spi.access.CollectionDataAccess;
import org.hibernate.cache.spi.access.EntityDataAccess;
import org.hibernate.cache.spi.access.NaturalIdDataAccess;
import org.hibernate.cache.spi.support.AbstractDomainDataRegion;
import org.hibernate.cache.spi.support.AbstractRegion;
import org.hibernate.cache.spi.support.QueryResultsRegionTemplate;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;

/** Builds the regions of one session factory. */
final class GrapevineRegionFactory extends AbstractRegionFactory {

    private final HibernateCache cache;

    GrapevineRegionFactory(HibernateCache cache) {
        this.cache = cache;
    }

    @Override
    protected void prepareForUse(SessionFactoryOptions options, Map<String, Object> settings) {}

    @Override
    protected void releaseFromUse() {}

    @Override
    public long nextTimestamp() {
        return cache.tracker.now();
    }

    @Override
    public CacheTransactionSynchronization createTransactionContext(SharedSessionContractImplementor session) {
        return new CacheTransaction(cache.tracker, session);
    }

    @Override
    public DomainDataRegion buildDomainDataRegion(
            DomainDataRegionConfig config, DomainDataRegionBuildingContext context) {
        return new DataRegion(config, context);
    }

    @Override
    public QueryResultsRegion buildQueryResultsRegion(String name, SessionFactoryImplementor factory) {
        // Query regions are created on demand, so all of them are one role.
        RegionStorage storage =
                new RegionStorage(cache, cache.newRegion(name), cache.lease.add("queries"), name, key -> name, null);
        return new QueryResultsRegionTemplate(name, this, storage);
    }

    @Override
    public TimestampsRegion buildTimestampsRegion(String name, SessionFactoryImplementor factory) {
        return new TableRegion(name);
    }

    private final class DataRegion extends AbstractDomainDataRegion {

        private final Cache<Object, CacheEntry> entries;

        DataRegion(DomainDataRegionConfig config, DomainDataRegionBuildingContext context) {
            super(config, GrapevineRegionFactory.this, null, context);
            this.entries = cache.newRegion(config.getRegionName());
            completeInstantiation(config, context);
        }

        @Override
        protected EntityDataAccess generateEntityAccess(EntityDataCachingConfig config) {
            Comparator<?> versions =
                    config.isVersioned() ? config.getVersionComparatorAccess().get() : null;
            return access("entity ", config, getEffectiveKeysFactory()::getEntityId, versions, false);
        }

        @Override
        protected CollectionDataAccess generateCollectionAccess(CollectionDataCachingConfig config) {
            boolean isAutoEvicted = getOptions().isAutoEvictCollectionCache();
            return access(
                    "collection ",
                    config,
                    getEffectiveKeysFactory()::getCollectionId,
                    config.getOwnerVersionComparator(),
                    isAutoEvicted);
        }

        @Override
        protected NaturalIdDataAccess generateNaturalIdAccess(NaturalIdDataCachingConfig config) {
            return access("natural id ", config, getEffectiveKeysFactory()::getNaturalIdValues, null, false);
        }

        @SuppressWarnings("unchecked") // it gets only the versions of its own role
        private InvalidatingAccess access(
                String kind,
                DomainDataCachingConfig config,
                UnaryOperator<Object> ids,
                @Nullable Comparator<?> versions,
                boolean isAutoEvicted) {
            int role = cache.lease.add(kind + config.getNavigableRole().getFullPath());
            RegionStorage storage = new RegionStorage(cache, entries, role, null, ids, (Comparator<Object>) versions);
            return new InvalidatingAccess(
                    this, config.getAccessType(), getEffectiveKeysFactory(), storage, isAutoEvicted);
        }

        @Override
        public void destroy() {
            entries.invalidateAll();
        }
    }

    /** Tells the query cache when a table last changed. Uncommitted changes count only in their own transaction. */
    private final class TableRegion extends AbstractRegion implements TimestampsRegion {

        TableRegion(String name) {
            super(name, GrapevineRegionFactory.this);
        }

        @Override
        public Object getFromCache(Object table, SharedSessionContractImplementor session) {
            return CacheTransaction.of(session).cutoff(SlotTable.tableSlot(table));
        }

        @Override
        public void putIntoCache(Object table, Object time, SharedSessionContractImplementor session) {
            int slot = SlotTable.tableSlot(table);
            CacheTransaction.of(session).change(slot, slot);
        }

        @Override
        public void clear() {}

        @Override
        public void destroy() {}
    }
}
