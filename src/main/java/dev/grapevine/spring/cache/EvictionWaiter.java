package dev.grapevine.spring.cache;

import dev.grapevine.spring.support.Waiter;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.ObservationView;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.NullMarked;
import org.springframework.scheduling.support.ScheduledTaskObservationContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Waits until the other instances have applied evictions. A direct call or a method on an event loop cannot wait, so the
 * HTTP responses that are in progress wait in its place.
 *
 * <p>A request may hand its work to any thread, so every eviction during it may be its own. The exception is a reading
 * request, and an eviction that is known to come from another request or from a scheduled method.
 */
@NullMarked
final class EvictionWaiter {

    /** Covers the granularity of request deadlines. */
    private static final Duration MARGIN = Duration.ofMillis(100);

    /** Only read. All registries share the current observation. */
    private static final ObservationRegistry OBSERVATIONS = ObservationRegistry.create();

    private static final ThreadLocal<Request> CURRENT = new ThreadLocal<>();

    /** The latest deferred eviction of a cache. The first response subscribes, and the others share its result. */
    private record Deferral(long number, Mono<Void> confirmation) {}

    private final Duration timeout;
    private final Map<NamedCache, Deferral> deferred = new ConcurrentHashMap<>();
    private final Map<NamedCache, Deferral> unattributed = new ConcurrentHashMap<>();

    /** Advances only once the deferral is in the maps. */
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

    synchronized void leaveToResponses(NamedCache cache) {
        Deferral deferral =
                new Deferral(deferrals.get() + 1, cache.confirmation().cache());
        deferred.put(cache, deferral);
        Request request = CURRENT.get();
        if (request != null) {
            request.isReading = false;
        } else if (!isInScheduledMethod()) {
            unattributed.put(cache, deferral);
        }
        deferrals.set(deferral.number());
    }

    /** False if the application observes nothing, so that the responses wait. */
    private static boolean isInScheduledMethod() {
        ObservationView current = OBSERVATIONS.getCurrentObservation();
        return current != null && current.getContextView() instanceof ScheduledTaskObservationContext;
    }

    Request beginRequest(String method) {
        return new Request(method.equals("GET") || method.equals("HEAD"));
    }

    /** An HTTP request in progress. */
    final class Request {

        private final AtomicLong confirmed = new AtomicLong(deferrals.get());
        private volatile boolean isReading;

        private Request(boolean isReading) {
            this.isReading = isReading;
        }

        /** Attributes the evictions on this thread to the request, until the result is run. */
        Runnable bindToThread() {
            Request outer = CURRENT.get();
            CURRENT.set(this);
            return () -> CURRENT.set(outer);
        }

        /** Returns the wait for the evictions so far that may be this request's. */
        Mono<Void> confirmation() {
            long after = confirmed.get();
            long latest = deferrals.get();
            if (after == latest) {
                return Mono.empty();
            }
            return Flux.fromIterable((isReading ? unattributed : deferred).values())
                    .filter(deferral -> deferral.number() > after)
                    .flatMap(Deferral::confirmation)
                    .doOnComplete(() -> confirmed.accumulateAndGet(latest, Math::max))
                    .then();
        }

        void await() {
            block(confirmation());
        }
    }
}
