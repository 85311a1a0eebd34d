package dev.grapevine.spring.cache;

import com.github.benmanes.caffeine.cache.AsyncCache;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.caffeine.CaffeineCache;

/**
 * Lets applications cast a decorated cache to {@code CaffeineCache}. Its getters are final, which rules out a proxy.
 */
final class CaffeineFacade extends CaffeineCache implements CacheDecorators.Facade {

    private final SharedCacheDecorator decorator;

    private CaffeineFacade(SharedCacheDecorator decorator, CaffeineCache target) {
        super(target.getName(), target.getNativeCache(), target.isAllowNullValues());
        this.decorator = decorator;
    }

    private CaffeineFacade(SharedCacheDecorator decorator, CaffeineCache target, AsyncCache<Object, Object> async) {
        super(target.getName(), async, target.isAllowNullValues());
        this.decorator = decorator;
    }

    static Cache of(SharedCacheDecorator decorator) {
        CaffeineCache target = (CaffeineCache) decorator.target;
        try {
            return new CaffeineFacade(decorator, target, target.getAsyncCache());
        } catch (IllegalStateException notAsync) {
            return new CaffeineFacade(decorator, target);
        }
    }

    static boolean contains(Cache cache, Object key) {
        return ((CaffeineCache) cache).getNativeCache().asMap().containsKey(key);
    }

    @Override
    public SharedCacheDecorator decorator() {
        return decorator;
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        return decorator.get(key);
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        return decorator.get(key, type);
    }

    @Override
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        return decorator.get(key, loader);
    }

    @Override
    public @Nullable CompletableFuture<?> retrieve(Object key) {
        return decorator.retrieve(key);
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        return decorator.retrieve(key, loader);
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        decorator.put(key, value);
    }

    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        return decorator.putIfAbsent(key, value);
    }

    @Override
    public void evict(Object key) {
        decorator.evict(key);
    }

    @Override
    public boolean evictIfPresent(Object key) {
        return decorator.evictIfPresent(key);
    }

    @Override
    public void clear() {
        decorator.clear();
    }

    @Override
    public boolean invalidate() {
        return decorator.invalidate();
    }
}
