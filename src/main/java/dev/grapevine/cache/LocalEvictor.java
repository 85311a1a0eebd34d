package dev.grapevine.cache;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import reactor.core.scheduler.Scheduler;

/**
 * Applies evictions to the local cache. If the cache does not report its loads, evictions are repeated one to two
 * seconds later, because a load that began before the change may have restored the old value.
 */
final class LocalEvictor<K> {

    /** Keys evicted during one interval are evicted again at the end of the next. */
    private static final long REPEAT_MILLIS = 1000;

    private final Scheduler scheduler;
    private final Consumer<? super K> evict;
    private final Runnable clear;
    private final CacheStats stats;
    private EvictionKeys<K> recent = new EvictionKeys<>();
    private EvictionKeys<K> earlier = new EvictionKeys<>();
    private boolean ticking;

    LocalEvictor(Scheduler scheduler, Consumer<? super K> evict, Runnable clear, CacheStats stats) {
        this.scheduler = scheduler;
        this.evict = evict;
        this.clear = clear;
        this.stats = stats;
    }

    /** Schedules the delayed eviction, without evicting now. */
    synchronized void repeatLater(EvictionKeys<K> keys) {
        recent.add(keys);
        if (!ticking && !recent.isEmpty()) {
            ticking = true;
            tickLater();
        }
    }

    private void tickLater() {
        scheduler.schedule(this::tick, REPEAT_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void tick() {
        now(turn());
        synchronized (this) {
            ticking = !recent.isEmpty() || !earlier.isEmpty();
            if (ticking) {
                tickLater();
            }
        }
    }

    private synchronized EvictionKeys<K> turn() {
        EvictionKeys<K> due = earlier;
        earlier = recent;
        recent = new EvictionKeys<>();
        return due;
    }

    /** Evicts immediately. May block while the cache waits for a load of one of the keys. */
    void now(EvictionKeys<K> keys) {
        if (keys.isAll()) {
            attempt(clear);
        }
        keys.named().forEach(key -> attempt(() -> evict.accept(key)));
    }

    private void attempt(Runnable eviction) {
        try {
            eviction.run();
        } catch (RuntimeException failure) {
            stats.failed("an eviction failed", failure);
        }
    }
}
