package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCache.Load;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/** Decorates a cache so that its evictions reach all instances, and loads that an eviction overtook are not stored. */
class SharedCacheDecorator implements Cache {

    /** Whether a hit may really be a load: Caffeine and Guava with a loader, and JCache with read-through. */
    private static final ClassValue<Boolean> LOADS_ON_READ = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> nativeCache) {
            return nativeCache.getSimpleName().equals("LoadingCache")
                    || nativeCache.getName().equals("javax.cache.Cache")
                    || Stream.of(nativeCache.getInterfaces()).anyMatch(this::get)
                    || (nativeCache.getSuperclass() != null && get(nativeCache.getSuperclass()));
        }
    };

    final NamedCache named;
    final Cache target;

    SharedCacheDecorator(NamedCache named, Cache target) {
        this.named = named;
        this.target = target;
    }

    /** Called after each read that leaves the load to the caller. */
    void lookedUp(Object key, Load<Object> load, boolean hit) {
        if (!hit) {
            named.missed(target, key, load);
        }
    }

    /** Called after a key or {@link NamedCache#ALL} was evicted from the target. */
    void evicted(Object key) {
        named.evictDirectly(key);
    }

    @Override
    public String getName() {
        return target.getName();
    }

    @Override
    public Object getNativeCache() {
        return target.getNativeCache();
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        return lookUp(key, () -> target.get(key));
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        return lookUp(key, () -> target.get(key, type));
    }

    @Override
    public @Nullable CompletableFuture<?> retrieve(Object key) {
        return lookUp(key, () -> target.retrieve(key));
    }

    private <T> @Nullable T lookUp(Object key, Supplier<@Nullable T> read) {
        if (!named.isRegistered()) {
            return read.get();
        }
        Load<Object> load = named.shared().beginLoad();
        T found = named.local().loads().read(target, key, read);
        if (found != null && LOADS_ON_READ.get(target.getNativeCache().getClass())) {
            named.learn(key);
            discardIfStale(key, load);
        }
        lookedUp(key, load, found != null);
        return found;
    }

    @Override
    @SuppressWarnings("unchecked") // as in Spring's own caches
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        if (!named.isRegistered()) {
            return target.get(key, loader);
        } else if (!CacheDecorators.loadsWithoutLock(target)) {
            return (T) named.local()
                    .loads()
                    .get(target, key, new SyncCall(key, loader))
                    .get();
        }
        AtomicReference<Load<Object>> load = new AtomicReference<>();
        T value = target.get(key, () -> {
            load.set(beginLoad(key));
            return loader.call();
        });
        if (load.get() != null) {
            named.loadsWithoutPut(target, key); // the loader ran on another thread
            discardIfStale(key, load.get());
        }
        return value;
    }

    private final class SyncCall implements SyncLoads.Call {
        private final Object key;
        private final Callable<?> loader;

        /** False if the cache got another value during the load, which is not this call's to discard. */
        private boolean isStored;

        SyncCall(Object key, Callable<?> loader) {
            this.key = key;
            this.loader = loader;
        }

        @Override
        public @Nullable ValueWrapper find() {
            if (CacheDecorators.isKnownMiss(target, key)) {
                return null;
            } else if (!LOADS_ON_READ.get(target.getNativeCache().getClass())) {
                return target.get(key);
            }
            AtomicBoolean isMiss = new AtomicBoolean();
            try { // the only read that bypasses the cache's own loader
                return store(() -> {
                    isMiss.set(true);
                    throw new CancellationException();
                });
            } catch (RuntimeException failure) {
                if (isMiss.get()) {
                    return null;
                }
                throw failure;
            }
        }

        @Override
        public Load<Object> begin() {
            return beginLoad(key);
        }

        @Override
        public Supplier<ValueWrapper> load() {
            try {
                Object value = loader.call();
                return () -> {
                    store(() -> {
                        isStored = true;
                        return value;
                    });
                    return new SimpleValueWrapper(value);
                };
            } catch (Exception failure) { // the cache counts and wraps it
                return () -> store(() -> {
                    throw failure;
                });
            }
        }

        private ValueWrapper store(Callable<Object> result) {
            return new SimpleValueWrapper(target.get(key, result));
        }

        @Override
        public void discardIfStale(Load<Object> load) {
            if (isStored) {
                SharedCacheDecorator.this.discardIfStale(key, load);
            }
        }
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        if (!named.isRegistered()) {
            return target.retrieve(key, loader);
        }
        AtomicReference<Load<Object>> load = new AtomicReference<>();
        CompletableFuture<T> result = target.retrieve(key, () -> {
            load.set(beginLoad(key));
            return loader.get();
        });
        // A copy, so that a caller that cancels does not cancel the check.
        return result.thenApply(value -> {
                    Load<Object> began = load.get();
                    if (began != null && !began.isCurrent(key) && holds(key, value)) {
                        discardIfStale(key, began);
                    }
                    return value;
                })
                .copy();
    }

    /** Caffeine drops a load in flight at the eviction, so the entry may already belong to the next load. */
    private boolean holds(Object key, @Nullable Object value) {
        CompletableFuture<?> entry = target.retrieve(key);
        if (entry == null || !entry.isDone() || entry.isCompletedExceptionally()) {
            return false;
        }
        Object held = entry.join();
        return Objects.equals(held instanceof ValueWrapper wrapper ? wrapper.get() : held, value);
    }

    private Load<Object> beginLoad(Object key) {
        named.learn(key);
        named.loadsWithoutPut(target, key);
        return named.shared().beginLoad();
    }

    private void discardIfStale(Object key, @Nullable Load<Object> load) {
        if (load != null && !load.isCurrent(key)) {
            named.local().write(() -> target.evict(key));
        }
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        // First, since a put from an enclosing decorator also answers the miss that it passed on.
        PutClassifier.Kind kind = named.classifyPut(target, key);
        if (!named.isRegistered() || named.local().isWriting()) {
            named.learn(key);
            target.put(key, value);
            return;
        }
        Load<Object> load = named.loadOf(key);
        switch (kind) {
            case LOAD -> {
                named.store(load, target, key, value);
                discardIfStale(key, load); // the caller may have meant to replace the present value
            }
            case WRITE -> named.replaceDirectly(load, target, key, value);
            case CONTESTED -> evict(key);
        }
    }

    @Override
    public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
        named.learn(key);
        named.classifyPut(target, key); // it may answer a miss, but replaces no value and so is never a write
        Load<Object> load = named.isRegistered() && !named.local().isWriting() ? named.loadOf(key) : null;
        ValueWrapper present = target.putIfAbsent(key, value);
        if (present == null) {
            discardIfStale(key, load);
        }
        return present;
    }

    @Override
    public void evict(Object key) {
        evict(key, () -> {
            target.evict(key);
            return true;
        });
    }

    @Override
    public boolean evictIfPresent(Object key) {
        return evict(key, () -> target.evictIfPresent(key));
    }

    @Override
    public void clear() {
        evict(NamedCache.ALL, () -> {
            target.clear();
            return true;
        });
    }

    @Override
    public boolean invalidate() {
        return evict(NamedCache.ALL, target::invalidate);
    }

    private boolean evict(Object key, BooleanSupplier eviction) {
        if (named.local().isWriting()) {
            return eviction.getAsBoolean();
        }
        AtomicBoolean present = new AtomicBoolean();
        named.local().write(() -> present.set(eviction.getAsBoolean()));
        evicted(key);
        return present.get();
    }
}
