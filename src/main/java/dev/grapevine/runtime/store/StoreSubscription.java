package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TreeChange;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.store.StoreView.Change;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.CoreSubscriber;
import reactor.core.scheduler.Scheduler;

/**
 * A conflating subscription to a store's changes. It scans the existing keys, and then emits the latest change of each
 * key, in the order in which the keys first changed. A state transfer is queued like a change, and is emitted by
 * scanning its differences from the previous version. A change to a key that a scan has not reached yet is emitted when
 * the scan gets there.
 *
 * <p>The subscription can always determine which write of a key it delivered last, see {@link #deliveredWrite}. It
 * therefore never emits a write twice, nor the removal of a key that the subscriber has not seen.
 *
 * <p>A slow subscriber costs one object per individually changed key. While a state transfer is undelivered, up to two
 * earlier versions of the tree are retained as well, which share most of their nodes with the current one.
 */
final class StoreSubscription extends StoreWatcher<Change> {

    /** Iterates over the differences between the delivered version and the store's version at the start of the scan. */
    private static final class Scan {
        private final SortedTree<Siblings> base;
        private final SortedTree<Siblings> target;
        private @Nullable Iterator<TreeChange<Siblings>> differences;

        Scan(SortedTree<Siblings> base, SortedTree<Siblings> target) {
            this.base = base;
            this.target = target;
        }

        /**
         * Returns the next difference, or null at the end. Runs on the subscriber's thread without the lock, because
         * the search may be slow.
         */
        @Nullable TreeChange<Siblings> next() {
            if (differences == null) {
                differences = target.changesSince(base);
            }
            return differences.hasNext() ? differences.next() : null;
        }

        @SuppressWarnings("ReferenceEquality") // versions share unchanged values
        boolean differsAt(Bytes key) {
            return base.get(key) != target.get(key);
        }
    }

    private final Consumer<StoreWatcher<?>> unregister;
    private final boolean includeSiblings;

    /** The watched entries as of the last step reported to this subscription. */
    private SortedTree<Siblings> entries;

    /** The keys that changed individually, each with the write that was last delivered, or null if there is none. */
    private final Map<Bytes, @Nullable Object> pending = new LinkedHashMap<>();

    /** The member that removed each key that the subscriber still knows. */
    private final Map<Bytes, Origin> removers = new HashMap<>();

    /** The sender of the last state transfer. */
    private @Nullable Origin syncSource;

    /** The delivered version, if it has yet to be compared with the store after a state transfer. */
    private @Nullable SortedTree<Siblings> diffBase;

    private boolean isInitialScan = true;
    /** Whether {@link Change#END_OF_SNAPSHOT} is still to be emitted. */
    private boolean marksEnd;

    private @Nullable WatchBarrier barrier;

    private @Nullable Scan scan;

    /** The last key that the current scan has visited. */
    private @Nullable Bytes cursor;

    /** A change that {@link #isEmpty} has polled ahead. Accessed only on the subscriber's thread. */
    private @Nullable Change prefetched;

    /**
     * Creates a subscription that starts with the existing entries.
     *
     * @param entries the current entries of the watched range
     * @param includeSiblings whether to emit a change that affects only the losing concurrent writes
     * @param unregister called when the subscription ends
     */
    StoreSubscription(
            SortedTree<Siblings> entries,
            boolean includeSiblings,
            CoreSubscriber<? super Change> actual,
            Scheduler delivery,
            Consumer<StoreWatcher<?>> unregister) {
        super(actual, delivery);
        this.includeSiblings = includeSiblings;
        this.entries = entries;
        this.unregister = unregister;
    }

    /** Makes this subscription emit {@link Change#END_OF_SNAPSHOT} after the existing entries. */
    StoreSubscription markingEnd() {
        marksEnd = true;
        barrier = actual().currentContext().getOrDefault(WatchBarrier.class, null);
        if (barrier != null) {
            barrier.attach(this);
        }
        return this;
    }

    @Override
    synchronized void changed(SortedTree<Siblings> current, List<Effect> changes) {
        for (int i = 0; i < changes.size(); i++) {
            Effect change = changes.get(i);
            if (change instanceof Effect.StoreChanged batch) {
                for (Effect.StoreChanged.Change single : batch.changes()) {
                    changed(single.key(), single.value() == null ? single.writer() : null);
                }
            } else if (change instanceof Effect.StateMerged filled) {
                syncSource = filled.from();
                boolean isAllAhead = isInitialScan && cursor == null;
                if (diffBase == null && !isAllAhead) {
                    diffBase = filled.before();
                }
            }
        }
        entries = current;
        for (int i = 0; i < changes.size(); i++) {
            if (changes.get(i) instanceof Effect.StoreChanged batch) {
                for (Effect.StoreChanged.Change single : batch.changes()) {
                    if (single.value() == null) {
                        dropUndelivered(single.key());
                    }
                }
            }
        }
    }

    private void changed(Bytes key, @Nullable Origin remover) {
        if (diffBase == null && !isAhead(key) && !pending.containsKey(key)) {
            pending.put(key, writeId(entries.get(key)));
        }
        if (remover == null) {
            removers.remove(key);
        } else if (deliveredWrite(key) != null) {
            removers.put(key, remover);
        }
    }

