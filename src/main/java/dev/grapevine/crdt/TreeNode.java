package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * An immutable node of a {@link SortedTree}: either a leaf with entries or an inner node with children.
 *
 * <p>The tree is a B+ tree (Bayer and McCreight, 1972; Comer, 1979), so all leaves have the same depth. Wide nodes need
 * less memory and cause fewer cache misses than one node per entry.
 */
final class TreeNode<V> {

    /** Maximum number of items per node. */
    static final int MAX_WIDTH = 32;

    /** A node with fewer items is merged with its neighbour. */
    static final int MIN_WIDTH = MAX_WIDTH / 4;

    private static final TreeNode<?> EMPTY =
            new TreeNode<>(new byte[0][], KeyHeads.of(new byte[0][]), new Object[0], 0, 0, 0, 0, Long.MAX_VALUE);

    /**
     * In a leaf, the keys of its entries. In an inner node, separators: each is greater than all keys of the preceding
     * children, and not greater than any key of its own child.
     */
    final byte[][] keys;

    /** The {@link KeyHeads} of the keys. */
    private final byte[] heads;

    /** The values of a leaf, or the children of an inner node. */
    private final Object[] items;

    /** 0 for a leaf. */
    final int height;

    /** The number of entries in this subtree. */
    final int size;

    /** The sum of the hashes of this subtree's entries, modulo 2^64. */
    final long sum;

    /** The sum of the weights of this subtree's entries. */
    final long weight;

    /** The earliest due time in this subtree. */
    final long earliest;

    TreeNode(byte[][] keys, byte[] heads, Object[] items, int height, int size, long sum, long weight, long earliest) {
        this.keys = keys;
        this.heads = heads;
        this.items = items;
        this.height = height;
        this.size = size;
        this.sum = sum;
        this.weight = weight;
        this.earliest = earliest;
    }

    /** Returns the empty leaf. */
    @SuppressWarnings("unchecked") // it holds no value
    static <V> TreeNode<V> empty() {
        return (TreeNode<V>) EMPTY;
    }

    /** Creates a node and computes its aggregates. */
    @SuppressWarnings("unchecked") // a leaf holds values, an inner node holds nodes
    static <V> TreeNode<V> of(byte[][] keys, Object[] items, int height, Measure<V> measure) {
        int size = height == 0 ? items.length : 0;
        long sum = 0;
        long weight = 0;
        for (int i = 0; i < items.length; i++) {
            if (height == 0) {
                sum += measure.hash(Bytes.wrap(keys[i]), (V) items[i]);
                weight += measure.weight(keys[i].length, (V) items[i]);
            } else {
                TreeNode<V> below = (TreeNode<V>) items[i];
                size += below.size;
                sum += below.sum;
                weight += below.weight;
            }
        }
        return new TreeNode<>(
                keys, KeyHeads.of(keys), items, height, size, sum, weight, earliest(items, height, measure));
    }

    boolean isLeaf() {
        return height == 0;
    }

    /** Returns the number of items in this node. */
    int width() {
        return items.length;
    }

    /** Returns a value of this leaf. */
    @SuppressWarnings("unchecked") // a leaf holds values
    V value(int index) {
        return (V) items[index];
    }

    /** Returns a child of this inner node. */
    @SuppressWarnings("unchecked") // an inner node holds nodes
    TreeNode<V> child(int index) {
        return (TreeNode<V>) items[index];
    }

    /** Copies the items from index {@code from}, inclusive, to {@code to}, exclusive, with their keys. */
    void copy(int from, int to, byte[][] toKeys, Object[] toItems, int at) {
        System.arraycopy(keys, from, toKeys, at, to - from);
        System.arraycopy(items, from, toItems, at, to - from);
    }

    /** Returns a copy of this inner node with one child replaced. */
    TreeNode<V> with(int index, TreeNode<V> before, TreeNode<V> after, Measure<V> measure) {
        boolean isNewLeast = index == 0 && Arrays.compareUnsigned(after.keys[0], keys[0]) < 0;
        byte[][] newKeys = isNewLeast ? keys.clone() : keys;
        if (isNewLeast) {
            newKeys[0] = after.keys[0];
        }
        Object[] newItems = items.clone();
        newItems[index] = after;
        return new TreeNode<>(
                newKeys,
                isNewLeast ? KeyHeads.of(newKeys) : heads,
                newItems,
                height,
                size + after.size - before.size,
                sum + after.sum - before.sum,
                weight + after.weight - before.weight,
                earliest(before.earliest, after.earliest, newItems, measure));
    }

    /** Returns the earliest due time after one item changed. Rescans the items only if that one was the earliest. */
    private long earliest(long before, long after, Object[] newItems, Measure<V> measure) {
        return before > earliest || after <= earliest ? Math.min(earliest, after) : earliest(newItems, height, measure);
    }

    @SuppressWarnings("unchecked") // a leaf holds values, an inner node holds nodes
    private static <V> long earliest(Object[] items, int height, Measure<V> measure) {
        long earliest = Long.MAX_VALUE;
        for (Object item : items) {
            earliest = Math.min(earliest, height == 0 ? measure.due((V) item) : ((TreeNode<V>) item).earliest);
        }
        return earliest;
    }

    /** Returns a copy of this leaf with one more entry. */
    TreeNode<V> inserted(int index, byte[] key, V value, long hash, Measure<V> measure) {
        byte[][] newKeys = new byte[keys.length + 1][];
        Object[] newItems = new Object[newKeys.length];
        copy(0, index, newKeys, newItems, 0);
        newKeys[index] = key;
        newItems[index] = value;
        copy(index, keys.length, newKeys, newItems, index + 1);
        return new TreeNode<>(
                newKeys,
                KeyHeads.inserted(heads, index, key, newKeys),
                newItems,
                0,
                size + 1,
                sum + hash,
                weight + measure.weight(key.length, value),
                Math.min(earliest, measure.due(value)));
    }

    /** Returns a copy of this leaf with one value replaced. */
    TreeNode<V> replaced(int index, V value, long newSum, Measure<V> measure) {
        Object[] newItems = items.clone();
        newItems[index] = value;
        long newEarliest = earliest(measure.due(value(index)), measure.due(value), newItems, measure);
        long growth = measure.weight(keys[index].length, value) - measure.weight(keys[index].length, value(index));
        return new TreeNode<>(keys, heads, newItems, 0, size, newSum, weight + growth, newEarliest);
    }

    /** Collects the entries that are due by a time, in key order, until the list has {@code limit} elements. */
    void addDue(long time, int limit, Measure<V> measure, List<Map.Entry<Bytes, V>> to) {
        for (int i = 0; i < items.length && earliest <= time && to.size() < limit; i++) {
            if (!isLeaf()) {
                child(i).addDue(time, limit, measure, to);
            } else if (measure.due(value(i)) <= time) {
                to.add(Map.entry(Bytes.wrap(keys[i]), value(i)));
            }
        }
    }

    /**
     * Returns the position or insertion point of a key, encoded as by {@link Arrays#binarySearch(Object[], Object)}.
     */
    int indexOf(byte[] key, int from) {
        return KeyHeads.indexOf(heads, keys, key, from);
    }

    /** Returns the index of the only child that can contain a key. */
    int childOf(byte[] key) {
        int index = indexOf(key, 1);
        return index < 0 ? -index - 2 : index;
    }
}
