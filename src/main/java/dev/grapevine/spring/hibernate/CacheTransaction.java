package dev.grapevine.spring.hibernate;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.hibernate.SessionEventListener;
import org.hibernate.StatelessSession;
import org.hibernate.cache.spi.CacheTransactionSynchronization;
import org.hibernate.engine.spi.SharedSessionContractImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Collects the changes of a session's transaction, locks them before its commit, and publishes them at its end. It is
 * also a session listener, because a stateless session reports its completion only to those.
 */
final class CacheTransaction implements CacheTransactionSynchronization, SessionEventListener {

    /** Further changes invalidate their whole role. */
    static final int MAX_SLOTS = 4_096;

    /** They exist since Hibernate 7.2. */
    private static final boolean HAS_CALLBACKS =
            ClassUtils.hasMethod(SharedSessionContractImplementor.class, "getTransactionCompletionCallbacks");

    private final ChangeTracker tracker;
    private final SharedSessionContractImplementor session;
    private final SortedSet<Integer> changed = new TreeSet<>();
    private final List<CacheEntry> written = new ArrayList<>();
    private CacheEntry.Outcome outcome = new CacheEntry.Outcome();
    private SlotTable.@Nullable Lock lock;
    private long began;
    private boolean isJoined;
    private boolean acceptsProvisionalQuery;
    private boolean hasWritten;
    private boolean isListening;

    CacheTransaction(ChangeTracker tracker, SharedSessionContractImplementor session) {
        this.tracker = tracker;
        this.session = session;
        this.began = tracker.now();
    }

    static CacheTransaction of(SharedSessionContractImplementor session) {
        return (CacheTransaction) session.getCacheTransactionSynchronization();
    }

    /** Records a write that no cached value depends on. */
    void wrote() {
        listen();
        hasWritten = hasWritten || session.isTransactionInProgress();
    }

    void change(int roleSlot, int slot) {
        wrote();
        if (!hasWritten) {
            tracker.publishAndAwait(List.of(slot));
        } else if (!changed.contains(slot)) {
            int added = changed.size() < MAX_SLOTS ? slot : roleSlot;
            if (changed.add(added) && session instanceof StatelessSession) {
                lockBeforeCommit(added);
            }
        }
    }

    /** A stateless session does not call {@link #transactionCompleting}. */
    private void lockBeforeCommit(int slot) {
        if (!isJoined) {
            tracker.joinSpringTransaction(List.of(slot));
        } else if (changed.size() == 1 && HAS_CALLBACKS) {
            session.getTransactionCompletionCallbacks().registerCallback(committing -> transactionCompleting());
        }
    }

    /** Returns whether the application may have routed this session to a replica, as for a lazy load in a view. */
    private boolean isReadOnly() {
        return session.isDefaultReadOnly()
                || !session.isTransactionInProgress()
                || TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    }

    /** A transaction on the primary must not get what another one has just read from a replica. */
    private boolean acceptsProvisional(CacheEntry entry) {
        return !entry.isFromReadOnly || isReadOnly();
    }

    /** Records the cached query whose tables Hibernate checks next. */
    void foundQuery(CacheEntry entry) {
        acceptsProvisionalQuery = acceptsProvisional(entry);
    }

    /** Returns the timestamp up to which the queries of a table are outdated. */
    long cutoff(int tableSlot) {
        return hasChanged(tableSlot)
                ? Long.MAX_VALUE
                : tracker.slots.cutoff(tableSlot, acceptsProvisionalQuery, tracker.nanos());
    }

    private boolean hasChanged(int slot) {
        return changed.contains(slot);
    }

    /** Returns whether a current entry is what this transaction would read from the database. */
    boolean mayRead(CacheEntry entry) {
        return began > tracker.slots.lastChange(entry)
                && (!tracker.slots.isProvisional(entry) || acceptsProvisional(entry))
                && !hasChanged(entry.slot)
                && !hasChanged(entry.roleSlot)
                && (entry.outcome == outcome || !entry.isPending());
    }

    CacheEntry entryOf(Object value, int roleSlot, int slot) {
        listen();
        CacheEntry entry = new CacheEntry(value, roleSlot, slot, outcome, hasWritten, began);
        entry.isFromReadOnly = isReadOnly();
        return entry;
    }

    /** Lets a value that this transaction has committed outlast its own change. */
    void keep(CacheEntry entry) {
        if (hasChanged(entry.slot) && !hasChanged(entry.roleSlot)) {
            written.add(entry);
        }
    }

    private void listen() {
        if (!isListening) {
            isListening = true;
            session.getEventListenerManager().addListener(this);
        }
    }

    @Override
    public long getCachingTimestamp() {
        return began;
    }

    @Override
    public void transactionJoined() {
        end();
        isJoined = true;
        outcome = new CacheEntry.Outcome();
        began = tracker.now();
    }

    @Override
    public void transactionCompleting() {
        if (lock == null && !changed.isEmpty()) {
            lock = tracker.lock(changed);
        }
    }

    @Override
    public void transactionCompleted(boolean successful) {}

    /** Publishes also after a failure, because a commit that timed out may have succeeded. */
    @Override
    public void transactionCompletion(boolean successful) {
        if (!changed.isEmpty()) {
            tracker.commit(lock, changed, written);
        }
        lock = null;
        outcome.isCommitted = successful;
        outcome.isRolledBack = !successful;
        outcome = new CacheEntry.Outcome();
        changed.clear();
        written.clear();
        hasWritten = false;
    }

    /** The completion is not reported if one of its callbacks throws, or if the connection is the application's. */
    @Override
    public void end() {
        if (hasWritten) {
            if (lock == null && !changed.isEmpty()) {
                tracker.publishAndAwait(List.copyOf(changed));
                changed.clear();
            }
            transactionCompletion(false);
        }
    }
}
