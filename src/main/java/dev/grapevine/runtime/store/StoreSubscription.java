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
 * One watcher of a store: walks through the keys that are there, and then hands out changes, the latest of each key, in the
 * order in which keys first changed. A state that was taken in takes its turn among them: then the watcher walks through what
 * differs from the version before. A change of a key that a walk has yet to reach is told when the walk gets there.
 *
 * <p>It always knows which write of a key its subscriber was told of last, see {@link #deliveredWrite}. So no write is told twice, and no
 * removal of a key that the subscriber never saw.
 *
 * <p>What waits for a slow subscriber is an object for each key that changed on its own. While it has yet to be told of a state
 * that was taken in, two earlier versions of the tree are held too, whose nodes are mostly those of the present one.
 */
final class StoreSubscription extends StoreWatcher<Change> {

    /** The differences between what the subscriber was told and what the store held when the walk began. */
    private static final class Scan {
        private final SortedTree<Siblings> base;
        private final SortedTree<Siblings> target;
        private @Nullable Iterator<TreeChange<Siblings>> differences;

        Scan(SortedTree<Siblings> base, SortedTree<Siblings> target) {
            this.base = base;
            this.target = target;
        }

        /** The next difference, or null at the end; on the subscriber's thread, without the lock, since the search may take long. */
        @Nullable TreeChange<Siblings> next() {
            if (differences == null) {
                differences = target.changesSince(base);
            }
            return differences.hasNext() ? differences.next() : null;
        }

        @SuppressWarnings("ReferenceEquality") // versions share what did not change
        boolean differsAt(Bytes key) {
            return base.get(key) != target.get(key);
        }
    }

    private final Consumer<StoreWatcher<?>> unregister;
    private final @Nullable Bytes keyFilter;
    private final boolean includeSiblings;

    /** What the store holds, as of the last step that this subscription was told of. */
    private SortedTree<Siblings> entries;

    /** The keys that changed on their own, each with the write of which the subscriber was told, if any. */
    private final Map<Bytes, @Nullable Object> pending = new LinkedHashMap<>();

    /** Who removed keys of which the subscriber was told. */
    private final Map<Bytes, Origin> removers = new HashMap<>();

    /** Who handed over the last state. */
    private @Nullable Origin syncSource;

    /** What the subscriber was told, if that is still to be compared with the store as a whole. */
    private @Nullable SortedTree<Siblings> diffBase;

    private boolean isInitialScan = true;
    private @Nullable Scan scan;

    /** The last key that the present walk has reached. */
    private @Nullable Bytes cursor;

    /** Found when it was asked whether anything waits; on the subscriber's thread only. */
    private @Nullable Change prefetched;

    /**
     * A subscription that begins with all that is there.
     *
     * @param entries what the store holds
     * @param keyFilter the one key that is wanted, or null for all
     * @param includeSiblings whether a change of concurrent writes that are not shown is told too
     * @param unregister called when it is over
     */
    StoreSubscription(
            SortedTree<Siblings> entries,
            @Nullable Bytes keyFilter,
            boolean includeSiblings,
            CoreSubscriber<? super Change> actual,
            Scheduler delivery,
            Consumer<StoreWatcher<?>> unregister) {
        super(actual, delivery);
        this.keyFilter = keyFilter;
        this.includeSiblings = includeSiblings;
        this.entries = filter(entries);
        this.unregister = unregister;
    }

    /** What this subscriber wants to see of a version. */
    private SortedTree<Siblings> filter(SortedTree<Siblings> version) {
        return keyFilter == null ? version : SortedTree.<Siblings>empty().with(keyFilter, version.get(keyFilter));
    }

    @Override
    synchronized void changed(SortedTree<Siblings> current, List<Effect> changes) {
        for (int i = 0; i < changes.size(); i++) {
            Effect change = changes.get(i);
            if (change instanceof Effect.StoreChanged single) {
                if (keyFilter == null || keyFilter.equals(single.key())) {
                    changed(single.key(), single.value() == null ? single.writer() : null);
                }
            } else if (change instanceof Effect.StoreFilled filled) {
                syncSource = filled.from();
                boolean isAllAhead = isInitialScan && cursor == null;
                if (diffBase == null && !isAllAhead) {
                    diffBase = filter(filled.before());
                }
            }
        }
        entries = filter(current);
        for (int i = 0; i < changes.size(); i++) {
            if (changes.get(i) instanceof Effect.StoreChanged single && single.value() == null) {
                dropUndelivered(single.key());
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

    /** A key that came and went while its subscriber was busy takes no room. */
    private void dropUndelivered(Bytes key) {
        if (diffBase == null && pending.containsKey(key) && pending.get(key) == null && entries.get(key) == null) {
            pending.remove(key);
        }
    }

    /** Whether the present walk has yet to reach a key. */
    private boolean isAhead(Bytes key) {
        return (cursor == null || key.compareTo(cursor) > 0)
                && (isInitialScan || (scan != null && scan.differsAt(key)));
    }

    /** The write of a key of which the subscriber was told, or null if it knows of none. */
    private @Nullable Object deliveredWrite(Bytes key) {
        if (pending.containsKey(key)) {
            return pending.get(key);
        } else if (isAhead(key)) {
            return scan == null ? null : writeId(scan.base.get(key));
        }
        return writeId((diffBase == null ? entries : diffBase).get(key));
    }

    /** What tells whether a subscriber knows what a key holds: the write that is shown, or all of them. */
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
        Change change = prefetched == null ? poll() : prefetched;
        prefetched = null;
        if (change == null) {
            return 0;
        }
        next(change);
        return 1;
    }

    private @Nullable Change poll() {
        while (true) {
            TreeChange<Siblings> difference = scan == null ? null : scan.next();
            synchronized (this) {
                Bytes key = difference == null ? nextKey() : difference.key();
                Change change = key == null ? null : visit(key);
                if (change != null || (key == null && scan == null)) {
                    return change;
                }
            }
        }
    }

    /** The next key to look at when no walk goes on, or null if there is none, or another walk has begun. */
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

    /** Tells a key as it now is, unless the subscriber knows that. */
    @SuppressWarnings("ReferenceEquality") // versions share what did not change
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

    /** Whether the write that is shown has another value than before, as it has only where this member held a wrong one. */
    private boolean isRepaired(Bytes key, @Nullable Siblings current) {
        Siblings before = scan == null ? null : scan.base.get(key);
        return before != null
                && current != null
                && !before.winner().value().equals(current.winner().value());
    }

    @Override
    protected boolean isEmpty() {
        if (prefetched == null) {
            prefetched = poll(); // asked only when no more comes, so it does not grow old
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
