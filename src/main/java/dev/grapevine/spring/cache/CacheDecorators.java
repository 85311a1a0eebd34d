package dev.grapevine.spring.cache;

import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;

/** Wraps caches in a {@link SharedCacheDecorator} and unwraps them. Optional classes are recognized by name. */
final class CacheDecorators {

    /** A cache that stands in for a {@link SharedCacheDecorator}. */
    interface Facade {
        SharedCacheDecorator decorator();
    }

    private static final String CAFFEINE = "org.springframework.cache.caffeine.CaffeineCache";
    private static final String TRANSACTION_AWARE =
            "org.springframework.cache.transaction.TransactionAwareCacheDecorator";

    private CacheDecorators() {}

    /**
     * Decorates below Spring's transaction-aware decorator. That one defers writes, and a load must be checked when its
     * value is really stored.
     */
    static Cache decorate(Cache cache, UnaryOperator<Cache> decorator) {
        return isTransactionAware(cache)
                ? TransactionAware.wrap(decorate(TransactionAware.target(cache), decorator))
                : decorator.apply(cache);
    }

    /** The cache that applies writes immediately, and to this instance only. */
    static Cache unwrap(Cache cache) {
        SharedCacheDecorator decorator = decoratorOf(cache);
        if (decorator != null) {
            return decorator.target;
        }
        return isTransactionAware(cache) ? unwrap(TransactionAware.target(cache)) : cache;
    }

    static @Nullable SharedCacheDecorator decoratorOf(Cache cache) {
        if (cache instanceof Facade facade) {
            return facade.decorator();
        }
        return cache instanceof SharedCacheDecorator decorator ? decorator : null;
    }

    /** The decorator as the application gets it: a {@code CaffeineCache} if its target is one. */
    static Cache facade(SharedCacheDecorator decorator) {
        for (Class<?> type = decorator.target.getClass(); type != null; type = type.getSuperclass()) {
            if (type.getName().equals(CAFFEINE)) {
                return CaffeineFacade.of(decorator);
            }
        }
        return decorator;
    }

    /** Returns whether a key is absent, if the cache can tell without counting a miss. A subclass may alter keys. */
    static boolean isKnownMiss(Cache cache, Object key) {
        return cache.getClass().getName().equals(CAFFEINE) && !CaffeineFacade.contains(cache, key);
    }

    /** Returns whether it is Caffeine in async mode, where an eviction drops a load in flight instead of waiting for it. */
    static boolean loadsWithoutLock(Cache cache) {
        return cache.getNativeCache().getClass().getName().startsWith("com.github.benmanes.caffeine.cache.LocalAsync");
    }

    private static boolean isTransactionAware(Cache cache) {
        return cache.getClass().getName().equals(TRANSACTION_AWARE);
    }

    /** A class of its own, since spring-context-support and spring-tx are optional. */
    private static final class TransactionAware {

        static Cache target(Cache cache) {
            return ((TransactionAwareCacheDecorator) cache).getTargetCache();
        }

        static Cache wrap(Cache cache) {
            return new TransactionAwareCacheDecorator(cache);
        }
    }
}
