package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Iterates in key order over the keys that differ between two versions of a tree. Shared subtrees are skipped, so the
 * cost depends on the number of changes, not on the size.
 */
final class TreeDiffIterator<V> implements Iterator<TreeChange<V>> {

    private final TreeCursor<V> earlier;
    private final TreeCursor<V> later;
    private @Nullable TreeChange<V> next;

    TreeDiffIterator(TreeNode<V> earlier, TreeNode<V> later) {
        this.earlier = new TreeCursor<>(earlier, null);
        this.later = new TreeCursor<>(later, null);
        this.next = find();
    }

    @SuppressWarnings("ReferenceEquality") // versions share the keys and values that did not change
    private @Nullable TreeChange<V> find() {
        while (true) {
            earlier.skipSharedEntries(later);
            skipShared();
            byte[] was = earlier.key();
            byte[] is = later.key();
            if (was == null && is == null) {
                return null;
            }
            int order = was == is ? 0 : was == null ? 1 : is == null ? -1 : Arrays.compareUnsigned(was, is);
            V before = order <= 0 ? taken(earlier) : null;
            V after = order >= 0 ? taken(later) : null;
            if (before != after) {
                return new TreeChange<>(Bytes.wrap(Objects.requireNonNull(order <= 0 ? was : is)), before, after);
            }
        }
    }

    private static <V> V taken(TreeCursor<V> cursor) {
        V value = cursor.value();
        cursor.skip();
        return value;
    }

    /**
     * Advances until both cursors are at an entry. The taller subtree is opened first, so that both cursors reach a
     * shared subtree at the same time.
     */
    @SuppressWarnings("ReferenceEquality") // versions share the subtrees that did not change
    private void skipShared() {
        TreeNode<V> was = earlier.subtree();
        TreeNode<V> is = later.subtree();
        while (was != null || is != null) {
            if (was == is) {
                earlier.skip();
                later.skip();
            } else if (was != null && (is == null || was.height >= is.height)) {
                earlier.open(was);
            } else if (is != null) {
                later.open(is);
            }
            was = earlier.subtree();
            is = later.subtree();
        }
    }

    /** Returns the number of nodes opened in both trees. */
    int visited() {
        return earlier.opened() + later.opened();
    }

    @Override
    public boolean hasNext() {
        return next != null;
    }

    @Override
    public TreeChange<V> next() {
        TreeChange<V> found = next;
        if (found == null) {
            throw new NoSuchElementException();
        }
        next = find();
        return found;
    }
}
