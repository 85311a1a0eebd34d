package dev.grapevine.spring.support;

import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.core.Ordered;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** Transaction synchronization for events and caches. Spring's transaction support is optional. */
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
     * Registers an action for the end of the current transaction: that of this thread, or else the reactive one of the
     * scope.
     *
     * @param scope a Reactor {@code ContextView}, or the source of an event, which Spring's
     *     {@code TransactionalEventPublisher} sets to the transaction's context. Anything else reveals no reactive
     *     transaction
     * @param action receives the outcome
     * @return false if no transaction was found; the action is then never called
     */
    public static boolean atEnd(@Nullable Object scope, Consumer<End> action) {
        return PRESENT && Present.register(scope, Ordered.LOWEST_PRECEDENCE, action, null);
    }

    /**
     * Like {@link #atEnd}, but the action precedes the ones registered there, and the application's by default. Events
     * thus follow all evictions of their transaction.
     *
     * @param scope as for {@link #atEnd}
     * @param action receives the outcome
     * @return false if no transaction was found; the action is then never called
     */
    public static boolean firstAtEnd(@Nullable Object scope, Consumer<End> action) {
        return PRESENT && Present.register(scope, Ordered.LOWEST_PRECEDENCE - 1, action, null);
    }

    /**
     * Registers an action for each suspension of the current transaction, if there is one. What runs meanwhile does
     * not share its outcome.
     *
     * @param scope as for {@link #atEnd}
     * @param action called when the transaction is suspended
     */
    public static void onSuspension(@Nullable Object scope, Runnable action) {
        if (PRESENT) {
            Present.register(scope, Ordered.LOWEST_PRECEDENCE, end -> {}, action);
        }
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

    static End end(int status) {
        return switch (status) {
            case TransactionSynchronization.STATUS_COMMITTED -> End.COMMITTED;
            case TransactionSynchronization.STATUS_ROLLED_BACK -> End.ROLLED_BACK;
            default -> End.UNKNOWN;
        };
    }

    /** A class of its own, since spring-tx is optional. */
    private static final class Present {

        static boolean register(@Nullable Object scope, int order, Consumer<End> action, @Nullable Runnable suspended) {
            if (TransactionSynchronizationManager.isSynchronizationActive()
                    && TransactionSynchronizationManager.isActualTransactionActive()) {
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public int getOrder() {
                        return order;
                    }

                    @Override
                    public void suspend() {
                        if (suspended != null) {
                            suspended.run();
                        }
                    }

                    @Override
                    public void afterCompletion(int status) {
                        action.accept(end(status));
                    }
                });
                return true;
            }
            Object source =
                    scope instanceof ContextView view ? view.getOrDefault(TransactionContext.class, null) : scope;
            if (!(source instanceof TransactionContext context)) {
                return false;
            }
            synchronized (context) { // the branches of a flatMap share it, and it is not thread-safe
                return register(reactive(context), new ReactiveAction(order, action, suspended));
            }
        }

        private static boolean register(
                org.springframework.transaction.reactive.TransactionSynchronizationManager transaction,
                ReactiveAction action) {
            if (!transaction.isSynchronizationActive() || !transaction.isActualTransactionActive()) {
                return false;
            }
            transaction.registerSynchronization(action);
            return true;
        }

        /** Spring keeps synchronizations in a set, so an action that is registered again runs once. */
        private record ReactiveAction(
                int order, Consumer<End> action, @Nullable Runnable suspended)
                implements org.springframework.transaction.reactive.TransactionSynchronization, Ordered {

            @Override
            public int getOrder() {
                return order;
            }

            @Override
            public Mono<Void> suspend() {
                return suspended == null ? Mono.empty() : Mono.fromRunnable(suspended);
            }

            @Override
            public Mono<Void> afterCompletion(int status) {
                return Mono.deferContextual(context ->
                        Mono.fromRunnable(() -> EvictingCall.runIn(context, () -> action.accept(end(status)))));
            }
        }

        private static org.springframework.transaction.reactive.TransactionSynchronizationManager reactive(
                TransactionContext context) {
            return new org.springframework.transaction.reactive.TransactionSynchronizationManager(context);
        }

        /**
         * Uses a synthetic transaction as the event's source. It is not bound to the thread, so ordinary listeners do
         * not take part in it. After-commit listeners register with it, and are then notified of a commit.
         */
        static void publish(ApplicationEventPublisher publisher, Function<Object, ApplicationEvent> event) {
            TransactionContext context = Objects.requireNonNull(TransactionContextManager.currentContext()
                    .contextWrite(TransactionContextManager.createTransactionContext())
                    .block());
            var transaction = reactive(context);
            transaction.initSynchronization();
            transaction.setActualTransactionActive(true);
            publisher.publishEvent(event.apply(context));
            Flux.fromIterable(transaction.getSynchronizations())
                    .concatMap(waiting -> waiting.afterCompletion(TransactionSynchronization.STATUS_COMMITTED))
                    .blockLast();
        }
    }
}
