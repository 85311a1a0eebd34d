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
 * <p>It always knows which write of a key its subscriber was told of last, see {@link #told}. So no write is told twice, and no
 * removal of a key that the subscriber never saw.
 *
 * <p>What waits for a slow subscriber is an object for each key that changed on its own. While it has yet to be told of a state
 * that was taken in, two earlier versions of the tree are held too, whose nodes are mostly those of the present one.
 */
final class StoreSubscription extends StoreWatcher<Change> {

    /** The differences between what the subscriber was told and what the store held when the walk began. */
    private static final class Walk {
        private final SortedTree<Siblings> told;
        private final SortedTree<Siblings> target;
        private @Nullable Iterator<TreeChange<Siblings>> differences;

        Walk(SortedTree<Siblings> told, SortedTree<Siblings> target) {
            this.told = told;
            this.target = target;
        }

        /** The next difference, or null at the end; on the subscriber's thread, without the lock, since the search may take long. */
        @Nullable TreeChange<Siblings> next() {
            if (differences == null) {
                differences = target.changesSince(told);
            }
            return differences.hasNext() ? differences.next() : null;
        }

        @SuppressWarnings("ReferenceEquality") // versions share what did not change
        boolean finds(Bytes key) {
            return told.get(key) != target.get(key);
        }
    }

    private final Consumer<StoreWatcher<?>> leave;
    private final @Nullable Bytes only;
    private final boolean ofSiblings;

    /** What the store holds, as of the last step that this subscription was told of. */
    private SortedTree<Siblings> entries;

    /** The keys that changed on their own, each with the write of which the subscriber was told, if any. */
    private final Map<Bytes, @Nullable Object> waiting = new LinkedHashMap<>();

    /** Who removed keys of which the subscriber was told. */
    private final Map<Bytes, Origin> removers = new HashMap<>();

    /** Who handed over the last state. */
    private @Nullable Origin filledFrom;

    /** What the subscriber was told, if that is still to be compared with the store as a whole. */
    private @Nullable SortedTree<Siblings> toCompare;

    private boolean isFirstWalk = true;
    private @Nullable Walk walk;

    /** The last key that the present walk has reached. */
    private @Nullable Bytes cursor;

    /** Found when it was asked whether anything waits; on the subscriber's thread only. */
    private @Nullable Change found;

    /**
     * A subscription that begins with all that is there.
     *
     * @param entries what the store holds
     * @param only the one key that is wanted, or null for all
     * @param ofSiblings whether a change of concurrent writes that are not shown is told too
     * @param leave called when it is over
     */
    StoreSubscription(
            SortedTree<Siblings> entries,
            @Nullable Bytes only,
            boolean ofSiblings,
            CoreSubscriber<? super Change> actual,
            Scheduler delivery,
            Consumer<StoreWatcher<?>> leave) {
        super(actual, delivery);
        this.only = only;
        this.ofSiblings = ofSiblings;
        this.entries = wanted(entries);
        this.leave = leave;
    }

    /** What this subscriber wants to see of a version. */
    private SortedTree<Siblings> wanted(SortedTree<Siblings> version) {
        return only == null ? version : SortedTree.<Siblings>empty().with(only, version.get(only));
    }

    @Override
    synchronized void changed(SortedTree<Siblings> now, List<Effect> changes) {
        for (int i = 0; i < changes.size(); i++) {
            Effect change = changes.get(i);
            if (change instanceof Effect.StoreChanged single) {
                if (only == null || only.equals(single.key())) {
                    changed(single.key(), single.value() == null ? single.writer() : null);
                }
            } else if (change instanceof Effect.StoreFilled filled) {
                filledFrom = filled.from();
                boolean isAllAhead = isFirstWalk && cursor == null;
                if (toCompare == null && !isAllAhead) {
                    toCompare = wanted(filled.before());
                }
            }
        }
        entries = wanted(now);
        for (int i = 0; i < changes.size(); i++) {
            if (changes.get(i) instanceof Effect.StoreChanged single && single.value() == null) {
                forgetUnseen(single.key());
            }
        }
    }

    private void changed(Bytes key, @Nullable Origin remover) {
        if (toCompare == null && !isAhead(key) && !waiting.containsKey(key)) {
            waiting.put(key, write(entries.get(key)));
        }
        if (remover == null) {
            removers.remove(key);
        } else if (told(key) != null) {
            removers.put(key, remover);
        }
    }

    /** A key that came and went while its subscriber was busy takes no room. */
    private void forgetUnseen(Bytes key) {
        if (toCompare == null && waiting.containsKey(key) && waiting.get(key) == null && entries.get(key) == null) {
            waiting.remove(key);
        }
    }

    /** Whether the present walk has yet to reach a key. */
    private boolean isAhead(Bytes key) {
        return (cursor == null || key.compareTo(cursor) > 0) && (isFirstWalk || (walk != null && walk.finds(key)));
    }

    /** The write of a key of which the subscriber was told, or null if it knows of none. */
    private @Nullable Object told(Bytes key) {
        if (waiting.containsKey(key)) {
            return waiting.get(key);
        } else if (isAhead(key)) {
            return walk == null ? null : write(walk.told.get(key));
        }
        return write((toCompare == null ? entries : toCompare).get(key));
    }

    /** What tells whether a subscriber knows what a key holds: the write that is shown, or all of them. */
    private @Nullable Object write(@Nullable Siblings held) {
        if (held == null) {
            return null;
        }
        return ofSiblings
                ? held.all().stream().map(Sibling::dot).toList()
                : held.winner().dot();
    }

    @Override
    protected long emit(long most) {
        Change change = found == null ? poll() : found;
        found = null;
        if (change == null) {
            return 0;
        }
        next(change);
        return 1;
    }

    private @Nullable Change poll() {
        while (true) {
            TreeChange<Siblings> difference = walk == null ? null : walk.next();
            synchronized (this) {
                Bytes key = difference == null ? following() : difference.key();
                Change change = key == null ? null : reach(key);
                if (change != null || (key == null && walk == null)) {
                    return change;
                }
            }
        }
    }

    /** The next key to look at when no walk goes on, or null if there is none, or another walk has begun. */
    private @Nullable Bytes following() {
        walk = null;
        if (isFirstWalk) {
            Bytes next = after(cursor, toCompare == null ? entries : toCompare);
            if (next != null) {
                return next;
            }
            isFirstWalk = false;
        }
        cursor = null;
        if (!waiting.isEmpty()) {
            return waiting.keySet().iterator().next();
        }
        if (toCompare == null) {
            removers.clear();
        } else {
            walk = new Walk(toCompare, entries);
            toCompare = null;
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
    private @Nullable Change reach(Bytes key) {
        Object told = told(key);
        if (waiting.containsKey(key)) {
            waiting.remove(key);
        } else {
            cursor = key;
        }
        Siblings now = entries.get(key);
        if (toCompare != null && toCompare.get(key) != now) {
            toCompare = toCompare.with(key, now);
        }
        Origin remover = removers.remove(key);
        if (Objects.equals(told, write(now)) && !isMended(key, now)) {
            return null;
        } else if (now == null) {
            return new Change(key, null, Objects.requireNonNull(remover == null ? filledFrom : remover), false);
        }
        return new Change(key, now, now.winner().dot().origin(), told == null);
    }

    /** Whether the write that is shown has another value than before, as it has only where this member held a wrong one. */
    private boolean isMended(Bytes key, @Nullable Siblings now) {
        Siblings before = walk == null ? null : walk.told.get(key);
        return before != null
                && now != null
                && !before.winner().value().equals(now.winner().value());
    }

    @Override
    protected boolean isEmpty() {
        if (found == null) {
            found = poll(); // asked only when no more comes, so it does not grow old
        }
        return found == null;
    }

    @Override
    protected synchronized void clear() {
        waiting.clear();
        removers.clear();
        toCompare = null;
        walk = null;
        found = null;
    }

    @Override
    protected void onCancel() {
        leave.accept(this);
    }

    @Override
    protected @Nullable Throwable failure() {
        return null;
    }
}
