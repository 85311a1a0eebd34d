package dev.grapevine.spring.hibernate;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.hibernate.SessionEventListener;
import org.hibernate.cache.spi.CacheTransactionSynchronization;
import org.hibernate.engine.spi.SharedSessionContractImplementor;

/**
 * Collects the changes of a session's transaction, and publishes them at its end. It is also a session listener, because
 * a stateless session reports its completion only to those.
 */
final class CacheTransaction implements CacheTransactionSynchronization, SessionEventListener {

    /** Further changes invalidate their whole role. */
    static final int MAX_SLOTS = 4_096;

    private final ChangeTracker tracker;
    private final SharedSessionContractImplementor session;
    private final SortedSet<Integer> changed = new TreeSet<>();
    private final List<CacheEntry> written = new ArrayList<>();
    private CacheEntry.Outcome outcome = new CacheEntry.Outcome();
    private long began;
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
            changed.add(changed.size() < MAX_SLOTS ? slot : roleSlot);
        }
    }

    boolean hasChanged(int slot) {
        return changed.contains(slot);
    }

    /** Returns whether a current entry is what this transaction would read from the database. */
    boolean mayRead(CacheEntry entry) {
        return began > tracker.lastChange(entry)
                && !hasChanged(entry.slot)
                && !hasChanged(entry.roleSlot)
                && (entry.outcome == outcome || !entry.isPending());
    }

    CacheEntry entryOf(Object value, int roleSlot, int slot) {
        listen();
        return new CacheEntry(value, roleSlot, slot, outcome, hasWritten, began);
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
        outcome = new CacheEntry.Outcome();
        began = tracker.now();
    }

    @Override
    public void transactionCompleting() {}

    @Override
    public void transactionCompleted(boolean successful) {}

    /** Publishes also after a failure, because a commit that timed out may have succeeded. */
    @Override
    public void transactionCompletion(boolean successful) {
        boolean hasChanges = !changed.isEmpty();
        if (hasChanges) {
            tracker.publish(List.copyOf(changed), written);
        }
        outcome.isCommitted = successful;
        outcome.isRolledBack = !successful;
        outcome = new CacheEntry.Outcome();
        changed.clear();
        written.clear();
        hasWritten = false;
        if (hasChanges) {
            tracker.awaitPeers();
        }
    }

    /** The completion is not reported if one of its callbacks throws, or if the connection is the application's. */
    @Override
    public void end() {
        if (hasWritten) {
            if (!changed.isEmpty()) {
                tracker.publishAndAwait(List.copyOf(changed));
                changed.clear();
            }
            transactionCompletion(false);
        }
    }
}
