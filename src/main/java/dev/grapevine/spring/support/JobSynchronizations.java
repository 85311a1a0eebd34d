package dev.grapevine.spring.support;

import dev.grapevine.spring.support.Transactions.End;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/**
 * Ties a {@link JobBuffer} to a transaction. Needs spring-tx.
 *
 * <p>Spring suspends synchronizations with their transaction, so an inner one gets a buffer of its own. They run before
 * all others, so that the jobs of a transaction precede those of its after-commit listeners.
 */
final class JobSynchronizations {

    private JobSynchronizations() {}

    /** Returns the buffer of the subscriber's reactive transaction, or else of this thread's, or null. */
    static @Nullable JobBuffer current(ContextView subscriber, Duration timeout) {
        TransactionContext context = subscriber.getOrDefault(TransactionContext.class, null);
        JobBuffer reactive = context == null ? null : Reactive.current(context);
        return reactive != null ? reactive : Blocking.current(timeout);
    }

    private static <S> @Nullable S find(Class<S> type, List<?> registered) {
        return type.cast(
                registered.stream().filter(type::isInstance).findFirst().orElse(null));
    }

    private static final class Blocking implements TransactionSynchronization {
        private final JobBuffer buffer = new JobBuffer();
        private final Duration timeout;

        /** The size of the buffer at each savepoint. Weak, since Spring does not report a release. */
        private final Map<Object, Integer> savepoints = new WeakHashMap<>();

        private Blocking(Duration timeout) {
            this.timeout = timeout;
        }

        static @Nullable JobBuffer current(Duration timeout) {
            if (!TransactionSynchronizationManager.isSynchronizationActive()
                    || !TransactionSynchronizationManager.isActualTransactionActive()) {
                return null;
            }
            Blocking own = find(Blocking.class, TransactionSynchronizationManager.getSynchronizations());
            if (own == null) {
                own = new Blocking(timeout);
                TransactionSynchronizationManager.registerSynchronization(own);
            }
            return own.buffer;
        }

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void savepoint(Object savepoint) {
            savepoints.put(savepoint, buffer.size());
        }

        /** An unknown savepoint is older than the buffer. */
        @Override
        public void savepointRollback(Object savepoint) {
            buffer.truncate(savepoints.getOrDefault(savepoint, 0));
        }

        /** Unlike {@code afterCommit}, this also covers the jobs of other {@code afterCommit} callbacks. */
        @Override
        public void afterCompletion(int status) {
            Mono<Void> applied = buffer.end(Transactions.end(status));
            if (timeout.isZero() || Schedulers.isInNonBlockingThread()) {
                applied.subscribe();
            } else if (!Waiter.awaitAtMost(applied, timeout)) {
                LoggerFactory.getLogger(JobBuffer.class)
                        .warn("A committed transaction returns before its jobs are accepted; they are still pending");
            }
        }
    }

    private record Reactive(JobBuffer buffer)
            implements org.springframework.transaction.reactive.TransactionSynchronization, Ordered {

        static @Nullable JobBuffer current(TransactionContext context) {
            var transaction = new org.springframework.transaction.reactive.TransactionSynchronizationManager(context);
            synchronized (context) { // the branches of a flatMap share it, and it is not thread-safe
                if (!transaction.isSynchronizationActive() || !transaction.isActualTransactionActive()) {
                    return null;
                }
                Reactive own = find(Reactive.class, transaction.getSynchronizations());
                if (own == null) {
                    own = new Reactive(new JobBuffer());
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

        /** Spring skips {@code afterCompletion} if another {@code afterCommit} callback fails. */
        @Override
        public Mono<Void> afterCommit() {
            return Mono.defer(() -> buffer.end(End.COMMITTED));
        }

        @Override
        public Mono<Void> afterCompletion(int status) {
            return Mono.defer(() -> buffer.end(Transactions.end(status)));
        }
    }
}
