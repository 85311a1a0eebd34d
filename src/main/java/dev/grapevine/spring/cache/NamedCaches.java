package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCaches;
import dev.grapevine.spring.support.TransactionTracker;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.util.ConcurrentReferenceHashMap;
import org.springframework.util.ConcurrentReferenceHashMap.ReferenceType;
import reactor.core.scheduler.Scheduler;

/** The caches that {@code grapevine.caches} names. Decorates them on each path by which an application obtains one. */
final class NamedCaches {

    private static final Logger LOG = LoggerFactory.getLogger(NamedCaches.class);

    private final Map<String, NamedCache> caches = new ConcurrentHashMap<>();
    private final Set<String> missing = ConcurrentHashMap.newKeySet();

    private final Function<String, NamedCache> create;
    private final EvictionWaiter waiter;
    private volatile boolean isWarmingUp = true;

    /** Spares the creation of a decorator at each {@code getCache}. Weak, since managers replace their caches. */
    private final Map<Cache, Cache> decorated = new ConcurrentReferenceHashMap<>(16, ReferenceType.WEAK);

    NamedCaches(
            Supplier<SharedCaches> shared, TransactionTracker transactions, Scheduler timer, EvictionWaiter waiter) {
        this.waiter = waiter;
        this.create = name -> new NamedCache(name, shared, transactions, timer, waiter, () -> isWarmingUp);
    }

    /** From now on, a direct put that answers no miss evicts its key on the other instances. */
    void endWarmUp() {
        isWarmingUp = false;
    }

    EvictionWaiter waiter() {
        return waiter;
    }

    /** Adds the names of one application context. Child contexts share the caches of their parent. */
    NamedCaches including(List<String> names) {
        names.forEach(name -> caches.computeIfAbsent(name, create));
        return this;
    }

    /** Decorates a cache that a manager has returned for a name. */
    Cache fromManager(CacheManager manager, String requested, Cache cache) {
        NamedCache named = find(cache, requested);
        if (named == null) {
            return cache;
        }
        return CacheDecorators.decorate(cache, inner -> {
            if (CacheDecorators.decoratorOf(inner) != null) { // of a manager within this one
                return inner;
            }
            return decorated.computeIfAbsent(inner, target -> {
                if (caches.containsKey(requested) && target.getName().equals(requested)) {
                    named.local().add(manager);
                } else {
                    named.local().add(target);
                }
                return CacheDecorators.facade(new SharedCacheDecorator(named, target));
            });
        });
    }

    /** Decorates a cache that is a bean, unless it would then lose its class. */
    Cache fromBean(Cache cache) {
        NamedCache named = caches.get(cache.getName());
        if (named == null || CacheDecorators.decoratorOf(cache) != null) {
            return cache;
        }
        named.local().add(cache);
        Cache decorator = CacheDecorators.facade(new SharedCacheDecorator(named, cache));
        return cache.getClass().isInstance(decorator) ? decorator : cache;
    }

    /** Decorates a cache that was resolved for an annotation. */
    Cache forOperation(Cache cache, String requested, CacheOperation operation) {
        NamedCache named = find(cache, requested);
        if (named == null) {
            return cache;
        }
        return CacheDecorators.decorate(cache, inner -> {
            SharedCacheDecorator decorator = CacheDecorators.decoratorOf(inner);
            if (decorator == null || !decorator.named.equals(named)) {
                named.local().add(inner);
            }
            return new OperationCache(named, CacheDecorators.unwrap(inner), operation, CachingCall.current());
        });
    }

    boolean contains(String name) {
        return caches.containsKey(name);
    }

    private @Nullable NamedCache find(Cache cache, String requested) {
        NamedCache named = caches.get(cache.getName());
        return named == null ? caches.get(requested) : named;
    }

    /** Clears all named caches everywhere: a manager may drop or map its names, so they do not show which it has. */
    void reset(CacheManager manager) {
        for (NamedCache cache : caches.values()) {
            cache.local().beforeReset(manager);
            cache.evictDirectly(NamedCache.ALL);
        }
    }

    /** Applies remote evictions to the caches of these managers too. */
    void add(Collection<CacheManager> managers) {
        caches.values().forEach(cache -> managers.forEach(cache.local()::add));
    }

    /** Reports names that none of the managers has. A manager that creates caches on demand has any. */
    void check(Collection<CacheManager> managers) {
        for (String name : names()) {
            if (managers.stream().noneMatch(manager -> manager.getCacheNames().contains(name))
                    && managers.stream().noneMatch(manager -> manager.getCache(name) != null)
                    && missing.add(name)) {
                LOG.warn("Cache '{}' is listed in 'grapevine.caches', but no cache manager provides it", name);
            }
        }
    }

    /** The names, whose caches are registered when this returns. */
    Set<String> names() {
        caches.values().forEach(NamedCache::shared);
        return caches.keySet();
    }

    /** Names for which the application has no cache. */
    Set<String> missing() {
        return missing;
    }
}
