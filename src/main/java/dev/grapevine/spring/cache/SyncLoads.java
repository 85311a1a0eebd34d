package dev.grapevine.spring.cache;

import dev.grapevine.cache.SharedCache.Load;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.Cache.ValueWrapper;

/**
 * Runs the blocking {@code sync} loads of each key one at a time. The cache would do that under a lock that evictions need
 * too, so a slow load would delay them.
 *
 * <p>Waiting callers read the result from the cache, which may copy values or qualify keys by a tenant. A result that an
 * eviction has overtaken is therefore stored until those that preceded the eviction have read it.
 */
@NullMarked
final class SyncLoads {

    /** The load of a key that is in flight. */
    private static final class Flight {
        private final Load<Object> load;

        /** Is fair, so that the loading thread gets it back only after the callers that have waited. */
        private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock(true);

        private final CompletableFuture<Void> ended = new CompletableFuture<>();

        /** Whether the cache may hold the result. */
        private volatile boolean isLoaded;

        Flight(Load<Object> load) {
            this.load = load;
        }
    }

    /** Compares a native cache by identity: it may be a {@code Map}, which equals any with the same entries. */
    private record Slot(Object nativeCache, Object key) {
        @Override
        @SuppressWarnings("ReferenceEquality")
        public boolean equals(@Nullable Object other) {
            return other instanceof Slot slot && nativeCache == slot.nativeCache && key.equals(slot.key);
        }

        @Override
        public int hashCode() {
            return key.hashCode();
        }
    }

    private final Map<Slot, Flight> flights = new ConcurrentHashMap<>();

    /** Saves most misses a second look-up, which the cache's statistics would count. */
    private final AtomicLong endedFlights = new AtomicLong();

    /** One caller's access to the cache. */
    interface Call {
        /** Returns the cached value without loading it. */
        @Nullable ValueWrapper find();

        Load<Object> begin();

        /** Runs the loader, and returns the action that stores its result. */
        Supplier<ValueWrapper> load();

        void discardIfStale(Load<Object> load);
    }

    /** Reads a key, but misses instead of returning the result of a load that precedes an eviction. */
    <T> @Nullable T read(Cache cache, Object key, Supplier<@Nullable T> read) {
        Flight flight = flights.isEmpty() ? null : flights.get(new Slot(cache.getNativeCache(), key));
        T found = read.get();
        return flight != null && flight.isLoaded && !flight.load.isCurrent(key) ? null : found;
    }

    ValueWrapper get(Cache cache, Object key, Call call) {
        ValueWrapper found = null;
        while (found == null) {
            long endedBefore = endedFlights.get();
            found = read(cache, key, call::find);
            if (found == null) {
                Flight own = new Flight(call.begin());
                own.lock.writeLock().lock();
                Slot slot = new Slot(cache.getNativeCache(), key);
                Flight other = flights.putIfAbsent(slot, own);
                // The call is reentrant if the cache wraps another decorated one.
                found = other == null || other.lock.isWriteLockedByCurrentThread()
                        ? lead(slot, own, call, endedFlights.get() != endedBefore)
                        : follow(key, other, call);
            }
        }
        return found;
    }

    private ValueWrapper lead(Slot slot, Flight flight, Call call, boolean mayBeCached) {
        try {
            ValueWrapper found = mayBeCached ? call.find() : null;
            if (found != null) {
                return found;
            }
            Supplier<ValueWrapper> store = call.load();
            flight.isLoaded = true;
            ValueWrapper stored = store.get();
            flight.lock.writeLock().unlock();
            flight.lock.writeLock().lock();
            call.discardIfStale(flight.load);
            return stored;
        } finally {
            endedFlights.incrementAndGet();
            flights.remove(slot, flight);
            flight.lock.writeLock().unlock();
            flight.ended.complete(null);
        }
    }

    private static @Nullable ValueWrapper follow(Object key, Flight flight, Call call) {
        if (flight.load.isCurrent(key)) {
            flight.lock.readLock().lock();
            try {
                ValueWrapper shared = call.find();
                if (shared != null) {
                    return shared;
                }
            } finally {
                flight.lock.readLock().unlock();
            }
        }
        flight.ended.join();
        return null;
    }
}
