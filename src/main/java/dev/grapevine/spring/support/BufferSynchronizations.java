package dev.grapevine.spring.support;

import dev.grapevine.spring.support.Transactions.End;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Ties a {@link TransactionBuffer} to a transaction. Needs spring-tx.
 *
 * <p>Spring suspends synchronizations with their transaction, so an inner one gets a buffer of its own. They run before
 * all others, so that the entries of a transaction precede those of its after-commit listeners.
 */
final class BufferSynchronizations {

    private BufferSynchronizations() {}

    static @Nullable TransactionBuffer current(@Nullable Object scope) {
        Object source = scope instanceof ContextView view ? view.getOrDefault(TransactionContext.class, null) : scope;
        TransactionBuffer reactive = source instanceof TransactionContext context ? Reactive.current(context) : null;
        return reactive != null ? reactive : Blocking.current();
    }

    private static End end(int status) {
        return switch (status) {
            case TransactionSynchronization.STATUS_COMMITTED -> End.COMMITTED;
            case TransactionSynchronization.STATUS_ROLLED_BACK -> End.ROLLED_BACK;
            default -> End.UNKNOWN;
        };
    }

    /** Is bound as a resource, since each look at the synchronizations would sort them all. */
    private static final class Blocking implements TransactionSynchronization {
        private final TransactionBuffer buffer = new TransactionBuffer();

        /** Weak, since Spring does not report the release of a savepoint. */
        private final Map<Object, Integer> savepoints = new WeakHashMap<>();

        static @Nullable TransactionBuffer current() {
            if (!TransactionSynchronizationManager.isSynchronizationActive()
                    || !TransactionSynchronizationManager.isActualTransactionActive()) {
                return null;
            }
            if (TransactionSynchronizationManager.getResource(Blocking.class) instanceof Blocking bound) {
                return bound.buffer;
            }
            Blocking created = new Blocking();
            TransactionSynchronizationManager.registerSynchronization(created);
            created.resume();
            return created.buffer;
        }

        @Override
        public void suspend() {
            buffer.suspend();
            TransactionSynchronizationManager.unbindResourceIfPossible(Blocking.class);
        }

        @Override
        public void resume() {
            TransactionSynchronizationManager.bindResource(Blocking.class, this);
        }

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void savepoint(Object savepoint) {
            savepoints.put(savepoint, buffer.savepoint());
        }

        /** An unknown savepoint is older than the buffer. */
        @Override
        public void savepointRollback(Object savepoint) {
            buffer.rollBackTo(savepoints.getOrDefault(savepoint, 0));
        }

        /** Unlike {@code afterCommit}, this also covers the entries of other {@code afterCommit} callbacks. */
        @Override
        public void afterCompletion(int status) {
            TransactionSynchronizationManager.unbindResourceIfPossible(Blocking.class);
            Mono<Void> applied = buffer.end(end(status), Context.empty());
            Duration timeout = buffer.timeout();
            if (timeout.isZero() || !Waiter.mayBlock()) {
                applied.subscribe();
            } else if (!Waiter.awaitAtMost(applied, timeout)) {
                LoggerFactory.getLogger(TransactionBuffer.class)
                        .warn("A committed transaction returns before its jobs are accepted; they are still pending");
            }
        }
    }

    private record Reactive(TransactionBuffer buffer)
            implements org.springframework.transaction.reactive.TransactionSynchronization, Ordered {

        static @Nullable TransactionBuffer current(TransactionContext context) {
            var transaction = new org.springframework.transaction.reactive.TransactionSynchronizationManager(context);
            synchronized (context) { // the branches of a flatMap share it, and it is not thread-safe
                if (!transaction.isSynchronizationActive() || !transaction.isActualTransactionActive()) {
                    return null;
                }
                Reactive own = (Reactive) Objects.requireNonNull(context.getSynchronizations()).stream()
                        .filter(Reactive.class::isInstance)
                        .findFirst()
                        .orElse(null);
                if (own == null) {
                    own = new Reactive(new TransactionBuffer());
                    transaction.registerSynchronization(own);
                }
                R2dbcSavepoints.mark(context, own.buffer);
                return own.buffer;
            }
        }

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public Mono<Void> suspend() {
            return Mono.fromRunnable(buffer::suspend);
        }

        /** Spring skips {@code afterCompletion} if another {@code afterCommit} callback fails. */
        @Override
        public Mono<Void> afterCommit() {
            return Mono.deferContextual(subscriber -> buffer.end(End.COMMITTED, subscriber));
        }

        @Override
        public Mono<Void> afterCompletion(int status) {
            return Mono.deferContextual(subscriber -> buffer.end(end(status), subscriber));
        }
    }
}
