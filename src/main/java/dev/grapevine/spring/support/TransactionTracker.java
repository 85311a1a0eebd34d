package dev.grapevine.spring.support;

import dev.grapevine.spring.support.Transactions.End;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.HierarchicalBeanFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.publisher.Mono;

/**
 * Tracks the open reactive transactions of the application. A plain method call cannot see the Reactor {@code Context},
 * so it may be part of any of them. Also reports rollbacks to savepoints, which a reactive synchronization is not
 * notified of.
 */
public final class TransactionTracker implements BeanPostProcessor, BeanFactoryAware, PriorityOrdered {

    /** Weak, since Spring reports no end for a transaction whose after-commit callback fails. */
    private final Map<Object, Map<Object, Consumer<End>>> open = new WeakHashMap<>();

    /** The transactions whose commit has begun. Their actions are final. Guarded by {@link #open}. */
    private final Map<Object, Map<Object, Consumer<End>>> committing = new WeakHashMap<>();

    /** One instance, so that a transaction runs it once however many events it has. */
    private final Consumer<End> runEarly = this::runActionsOfCommitting;

    private volatile boolean used;

    /**
     * The tracker of the topmost context, since a transaction of a child context can publish and evict in its parent.
     */
    private TransactionTracker root = this;

    /** Creates the tracker; Spring calls this. */
    public TransactionTracker() {}

    /**
     * Checks whether the application uses reactive transactions.
     *
     * @return true once one has begun
     */
    public boolean hasSeenReactive() {
        return root.used;
    }

    /**
     * Updates one action for the end of each open reactive read-write transaction. The action may also run
     * {@linkplain #runActionsBeforeEvent earlier}, on several threads at once.
     *
     * @param owner identifies the action
     * @param create creates the action if the transaction has none of this owner yet
     * @param update changes the action; never runs concurrently with it
     * @param <O> type of the owner
     * @param <A> type of the action
     */
    @SuppressWarnings("unchecked") // each owner has one type of action
    public <O, A extends Consumer<End>> void atEndOfEachReactive(O owner, Function<O, A> create, Consumer<A> update) {
        synchronized (root.open) {
            for (Map<Object, Consumer<End>> actions : root.open.values()) {
                update.accept((A) actions.computeIfAbsent(owner, absent -> create.apply(owner)));
            }
        }
    }

    /**
     * Makes the actions of an event's reactive transaction also run before that event is delivered. Spring reports the
     * end of a transaction only afterwards.
     *
     * @param source the source of the event, which {@code TransactionalEventPublisher} sets to the transaction's context
     */
    public void runActionsBeforeEvent(Object source) {
        TransactionBuffer buffer =
                hasSeenReactive() && source instanceof TransactionContext ? Transactions.current(source) : null;
        if (buffer != null) {
            buffer.addEviction(root.runEarly, Mono.empty());
        }
    }

    /** A context does not reveal its transaction, but that is among these. The others run theirs again at their end. */
    private void runActionsOfCommitting(End end) {
        if (end != End.COMMITTED) {
            return;
        }
        List<Consumer<End>> due = new ArrayList<>();
        synchronized (open) {
            committing.values().forEach(actions -> due.addAll(actions.values()));
        }
        due.forEach(action -> action.accept(end));
    }

    private void commits(Object transaction) {
        synchronized (open) {
            Map<Object, Consumer<End>> actions = open.remove(transaction);
            if (actions != null) {
                committing.put(transaction, actions);
            }
        }
    }

    private void begun(Object transaction, boolean readOnly) {
        used = true;
        if (!readOnly) {
            synchronized (open) {
                open.put(transaction, new HashMap<>());
            }
        }
    }

    private void ended(Object transaction, End end) {
        Map<Object, Consumer<End>> actions;
        synchronized (open) {
            actions = (open.containsKey(transaction) ? open : committing).remove(transaction);
        }
        if (actions != null) {
            actions.values().forEach(action -> action.accept(end));
        }
    }

    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    @Override
    public void setBeanFactory(BeanFactory beans) throws BeansException {
        BeanFactory parent = beans instanceof HierarchicalBeanFactory child ? child.getParentBeanFactory() : null;
        if (parent != null) {
            parent.getBeanProvider(TransactionTracker.class).ifAvailable(tracker -> root = tracker.root);
        }
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (Transactions.PRESENT) {
            Listener.attach(bean, root);
        }
        return bean;
    }

    /** A class of its own, since spring-tx is optional. */
    private record Listener(TransactionTracker tracker, boolean reactive) implements TransactionExecutionListener {

        /** The manager of an operator need not be a bean, and the interface does not expose it. */
        private static final PrivateField MANAGER = new PrivateField(
                "transactionManager",
                "savepoints and evictions in its transactions are missed unless its manager is a bean");

        static void attach(Object bean, TransactionTracker tracker) {
            boolean isSpringOperator = bean instanceof TransactionalOperator
                    && bean.getClass().getName().startsWith("org.springframework.")
                    && !bean.getClass().getName().contains("$");
            Object manager = isSpringOperator ? MANAGER.read(bean, Object.class) : bean;
            if (manager instanceof ConfigurableTransactionManager configurable) {
                List<TransactionExecutionListener> listeners =
                        new ArrayList<>(configurable.getTransactionExecutionListeners());
                Listener listener = new Listener(tracker, manager instanceof ReactiveTransactionManager);
                if (!listeners.contains(listener)) {
                    listeners.add(listener);
                    configurable.setTransactionExecutionListeners(listeners);
                }
            }
        }

        @Override
        public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
            if (reactive && failure == null) {
                tracker.begun(transaction, transaction.isReadOnly());
            }
        }

        @Override
        public void beforeCommit(TransactionExecution transaction) {
            tracker.commits(transaction);
        }

        @Override
        public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
            tracker.ended(transaction, failure == null ? End.COMMITTED : End.UNKNOWN);
        }

        /** After a cancellation, the enclosing transaction goes on while the rollback is in flight. */
        @Override
        public void beforeRollback(TransactionExecution transaction) {
            if (transaction.isNested()) {
                R2dbcSavepoints.rolledBack(transaction);
            }
        }

        @Override
        public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
            tracker.ended(transaction, failure == null ? End.ROLLED_BACK : End.UNKNOWN);
        }
    }
}
