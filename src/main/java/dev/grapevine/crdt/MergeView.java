package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What readers are to see of a state that is being merged. It is put together in steps behind the merge, by leaving out what is not
 * to be seen; until all of it is there readers see what they saw.
 */
final class MergeView {

    private final VisibleEntries shown;
    private final StateMerge merge;

    /** Keys that will hold more than is shown. */
    private final HiddenKeys hidden = new HiddenKeys();

    /** Keys that may be seen otherwise than when they were looked at. */
    private final TreeSet<Bytes> changed = new TreeSet<>();

    /** Null until all keys are joined. */
    private @Nullable SortedTree<Siblings> entries;

    /** The key to be looked at next; null if there is none. */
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

    /** An operation was applied to a key, or its values are seen otherwise. */
    void changed(Bytes key) {
        if (entries != null) {
            changed.add(key);
        }
    }

    /**
     * Goes on.
     *
     * @param candidates the keys that may hold more than is to be shown
     * @param keys about how many may be joined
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
