package dev.grapevine.cache;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A registry of local caches whose evictions apply to all instances.
 *
 * <pre>{@code
 * SharedCaches caches = new SharedCaches(grapevine, Schedulers.boundedElastic());
 * Cache<String, Price> prices = Caffeine.newBuilder().maximumSize(10_000).build();
 * SharedCache<String> shared =
 *     caches.registerTracked("prices", Codecs.utf8(), prices::invalidate, prices::invalidateAll);
 *
 * SharedCache.Load<String> load = shared.beginLoad();
 * Price price = database.find("apple");
 * load.store("apple", () -> prices.put("apple", price)); // unless it was evicted meanwhile
 *
 * shared.evict("apple"); // on all instances
 * }</pre>
 */
public final class SharedCaches {

    private final Grapevine grapevine;
    private final Scheduler scheduler;
    private final Map<String, SharedCache<?>> caches = new ConcurrentSkipListMap<>();

    /** Numbers the evictions of all caches, so that the numbers keep increasing when a name is registered again. */
    private final AtomicLong evictions = new AtomicLong();

    /**
     * Creates an empty registry.
     *
     * @param grapevine the node, which need not be running
     * @param scheduler provides the clock and the timers. Its threads must be allowed to block, since an eviction may
     *     wait for a load
     */
    public SharedCaches(Grapevine grapevine, Scheduler scheduler) {
        this.grapevine = grapevine;
        this.scheduler = scheduler;
    }

    /**
     * Registers a cache, so that it shares evictions with the caches of the same name on other instances.
     *
     * <p>Call it while the cache is empty, and put values into the cache through {@link SharedCache#beginLoad()}.
     *
     * @param name the name, 1 to 112 characters
     * @param keys encodes keys in a form that all instances can decode
     * @param evict evicts a key from the local cache
     * @param clear clears the local cache
     * @param <K> the type of the keys
     * @return the handle that evicts on all instances
     * @throws IllegalArgumentException if the name is already registered, blank or too long
     */
    public <K> SharedCache<K> registerTracked(String name, Codec<K> keys, Consumer<? super K> evict, Runnable clear) {
        SharedCache<K> cache = new SharedCache<>(
                grapevine, scheduler, name, keys.forKeys(), evict, clear, caches, evictions::incrementAndGet);
        if (caches.putIfAbsent(cache.name(), cache) != null) {
            throw new IllegalArgumentException("A cache named '" + cache.name() + "' is already registered");
        }
        cache.follow();
        return cache;
    }

    /**
     * Returns all registered caches.
     *
     * @return the caches in the order of their names
     */
    public Collection<SharedCache<?>> all() {
        return Collections.unmodifiableCollection(caches.values());
    }

    /**
     * Waits until the node is ready and the caches have been cleared for its join. Warm up caches after this completes.
     *
     * @return completes when the caches can be filled
     */
    public Mono<Void> ready() {
        return Mono.defer(() -> grapevine.initialSync().isReady() ? Mono.empty() : grapevine.ready())
                .then(Mono.fromRunnable(() -> caches.values().forEach(SharedCache::catchUp)));
    }

    /**
     * Sends the currently batched evictions immediately. Wait for the result before stopping the node.
     *
     * @return completes when the local node has accepted the evictions
     */
    public Mono<Void> flush() {
        return Flux.fromIterable(caches.values()).flatMap(SharedCache::flush).then();
    }

    /**
     * Returns a mark that stands for all evictions that this instance has made so far. Send it with a message, request
     * or job whose handler reads the caches, and pass it to {@link #awaitEvictions} there.
     *
     * <p>Take the mark after the commit. It has 46 bytes, plus a name and a number for each cache that has had an
     * eviction.
     *
     * @return one line of ASCII text, with the name of each cache that has had an eviction; empty if none has
     * @throws IllegalStateException if there were evictions and the node is not bound yet
     */
    public String evictionMark() {
        Map<String, Long> numbers = new LinkedHashMap<>();
        caches.forEach((name, cache) -> {
            long latest = cache.latestEviction();
            if (latest > 0) {
                numbers.put(name, latest);
            }
        });
        return numbers.isEmpty() ? "" : new EvictionMark(grapevine.self().origin(), numbers).format();
    }

    /**
     * Waits until the evictions of a mark have been applied to the local caches. A cache whose evictions have not
     * arrived within a second is cleared instead.
     *
     * @param mark the result of {@link #evictionMark()} on any instance. Null stands for no evictions, so a missing
     *     header needs no check
     * @return completes immediately if nothing is outstanding, and otherwise on this registry's scheduler. It fails
     *     with {@link IllegalArgumentException} if the mark is malformed
     */
    public Mono<Void> awaitEvictions(@Nullable String mark) {
        if (mark == null || mark.isEmpty()) {
            return Mono.empty();
        }
        return Mono.fromSupplier(() -> EvictionMark.parse(mark))
                .filter(parsed -> !parsed.publisher().equals(grapevine.self().origin()))
                .flatMap(parsed -> Mono.when(caches.values().stream()
                        .map(cache -> cache.awaitEviction(
                                parsed.publisher(), parsed.numbers().getOrDefault(cache.name(), 0L)))
                        .toList()));
    }

    /** Resubscribes to remote evictions after the node was restarted, as happens when a Spring context restarts. */
    public void resume() {
        caches.values().forEach(SharedCache::follow);
    }
}
