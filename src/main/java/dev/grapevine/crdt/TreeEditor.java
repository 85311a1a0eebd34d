package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Derives versions of a {@link SortedTree}. It is a transient, as in Clojure: the first change of a node after a
 * {@link #version()} copies the node, and later ones edit that copy in place. A batch of changes therefore copies each
 * path once, and a node that is reachable from a version never changes.
 *
 * <p>The editor stays at the leaf of its last search, so that a write after a read, or a run of keys in order, does not
 * search from the root again. Not thread-safe, even for reads.
 *
 * @param <V> type of the values
 */
@SuppressWarnings("ReferenceEquality") // nodes, keys and values are shared by reference
public final class TreeEditor<V> {

    /** Enough for {@link Integer#MAX_VALUE} entries in nodes of the minimum width. */
    private static final int MAX_LEVELS = 11;

    private Measure<V> measure;
    private TreeNode<V> root;

    /** The current version. The first change drops it, so that the replaced values can be collected. */
    private @Nullable SortedTree<V> version;

    /** Marks the nodes that were created since the last version; null if nothing has changed. */
    private @Nullable Object owner;

    /** The position of the last search in the node of each height. */
    private final byte[] path = new byte[MAX_LEVELS];

    /** The leaf that {@link #path} leads to; null if the shape of the tree has changed since the search. */
    private @Nullable TreeNode<V> leaf;

    private boolean isLastLeaf;

    /** The key of the last search. */
    private byte @Nullable [] sought;

    /** Whether the path ends at the entry of that key, and not at its insertion point. */
    private boolean isFound;

    /** Never read. Storing it keeps the JIT compiler from eliminating the loads of {@link #locate}. */
    @SuppressWarnings("UnusedVariable")
    private long located;

    TreeEditor(SortedTree<V> version) {
        this.version = version;
        this.root = version.root();
        this.measure = version.measure();
    }

    /** Returns the current entries as an immutable version, which is the same instance until the next change. */
    public SortedTree<V> version() {
        if (version == null) {
            owner = null;
            version = new SortedTree<>(root, measure);
        }
        return version;
    }

    /** Discards the changes since the last version, and continues from another tree. */
    void reset(SortedTree<V> other) {
        version = other;
        root = other.root();
        measure = other.measure();
        owner = null;
        leaf = null;
    }

    /** Loads the entries of the keys into the processor's cache. */
    void locate(List<Bytes> keys) {
        located = TreePrefetcher.load(root, keys, measure);
    }

    /** Returns the value of a key, or null if there is none. */
    @Nullable V get(Bytes key) {
        TreeNode<V> at = seek(ByteArrays.of(key));
        return isFound ? at.value(path[0]) : null;
    }

    /** Sets the value of a key, or removes the key if the value is null. */
    public void put(Bytes key, @Nullable V value) {
        byte[] bytes = ByteArrays.of(key);
        TreeNode<V> at = seek(bytes);
        if (value == null) {
            if (isFound) {
                remove(at);
            }
        } else if (!isFound) {
            insert(key, bytes, value);
        } else if (at.value(path[0]) != value) {
            overwrite(key, at.value(path[0]), value);
        }
    }

    /** Sets keys to the new values of the changes, in order. */
    void putAll(List<TreeChange<V>> changes) {
        for (int next = 0; next < changes.size(); ) {
            if (changes.size() - next >= TreeNode.MAX_WIDTH && appendLeaf(changes, next)) {
                next += TreeNode.MAX_WIDTH;
            } else {
                put(changes.get(next).key(), changes.get(next++).after());
            }
        }
    }

    /**
     * Adds the next changes as a full leaf, if they are insertions in key order behind the last entry. That halves the
     * cost of a sorted load.
     */
    private boolean appendLeaf(List<TreeChange<V>> changes, int from) {
        TreeNode<V> last = seek(ByteArrays.of(changes.get(from).key()));
        if (root.isLeaf() || !isLastLeaf || path[0] < last.width()) {
            return false;
        }
        byte[][] keys = new byte[TreeNode.MAX_WIDTH][];
        Object[] values = new Object[keys.length];
        for (int i = 0; i < keys.length; i++) {
            V value = changes.get(from + i).after();
            keys[i] = ByteArrays.of(changes.get(from + i).key());
            if (value == null || (i > 0 && Arrays.compareUnsigned(keys[i - 1], keys[i]) >= 0)) {
                return false;
            }
            values[i] = value;
        }
        TreeNode<V> added = TreeNode.of(owner(), 0, keys, values, measure);
        TreeNode<V> parent = editPath(1, added.size, added.sum, added.weight, added.earliest);
        parent.insert(parent.width(), keys[0], added);
        if (parent.width() > TreeNode.MAX_WIDTH) {
            repair(1, Long.MAX_VALUE);
        }
        leaf = null;
        return true;
    }

    /**
     * Removes the entries from index {@code from}, inclusive, to {@code to}, exclusive. Subtrees within the range are
     * removed as a whole.
     */
    void removeRange(int from, int to) {
        for (int kept = root.size - (to - from); root.size > kept; ) {
            remove(seekWithin(from, root.size - kept));
            leaf = null;
        }
    }

    /** Moves the path to the entry or insertion point of a key, and returns its leaf. */
    private TreeNode<V> seek(byte[] key) {
        TreeNode<V> node = leaf;
        if (node != null && key == sought) {
            return node;
        }
        int index = node == null ? -1 : node.indexOf(key, 0);
        // A key beyond either end of the leaf may belong to another one.
        if (node == null || index == -1 || (~index == node.width() && !isLastLeaf)) {
            node = descend(key);
            index = node.indexOf(key, 0);
        }
        sought = key;
        isFound = index >= 0;
        path[0] = (byte) (isFound ? index : ~index);
        return node;
    }

    private TreeNode<V> descend(byte[] key) {
        TreeNode<V> node = root;
        isLastLeaf = true;
        while (!node.isLeaf()) {
            int index = node.childOf(key);
            path[node.height] = (byte) index;
            isLastLeaf &= index == node.width() - 1;
            node = node.child(index);
        }
        leaf = node;
        return node;
    }

    /** Moves the path to a subtree within a range of entries, or else to the first entry, and returns its parent. */
    private TreeNode<V> seekWithin(int from, int count) {
        TreeNode<V> node = root;
        int skipped = from;
        while (!node.isLeaf()) {
            int index = 0;
            while (skipped >= node.child(index).size) {
                skipped -= node.child(index++).size;
            }
            int whole = skipped == 0 ? index : index + 1;
            int before = skipped == 0 ? 0 : node.child(index).size - skipped;
            if (whole < node.width() && before + node.child(whole).size <= count) {
                path[node.height] = (byte) whole;
                return node;
            }
            path[node.height] = (byte) index;
            node = node.child(index);
        }
        path[0] = (byte) skipped;
        return node;
    }

    private void overwrite(Bytes key, V before, V after) {
        long sum = measure.hash(key, after) - measure.hash(key, before);
        long weight = measure.weight(key.length(), after) - measure.weight(key.length(), before);
        long due = measure.due(after);
        TreeNode<V> node = editPath(0, 0, sum, weight, due);
        node.set(path[0], after);
        if (node.earliest < due && node.earliest == measure.due(before)) {
            repair(0, node.earliest);
        }
    }

    private void insert(Bytes key, byte[] bytes, V value) {
        TreeNode<V> node =
                editPath(0, 1, measure.hash(key, value), measure.weight(bytes.length, value), measure.due(value));
        node.insert(path[0], bytes, value);
        isFound = true;
        if (path[0] == 0 || node.width() > TreeNode.MAX_WIDTH) {
            repair(0, Long.MAX_VALUE);
        }
    }

    /** Removes the entry or subtree that the path selects in a node. */
    private void remove(TreeNode<V> from) {
        int index = path[from.height];
        long due = from.due(index, measure);
        TreeNode<V> node = editPath(
                from.height,
                -from.size(index),
                -from.sum(index, measure),
                -from.weight(index, measure),
                Long.MAX_VALUE);
        node.remove(index);
        isFound = false;
        if (node.width() < TreeNode.MIN_WIDTH || (due != Long.MAX_VALUE && due == node.earliest)) {
            repair(node.height, due);
        }
    }

    /** Takes ownership of the path down to a height, adds a change to its aggregates, and returns its last node. */
    private TreeNode<V> editPath(int height, int size, long sum, long weight, long due) {
        TreeNode<V> node = root.ownedBy(owner());
        if (node != root) {
            root = node;
        }
        node.add(size, sum, weight, due);
        while (node.height > height) {
            node = node.ownChild(path[node.height]);
            node.add(size, sum, weight, due);
        }
        if (node != leaf) { // storing a reference in this long-lived object costs a GC barrier
            leaf = node;
        }
        return node;
    }

    private Object owner() {
        if (owner == null) {
            owner = new Object();
            version = null;
        }
        return owner;
    }

    /**
     * Restores the widths, first keys and earliest due times along the path.
     *
     * @param height the height of the node that was edited
     * @param lostDue the due time that the edit has removed, or {@link Long#MAX_VALUE}
     */
    private void repair(int height, long lostDue) {
        repair(root, height, lostDue);
        if (root.width() > TreeNode.MAX_WIDTH) {
            TreeNode<V> full = root;
            root = full.newParent();
            split(root, 0, cut(full));
        } else if (!root.isLeaf() && root.width() == 1) {
            root = root.child(0);
            leaf = null;
        }
    }

    private void repair(TreeNode<V> node, int height, long lostDue) {
        if (node.height > height) {
            int index = path[node.height];
            TreeNode<V> child = node.child(index);
            repair(child, height, lostDue);
            if (index == 0 && Arrays.compareUnsigned(child.key(0), node.key(0)) < 0) {
                node.remove(0);
                node.insert(0, child.key(0), child);
            }
            if (child.width() > TreeNode.MAX_WIDTH) {
                split(node, index, cut(child));
            } else if (child.width() < TreeNode.MIN_WIDTH) {
                merge(node, Math.max(0, index - 1));
            }
        }
        if (lostDue != Long.MAX_VALUE && lostDue == node.earliest) {
            node.raiseEarliest(measure);
        }
    }

    /** Returns where to split a node. Keys that arrive in order would otherwise leave all nodes half empty. */
    private int cut(TreeNode<V> full) {
        boolean isAppended = path[full.height] >= TreeNode.MAX_WIDTH - 1;
        return isAppended ? full.width() - TreeNode.MIN_WIDTH : full.width() / 2;
    }

    private void split(TreeNode<V> parent, int index, int cut) {
        TreeNode<V> right = parent.ownChild(index).splitOff(cut, measure);
        parent.insert(index + 1, right.key(0), right);
        leaf = null;
    }

    /** Merges a child with the next one, and splits the result evenly if it is too wide. */
    private void merge(TreeNode<V> parent, int index) {
        TreeNode<V> left = parent.ownChild(index);
        left.append(parent.child(index + 1));
        parent.remove(index + 1);
        if (left.width() > TreeNode.MAX_WIDTH) {
            split(parent, index, left.width() / 2);
        }
        leaf = null;
    }
}