    /** Drops a key that was added and removed before it could be delivered, so that it takes no memory. */
    private void dropUndelivered(Bytes key) {
        if (diffBase == null && pending.containsKey(key) && pending.get(key) == null && entries.get(key) == null) {
            pending.remove(key);
        }
    }

    /** Returns whether the current scan has yet to reach a key. */
    private boolean isAhead(Bytes key) {
        return (cursor == null || key.compareTo(cursor) > 0)
                && (isInitialScan || (scan != null && scan.differsAt(key)));
    }

    /**
     * Returns the id of the write that was last delivered for a key, or null if the subscriber knows no value of it.
     */
    private @Nullable Object deliveredWrite(Bytes key) {
        if (pending.containsKey(key)) {
            return pending.get(key);
        } else if (isAhead(key)) {
            return scan == null ? null : writeId(scan.base.get(key));
        }
        return writeId((diffBase == null ? entries : diffBase).get(key));
    }

    /** Identifies the state of a key: by the winner's dot, or by all dots if siblings are included. */
    private @Nullable Object writeId(@Nullable Siblings siblings) {
        if (siblings == null) {
            return null;
        }
        return includeSiblings
                ? siblings.all().stream().map(Sibling::dot).toList()
                : siblings.winner().dot();
    }

    @Override
    protected long emit(long max) {
        int waiters = barrier == null ? 0 : barrier.waiters(); // one that comes later may need a later change
        Change change = prefetched == null ? poll() : prefetched;
        prefetched = null;
        if (change != null) {
            next(change);
            return 1;
        }
        if (barrier != null && waiters > 0) {
            barrier.take(waiters).forEach(waiter -> runApart(waiter::success));
        }
        return 0;
    }

    /** Returns whether the subscriber has returned from handling the last change. */
    synchronized boolean isCaughtUp() {
        return !isInitialScan && pending.isEmpty() && diffBase == null && scan == null && !isDraining();
    }

    private @Nullable Change poll() {
        while (true) {
            TreeChange<Siblings> difference = scan == null ? null : scan.next();
            synchronized (this) {
                Bytes key = difference == null ? nextKey() : difference.key();
                if (marksEnd && !isInitialScan) {
                    marksEnd = false;
                    return Change.END_OF_SNAPSHOT;
                }
                Change change = key == null ? null : visit(key);
                if (change != null || (key == null && scan == null)) {
                    return change;
                }
            }
        }
    }

    /** Returns the next key to visit outside a diff scan, or null if there is none or such a scan has just started. */
    private @Nullable Bytes nextKey() {
        scan = null;
        if (isInitialScan) {
            Bytes next = after(cursor, diffBase == null ? entries : diffBase);
            if (next != null) {
                return next;
            }
            isInitialScan = false;
        }
        cursor = null;
        if (!pending.isEmpty()) {
            return pending.keySet().iterator().next();
        }
        if (diffBase == null) {
            removers.clear();
        } else {
            scan = new Scan(diffBase, entries);
            diffBase = null;
        }
        return null;
    }

    private static @Nullable Bytes after(@Nullable Bytes cursor, SortedTree<Siblings> tree) {
        Iterator<Map.Entry<Bytes, Siblings>> entries = tree.iterator(cursor);
        while (entries.hasNext()) {
            Bytes key = entries.next().getKey();
            if (cursor == null || !key.equals(cursor)) {
                return key;
            }
        }
        return null;
    }

    /** Returns the current state of a key as a change, or null if the subscriber already has it. */
    @SuppressWarnings("ReferenceEquality") // versions share unchanged values
    private @Nullable Change visit(Bytes key) {
        Object delivered = deliveredWrite(key);
        if (pending.containsKey(key)) {
            pending.remove(key);
        } else {
            cursor = key;
        }
        Siblings current = entries.get(key);
        if (diffBase != null && diffBase.get(key) != current) {
            diffBase = diffBase.with(key, current);
        }
        Origin remover = removers.remove(key);
        if (Objects.equals(delivered, writeId(current)) && !isRepaired(key, current)) {
            return null;
        } else if (current == null) {
            return new Change(key, null, Objects.requireNonNull(remover == null ? syncSource : remover), false);
        }
        return new Change(key, current, current.winner().dot().origin(), delivered == null);
    }

    /**
     * Returns whether the winning write has a different value than before. Under the same dot, that happens only if
     * this member held a wrong value that was repaired.
     */
    private boolean isRepaired(Bytes key, @Nullable Siblings current) {
        Siblings before = scan == null ? null : scan.base.get(key);
        return before != null
                && current != null
                && !before.winner().value().equals(current.winner().value());
    }

    @Override
    protected boolean isEmpty() {
        if (prefetched == null) {
            prefetched = poll(); // called only after the last change, so this cannot become stale
        }
        return prefetched == null;
    }

    @Override
    protected synchronized void clear() {
        pending.clear();
        removers.clear();
        diffBase = null;
        scan = null;
        prefetched = null;
    }

    @Override
    protected void onCancel() {
        unregister.accept(this);
    }

    @Override
    protected @Nullable Throwable failure() {
        return null;
    }
}
