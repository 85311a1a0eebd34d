package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCache.Load;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CachePutOperation;

/** The view of a cache that one caching annotation uses during one method call. */
final class OperationCache extends SharedCacheDecorator {

    private final CacheOperation operation;
    private final CachingCall call;
    private volatile Load<Object> load;
    private volatile boolean applied;

    OperationCache(NamedCache named, Cache target, CacheOperation operation, CachingCall call) {
        super(named, target);
        this.operation = operation;
        this.call = call;
        this.load = named.shared().beginLoad();
        call.add(this);
    }

    boolean stores() {
        return !(operation instanceof CacheEvictOperation);
    }

    boolean changes() {
        return operation instanceof CacheEvictOperation || operation instanceof CachePutOperation;
    }

    /** Whether Spring has yet to make this operation's change. */
    boolean isPending() {
        return changes() && !applied;
    }

    @Override
    void lookedUp(Object key, Load<Object> began, boolean hit) {
        load = began;
        if (!hit) {
            named.loadsWithoutPut(target, key);
        }
    }

    /**
     * The result of {@code @Cacheable} must not evict elsewhere, or instances would empty each other's caches for ever.
     */
    @Override
    public void put(Object key, @Nullable Object value) {
        if (operation instanceof CachePutOperation) {
            call.changed(named, key, named.replace(load, target, key, value, call.context()));
            applied();
        } else {
            named.store(load, target, key, value);
        }
    }

    @Override
    void evicted(Object key) {
        if (operation instanceof CacheEvictOperation evict && evict.isBeforeInvocation()) {
            call.evictedBeforeInvocation(named, key);
        } else {
            call.changed(named, key, named.evict(key, call.context()));
        }
        applied();
    }

    private void applied() {
        applied = true;
        call.releaseIfCancelled();
    }
}
