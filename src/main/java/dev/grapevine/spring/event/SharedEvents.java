package dev.grapevine.spring.event;

import dev.grapevine.membership.Origin;
import dev.grapevine.spring.support.TransactionBuffer;
import dev.grapevine.spring.support.TransactionTracker;
import dev.grapevine.spring.support.Transactions;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.Ordered;
import reactor.util.context.ContextView;

/** Forwards local events to the other instances, and publishes their events locally. */
final class SharedEvents implements ApplicationListener<PayloadApplicationEvent<?>>, Ordered {

    private final SharedTypes types;
    private final EventTopic topic;
    private final TransactionTracker transactions;

    SharedEvents(SharedTypes types, EventTopic topic, TransactionTracker transactions) {
        this.transactions = transactions;
        this.types = types;
        this.topic = topic;
    }

    /** Runs first, so that the event is sent regardless of what local listeners do. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** Another thread would not see the transaction. */
    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /**
     * Serializes the event immediately, so that a failure reaches the publisher while its transaction can still be
     * rolled back.
     */
    @Override
    public void onApplicationEvent(PayloadApplicationEvent<?> event) {
        if (event instanceof RemoteEvent) {
            return;
        }
        // For a local event too, since its after-commit listeners may publish shared ones.
        transactions.runActionsBeforeEvent(event.getSource());
        SharedType type = types.of(event);
        if (type != null) {
            EventFrame frame = type.write(event.getPayload());
            ContextView trace = topic.currentTrace();
            TransactionBuffer buffer = Transactions.current(event.getSource());
            if (buffer != null) {
                buffer.addEvent(() -> topic.send(frame, trace));
            } else {
                // Not "while one is open": listeners must not be called or skipped depending on the load.
                topic.send(new EventFrame(frame.name(), frame.payload(), !transactions.hasSeenReactive()), trace);
            }
        }
    }

    /** Returns a reader that publishes remote events to the local listeners. */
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
