package dev.grapevine.spring.event;

import dev.grapevine.membership.Origin;
import dev.grapevine.spring.support.TransactionTracker;
import dev.grapevine.spring.support.Transactions;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;

/** Sends on what is published here, and publishes here what other instances send. */
final class SharedEvents implements ApplicationListener<PayloadApplicationEvent<?>>, Ordered {

    private final SharedTypes types;
    private final EventTopic topic;
    private final TransactionTracker transactions;

    SharedEvents(SharedTypes types, EventTopic topic, TransactionTracker transactions) {
        this.transactions = transactions;
        this.types = types;
        this.topic = topic;
    }

    /** The event has happened, whatever the listeners here make of it. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** Another thread knows nothing of the transaction. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** Writes the event at once, so that its publisher learns of what cannot be written, while a transaction can still be rolled back. */
    @Override
    public void onApplicationEvent(PayloadApplicationEvent<?> event) {
        SharedType type = event instanceof RemoteEvent ? null : types.of(event);
        if (type != null) {
            EventFrame frame = type.write(event.getPayload());
            boolean deferred = Transactions.atEnd(event.getSource(), end -> {
                if (end == Transactions.End.COMMITTED) {
                    topic.send(frame);
                }
            });
            if (!deferred) {
                // Not "while one is open": listeners must not be called or skipped depending on the load.
                topic.send(new EventFrame(frame.name(), frame.payload(), !transactions.hasSeenReactive()));
            }
        }
    }

    /** Reads events of other instances for the listeners here. */
    static EventTopic.Reader reader(SharedTypes types, ApplicationEventPublisher publisher) {
        return types.isEmpty()
                ? EventTopic.UNUSED
                : (event, origin) -> read(types.named(event.name()), event, origin, publisher);
    }

    private static @Nullable Runnable read(
            @Nullable SharedType type, EventFrame event, Origin origin, ApplicationEventPublisher publisher) {
        if (type == null) {
            return null;
        }
        Object payload = type.read(event);
        if (!event.committed()) {
            return () -> publisher.publishEvent(new RemoteEvent<>(publisher, payload, type.type(), origin));
        }
        return () -> Transactions.publishCommitted(
                publisher, source -> new RemoteEvent<>(source, payload, type.type(), origin));
    }
}
