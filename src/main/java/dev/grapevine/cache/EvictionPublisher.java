package dev.grapevine.cache;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCache.Event;
import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Publishes evictions to the other instances: the first immediately, and those that follow within 5 ms as a batch. If
 * publishing fails, a clear is published a second later instead.
 *
 * <p>A batch of more than 10,000 keys is sent as a clear.
 */
final class EvictionPublisher {

    private static final Duration BURST = Duration.ofMillis(5);
    private static final Duration RETRY = Duration.ofSeconds(1);

    /**
     * How far back a newcomer is sent single keys. It cleared its cache when it joined, which is normally more recent.
     */
    private static final Duration HISTORY = Duration.ofSeconds(10);

    private final Topic<Eviction> topic;
    private final Scheduler scheduler;
    private final BooleanSupplier stopped;
    private final BooleanSupplier leaving;
    private final CacheStats stats;
    private final LongSupplier numbers;
    private final EvictionLog published = new EvictionLog();
    private EvictionKeys<Bytes> keys = new EvictionKeys<>();
    private Set<Origin> newcomers = new LinkedHashSet<>();
    private boolean waiting;

    /** The number of the latest eviction. */
    private volatile long latest;

    /** The number of the latest eviction that was put into a batch. */
    private long batched;

    /** Nothing is published while the node is stopped. Pending evictions are sent when members join after a restart. */
    EvictionPublisher(
            Topic<Eviction> topic,
            Scheduler scheduler,
            BooleanSupplier stopped,
            BooleanSupplier leaving,
            CacheStats stats,
            LongSupplier numbers) {
        this.topic = topic;
        this.scheduler = scheduler;
        this.stopped = stopped;
        this.leaving = leaving;
        this.stats = stats;
        this.numbers = numbers;
    }

    /** Returns the number of the latest eviction, sent or not, or 0 if there was none. */
    long latest() {
        return latest;
    }

    void send(EvictionKeys<Bytes> more) {
        synchronized (this) {
            keys.add(more);
            latest = numbers.getAsLong();
            published.record(more, scheduler.now(TimeUnit.NANOSECONDS));
        }
        next();
    }

    /** Sends a new member the evictions that it may have missed. */
    void sendHistoryTo(Origin newcomer) {
        synchronized (this) {
            if (!published.isEmpty()) {
                newcomers.add(newcomer);
            }
        }
        next();
    }

    /** Subscribes under the lock, so that batches are published in the order of their numbers. */
    private synchronized void next() {
        Eviction next = take(false);
        if (next != null) {
            publish(next)
                    .thenReturn(BURST)
                    .onErrorResume(this::failed)
                    .flatMap(pause -> Mono.delay(pause, scheduler))
                    .subscribe(
                            over -> waited(),
                            ended -> {}); // the scheduler is disposed, so the application is shutting down
        }
    }

    private synchronized void waited() {
        waiting = false;
        next();
    }

    /** Publishes the pending evictions immediately, and returns the number of the latest. */
    synchronized long sendPending() {
        flush().onErrorResume(failure -> failed(failure)
                        .flatMap(pause -> Mono.delay(pause, scheduler))
                        .then(Mono.fromRunnable(this::next)))
                .onErrorComplete()
                .subscribe();
        return latest;
    }

    private Mono<Duration> failed(Throwable failure) {
        stats.failed("failed to publish evictions, so the other instances will be asked to clear the cache", failure);
        synchronized (this) {
            keys.addAll();
        }
        return Mono.just(RETRY);
    }

    /** Publishes the pending evictions immediately. Completes when the local node has accepted them. */
    Mono<Void> flush() {
        return Mono.defer(() -> {
            Eviction last = take(true);
            return last == null ? Mono.empty() : publish(last);
        });
    }

    private synchronized @Nullable Eviction take(boolean immediately) {
        boolean nothing = keys.isEmpty() && newcomers.isEmpty();
        // A node that has left stops as soon as its last handler ends, which would lose a batch.
        if (nothing || stopped.getAsBoolean() || (waiting && !immediately && !leaving.getAsBoolean())) {
            return null;
        }
        waiting |= !immediately;
        Eviction.History history =
                newcomers.isEmpty() ? null : published.history(scheduler.now(TimeUnit.NANOSECONDS), HISTORY.toNanos());
        Eviction next = new Eviction(keys, newcomers, history, new Eviction.Range(batched, latest));
        batched = latest;
        keys = new EvictionKeys<>();
        newcomers = new LinkedHashSet<>();
        return next;
    }

    private Mono<Void> publish(Eviction eviction) {
        return topic.publish(eviction)
                .doOnSuccess(done -> stats.add(Event.SENT, eviction.keys().count()));
    }
}
