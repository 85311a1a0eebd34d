package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The view of a state that is being merged. It is built incrementally behind the merge by filtering out hidden values.
 * Readers keep the previous view until it is complete.
 */
final class MergeView {

    private final VisibleEntries shown;
    private final StateMerge merge;

    /** Keys that will have hidden values. */
    private final HiddenKeys hidden = new HiddenKeys();

    /** Keys whose visibility may have changed since they were examined. */
    private final TreeSet<Bytes> changed = new TreeSet<>();

    /** Null until all keys are joined. */
    private @Nullable SortedTree<Siblings> entries;

    /** The next key to examine; null if there is none. */
    private @Nullable Bytes next;

    MergeView(VisibleEntries shown, StateMerge merge) {
        this.shown = shown;
        this.merge = merge;
    }

    HiddenKeys hidden() {
        return hidden;
    }

    SortedTree<Siblings> entries() {
        return entries == null ? merge.joined() : entries;
    }

    /** Records that an operation was applied to a key, or that the visibility of its values changed. */
    void changed(Bytes key) {
        if (entries != null) {
            changed.add(key);
        }
    }

    /**
     * Advances the merge and the view.
     *
     * @param candidates the keys that may have hidden values
     * @param keys the approximate number of keys to join
     * @return whether the merge can be completed before the next operation is applied
     */
    boolean step(HiddenKeys candidates, int keys, long now) {
        if (!merge.step(keys)) {
            return false;
        }
        if (entries == null) {
            entries = merge.joined();
            next = candidates.next(null);
        }
        look(changed, now);
        changed.clear();
        List<Bytes> some = new ArrayList<>();
        for (int left = Math.max(1, keys / StateMerge.SINGLE_KEY); left > 0 && next != null; left--) {
            some.add(next);
            next = candidates.next(next);
        }
        look(some, now);
        return next == null;
    }

    private void look(Collection<Bytes> keys, long now) {
        SortedTree<Siblings> joined = merge.joined();
        SortedTree<Siblings> before = entries();
        List<TreeChange<Siblings>> changes = new ArrayList<>();
        for (Bytes key : keys) {
            Siblings held = joined.get(key);
            Siblings visible = shown.visible(held, now);
            if (held != null && visible != held) {
                hidden.add(key, shown.removal(held, now));
            } else {
                hidden.remove(key);
            }
            if (visible != before.get(key)) {
                changes.add(new TreeChange<>(key, null, visible));
            }
        }
        entries = before.withAll(changes);
    }
}
