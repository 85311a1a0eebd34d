package dev.grapevine.spring.support;

import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;

/** The transactions that jobs, events and evictions follow. Spring's transaction support is optional. */
public final class Transactions {

    /** The outcome of a transaction. */
    public enum End {
        /** The transaction was committed. */
        COMMITTED,
        /** The transaction was rolled back. */
        ROLLED_BACK,
        /** The outcome is unknown, for example because the database did not respond. */
        UNKNOWN
    }

    static final boolean PRESENT = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronizationManager",
            Transactions.class.getClassLoader());

    private Transactions() {}

    /**
     * Returns the buffer of the scope's reactive transaction, or else of this thread's transaction.
     *
     * @param scope a Reactor {@code ContextView}, or the source of an event, which Spring's
     *     {@code TransactionalEventPublisher} sets to the transaction's context. Anything else reveals no reactive
     *     transaction
     * @return the buffer, or null if no transaction was found
     */
    public static @Nullable TransactionBuffer current(@Nullable Object scope) {
        return PRESENT ? BufferSynchronizations.current(scope) : null;
    }

    /**
     * Publishes an event whose transaction was committed on another instance. After-commit listeners are called too.
     *
     * @param publisher the publisher
     * @param event creates the event from its source
     */
    public static void publishCommitted(ApplicationEventPublisher publisher, Function<Object, ApplicationEvent> event) {
        if (PRESENT) {
            Present.publish(publisher, event);
        } else {
            publisher.publishEvent(event.apply(publisher));
        }
    }

    /** A class of its own, since spring-tx is optional. */
    private static final class Present {

        /**
         * Uses a synthetic transaction as the event's source. It is not bound to the thread, so ordinary listeners do
         * not take part in it. After-commit listeners register with it, and are then notified of a commit.
         */
        static void publish(ApplicationEventPublisher publisher, Function<Object, ApplicationEvent> event) {
            TransactionContext context = Objects.requireNonNull(TransactionContextManager.currentContext()
                    .contextWrite(TransactionContextManager.createTransactionContext())
                    .block());
            var transaction = new TransactionSynchronizationManager(context);
            transaction.initSynchronization();
            transaction.setActualTransactionActive(true);
            publisher.publishEvent(event.apply(context));
            Flux.fromIterable(transaction.getSynchronizations())
                    .concatMap(waiting -> waiting.afterCompletion(TransactionSynchronization.STATUS_COMMITTED))
                    .blockLast();
        }
    }
}
