package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A write buffer for a {@link SortedTree} whose versions are only read occasionally. Changes are applied in batches, so
 * that shared paths are copied once. Most changes arrive in key order, which makes sorting a batch cheaper than keeping
 * the buffer sorted.
 *
 * @param <V> type of the values
 */
final class BufferedTree<V> {

    /** The number of buffered changes that triggers a flush. */
    private static final int MAX_BUFFERED = 1024;

    private final Map<Bytes, TreeChange<V>> changed = new LinkedHashMap<>();
    private final int maxBuffered;
    private SortedTree<V> version;

    BufferedTree(SortedTree<V> version) {
        this(version, MAX_BUFFERED);
    }

    BufferedTree(SortedTree<V> version, int maxBuffered) {
        this.maxBuffered = maxBuffered;
        this.version = version;
    }

    /** Flushes the buffer and returns the current tree. */
    SortedTree<V> version() {
        if (!changed.isEmpty()) {
            List<TreeChange<V>> changes = new ArrayList<>(changed.values());
            changes.sort(Comparator.comparing(TreeChange::key));
            version = version.withAll(changes);
            changed.clear();
        }
        return version;
    }

    /** Replaces the tree and discards the buffer. */
    void replace(SortedTree<V> other) {
        changed.clear();
        version = other;
    }

    @Nullable V get(Bytes key) {
        TreeChange<V> change = changed.get(key);
        return change == null ? version.get(key) : change.after();
    }

    /** Sets the value of a key; null removes it. */
    void put(Bytes key, @Nullable V value) {
        changed.put(key, new TreeChange<>(key, null, value));
        if (changed.size() == maxBuffered) {
            version();
        }
    }
}
