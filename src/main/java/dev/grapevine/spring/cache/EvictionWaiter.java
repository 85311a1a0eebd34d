package dev.grapevine.spring.cache;

import dev.grapevine.spring.support.Waiter;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Mono;

/**
 * Waits until the other instances have applied evictions. A direct call or a method on an event loop cannot wait, so the
 * HTTP responses that are in progress wait in its place.
 */
@NullMarked
final class EvictionWaiter {

    /** Covers the granularity of request deadlines. */
    private static final Duration MARGIN = Duration.ofMillis(100);

    private final Duration timeout;
    private final Map<NamedCache, Mono<Void>> deferred = new ConcurrentHashMap<>();
    private final AtomicLong deferrals = new AtomicLong();

    EvictionWaiter(Duration timeout) {
        this.timeout = timeout;
    }

    /** Returns the wait for the evictions that the cache has sent by the time of a subscription. */
    Mono<Void> confirmationOf(NamedCache cache) {
        return timeout.isZero() ? Mono.empty() : Mono.defer(() -> cache.shared().awaitPeers(timeout));
    }

    Mono<Void> confirm(Collection<NamedCache> caches) {
        return Mono.when(caches.stream().map(NamedCache::confirmation).toList());
    }

    /** Blocks for the confirmation, or leaves it to the responses if this thread must not block. */
    void await(Collection<NamedCache> caches) {
        if (!Waiter.mayBlock()) {
            caches.forEach(this::leaveToResponses);
        } else if (!caches.isEmpty()) {
            block(confirm(caches));
        }
    }

    void block(Mono<Void> confirmation) {
        Waiter.awaitAtMost(confirmation, timeout.plus(MARGIN));
    }

    /** The first response subscribes, and the others share its result. */
    void leaveToResponses(NamedCache cache) {
        deferred.put(cache, cache.confirmation().cache());
        deferrals.incrementAndGet();
    }

    /** Is called when a request begins, and supplies what its response waits for. */
    Supplier<Mono<Void>> beginRequest() {
        AtomicLong seen = new AtomicLong(deferrals.get());
        return () -> {
            long latest = deferrals.get();
            return seen.getAndSet(latest) == latest ? Mono.empty() : Mono.when(deferred.values());
        };
    }
}
