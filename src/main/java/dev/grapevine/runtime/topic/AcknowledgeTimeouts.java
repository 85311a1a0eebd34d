package dev.grapevine.runtime.topic;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Flux;

/** The subscriptions of a node whose subscribers have to acknowledge within a time. */
public final class AcknowledgeTimeouts {

    private static final Logger log = LoggerFactory.getLogger(AcknowledgeTimeouts.class);

    private final LongSupplier nanos;
    private final AtomicInteger handlers = new AtomicInteger();
    private final List<AcknowledgeSubscription<?>> subscriptions = new CopyOnWriteArrayList<>();

    /**
     * Nobody has to.
     *
     * @param nanos the node's clock
     */
    public AcknowledgeTimeouts(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** By which their deadlines go. */
    LongSupplier nanos() {
        return nanos;
    }

    void add(AcknowledgeSubscription<?> subscription) {
        subscriptions.add(subscription);
    }

    void remove(AcknowledgeSubscription<?> subscription) {
        subscriptions.remove(subscription);
    }

    /** Counts a {@code handle} stream until it ends, which is after its last handler call. */
    <T> Flux<T> track(Flux<T> handling) {
        return handling.doFirst(handlers::incrementAndGet).doFinally(signal -> handlers.decrementAndGet());
    }

    public boolean isHandling() {
        return handlers.get() > 0;
    }

    /** Whether there are any. */
    public boolean isAny() {
        return !subscriptions.isEmpty();
    }

    /** Time has passed; on the node's thread. */
    public void tick() {
        subscriptions.forEach(AcknowledgeTimeouts::tick);
    }

    /** Whatever one throws ends that one: the node, and the others, have no part in it. */
    private static void tick(AcknowledgeSubscription<?> subscription) {
        try {
            subscription.tick();
        } catch (Throwable error) {
            log.warn("A subscription that acknowledges ends: {} was thrown as time passed", error.toString(), error);
            subscription.fail(error);
        }
    }
}
