package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A {@link SortedTree} whose versions nobody looks at but now and then. What has changed since is put in together, which copies the
 * common path once. Most comes in the order of the keys, so to sort it then takes less time than to keep it sorted.
 *
 * @param <V> type of the values
 */
final class BufferedTree<V> {

    /** From how many changes on they are put in unasked. */
    private static final int MOST_CHANGED = 1024;

    private final Map<Bytes, TreeChange<V>> changed = new LinkedHashMap<>();
    private SortedTree<V> version;

    BufferedTree(SortedTree<V> version) {
        this.version = version;
    }

    /** The tree as it is now. */
    SortedTree<V> version() {
        if (!changed.isEmpty()) {
            List<TreeChange<V>> changes = new ArrayList<>(changed.values());
            changes.sort(Comparator.comparing(TreeChange::key));
            version = version.withAll(changes);
            changed.clear();
        }
        return version;
    }

    /** Another tree takes the place of this one. */
    void replace(SortedTree<V> other) {
        changed.clear();
        version = other;
    }

    @Nullable V get(Bytes key) {
        TreeChange<V> change = changed.get(key);
        return change == null ? version.get(key) : change.after();
    }

    /** Changes what a key holds; null removes it. */
    void put(Bytes key, @Nullable V value) {
        changed.put(key, new TreeChange<>(key, null, value));
        if (changed.size() == MOST_CHANGED) {
            version();
        }
    }
}
