package dev.grapevine.runtime.topic;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;

/** Tracks a node's acknowledging subscriptions and drives their timeouts and redeliveries. */
public final class AcknowledgeTimeouts {

    private static final Logger log = LoggerFactory.getLogger(AcknowledgeTimeouts.class);

    private final LongSupplier nanos;
    private final AtomicInteger handlers = new AtomicInteger();
    private final SnapshotSet<AcknowledgeSubscription<?>> subscriptions = new SnapshotSet<>();

    /** The subscriptions that hold deliveries. The others have no deadline, and cost nothing per tick. */
    private final SnapshotSet<AcknowledgeSubscription<?>> watched = new SnapshotSet<>();

    private volatile boolean isClosed;

    /**
     * Creates an instance without subscriptions.
     *
     * @param nanos the node's monotonic clock
     */
    public AcknowledgeTimeouts(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Returns the clock for deadlines. */
    LongSupplier nanos() {
        return nanos;
    }

    void add(AcknowledgeSubscription<?> subscription) {
        subscriptions.add(subscription);
    }

    void remove(AcknowledgeSubscription<?> subscription) {
        subscriptions.remove(subscription);
    }

    void watch(AcknowledgeSubscription<?> subscription, boolean holdsDeliveries) {
        if (holdsDeliveries) {
            watched.add(subscription);
        } else {
            watched.remove(subscription);
        }
    }

    /** Counts a {@code handle} stream until it ends, which is after its last handler call. */
    <T> Flux<T> track(Flux<T> handling) {
        return handling.doFirst(handlers::incrementAndGet).doFinally(signal -> handlers.decrementAndGet());
    }

    /** Makes the {@code handle} streams skip their backlog, once the shutdown has reported it as lost. */
    public void close() {
        isClosed = true;
    }

    boolean isClosed() {
        return isClosed;
    }

    public boolean isHandling() {
        return handlers.get() > 0;
    }

    /** Returns whether there is any acknowledging subscription. */
    public boolean hasSubscriptions() {
        return !subscriptions.isEmpty();
    }

    /** Checks the deadlines. Called on the event loop. */
    public void tick() {
        watched.snapshot().forEach(AcknowledgeTimeouts::tick);
    }

    /** An error fails only the subscription that threw it, not the node or other subscriptions. */
    private static void tick(AcknowledgeSubscription<?> subscription) {
        try {
            subscription.tick();
        } catch (Throwable error) {
            log.warn(
                    "Acknowledging subscription terminated by an error while checking its timeouts: {}",
                    error.toString(),
                    error);
            subscription.fail(error);
        }
    }
}
