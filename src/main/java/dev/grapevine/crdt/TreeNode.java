package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node of a {@link SortedTree}: either a leaf with entries or an inner node with children.
 *
 * <p>The tree is a B+ tree (Bayer and McCreight, 1972; Comer, 1979), so all leaves have the same depth. Wide nodes need
 * less memory and cause fewer cache misses than one node per entry.
 *
 * <p>Only the {@link TreeEditor} that created a node modifies it, and only until its next version. Readers reach nodes
 * through the final field of a {@link SortedTree} that was constructed afterwards, which publishes them safely (JLS
 * 17.5). The methods that move items leave the aggregates to the editor, unless they state otherwise.
 */
final class TreeNode<V> {

    /** Maximum number of items per node. */
    static final int MAX_WIDTH = 32;

    /** A node with fewer items is merged with its neighbour. */
    static final int MIN_WIDTH = MAX_WIDTH / 4;

    /** The slots that a node gains when a batch inserts into it repeatedly. */
    private static final int GROWTH = 4;

    private static final TreeNode<?> EMPTY = of(null, 0, new byte[0][], new Object[0]);

    /** The token of the editor that created this node. */
    private final @Nullable Object owner;

    /** 0 for a leaf. */
    final int height;

    /**
     * In a leaf, the keys of its entries. In an inner node, separators: each is greater than all keys of the preceding
     * children, and not greater than any key of its own child.
     */
    private byte[][] keys;

    /** The {@link KeyHeads} of the keys. */
    private byte[] heads;

    /** The values of a leaf, or the children of an inner node. */
    private Object[] items;

    /** The number of slots in use. A byte keeps the node at 64 bytes. */
    private byte width;

    /** False while the keys and heads are shared with the node that this one was copied from. */
    private boolean ownsKeys;

    /** False while the items are shared likewise. */
    private boolean ownsItems;

    /** The number of entries in this subtree. */
    int size;

    /** The sum of the hashes of this subtree's entries, modulo 2^64. */
    long sum;

    /** The sum of the weights of this subtree's entries. */
    long weight;

    /** The earliest due time in this subtree. */
    long earliest = Long.MAX_VALUE;

    private TreeNode(@Nullable Object owner, int height, byte[][] keys, byte[] heads, Object[] items, int width) {
        this.owner = owner;
        this.height = height;
        this.keys = keys;
        this.heads = heads;
        this.items = items;
        this.width = (byte) width;
    }

    /** Creates a node that owns the arrays, with the aggregates of an empty one. */
    private static <V> TreeNode<V> of(@Nullable Object owner, int height, byte[][] keys, Object[] items) {
        TreeNode<V> node = new TreeNode<>(owner, height, keys, KeyHeads.of(keys, keys.length), items, items.length);
        node.ownsKeys = true;
        node.ownsItems = true;
        return node;
    }

    /** Creates a node that owns the arrays, and computes its aggregates. */
    static <V> TreeNode<V> of(@Nullable Object owner, int height, byte[][] keys, Object[] items, Measure<V> measure) {
        TreeNode<V> node = of(owner, height, keys, items);
        for (int i = 0; i < items.length; i++) {
            node.add(node.size(i), node.sum(i, measure), node.weight(i, measure), node.due(i, measure));
        }
        return node;
    }

    /** Returns the empty leaf. */
    @SuppressWarnings("unchecked") // it holds no value
    static <V> TreeNode<V> empty() {
        return (TreeNode<V>) EMPTY;
    }

    boolean isLeaf() {
        return height == 0;
    }

    /** Returns the number of items in this node. */
    int width() {
        return width;
    }

    /** Returns a key of this leaf, or a separator of this inner node. */
    byte[] key(int index) {
        return keys[index];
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

    /** Returns the number of entries of an item. */
    int size(int index) {
        return isLeaf() ? 1 : child(index).size;
    }

    /** Returns the hash sum of an item. */
    long sum(int index, Measure<V> measure) {
        return isLeaf() ? measure.hash(Bytes.wrap(keys[index]), value(index)) : child(index).sum;
    }

    /** Returns the weight of an item. */
    long weight(int index, Measure<V> measure) {
        return isLeaf() ? measure.weight(keys[index].length, value(index)) : child(index).weight;
    }

    /** Returns the earliest due time of an item. */
    long due(int index, Measure<V> measure) {
        return isLeaf() ? measure.due(value(index)) : child(index).earliest;
    }

    /** Returns this node if it belongs to an owner, or else a copy that does. The copy shares the arrays at first. */
    @SuppressWarnings("ReferenceEquality") // a token has only its identity
    TreeNode<V> ownedBy(@Nullable Object editor) {
        if (owner == editor) {
            return this;
        }
        TreeNode<V> copy = new TreeNode<>(editor, height, keys, heads, items, width);
        copy.add(size, sum, weight, earliest);
        return copy;
    }

    /** Returns a child, after replacing it with a copy if it does not belong to this node's owner. */
    @SuppressWarnings("ReferenceEquality") // tells a copy from the original
    TreeNode<V> ownChild(int index) {
        TreeNode<V> child = child(index);
        TreeNode<V> owned = child.ownedBy(owner);
        if (owned != child) {
            set(index, owned);
        }
        return owned;
    }

    /** Returns a new node with this one as its only child, and the same aggregates. */
    TreeNode<V> newParent() {
        TreeNode<V> parent =
                of(owner, height + 1, new byte[][] {width == 0 ? new byte[0] : keys[0]}, new Object[] {this});
        parent.add(size, sum, weight, earliest);
        return parent;
    }

    /** Adds to the aggregates. */
    void add(int addedSize, long addedSum, long addedWeight, long due) {
        size += addedSize;
        sum += addedSum;
        weight += addedWeight;
        earliest = Math.min(earliest, due);
    }

    /** Recomputes the earliest due time after the item that had it may have gone. */
    void raiseEarliest(Measure<V> measure) {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < width && least > earliest; i++) {
            least = Math.min(least, due(i, measure));
        }
        earliest = least;
    }

    void set(int index, Object item) {
        if (!ownsItems) {
            items = Arrays.copyOf(items, width);
            ownsItems = true;
        }
        items[index] = item;
    }

    void insert(int index, byte[] key, Object item) {
        if (!ownsKeys) {
            reallocate(width + 1);
        } else if (width == keys.length) {
            reallocate(index == width ? MAX_WIDTH + 1 : width + GROWTH);
        }
        if (index < width) {
            System.arraycopy(keys, index, keys, index + 1, width - index);
            System.arraycopy(items, index, items, index + 1, width - index);
        }
        keys[index] = key;
        items[index] = item;
        heads = KeyHeads.insert(heads, keys, ++width, index);
    }

    void remove(int index) {
        if (!ownsKeys) {
            reallocate(width);
        }
        width--;
        System.arraycopy(keys, index + 1, keys, index, width - index);
        System.arraycopy(items, index + 1, items, index, width - index);
        Arrays.fill(keys, width, width + 1, null);
        Arrays.fill(items, width, width + 1, null);
        KeyHeads.remove(heads, width, index);
    }

    private void reallocate(int slots) {
        keys = Arrays.copyOf(keys, slots);
        items = Arrays.copyOf(items, slots);
        heads = KeyHeads.copyOf(heads, slots);
        ownsKeys = true;
        ownsItems = true;
    }

    /** Sets the width, with new arrays that have no spare slots. The caller must rebuild the heads. */
    private void resize(int slots) {
        keys = Arrays.copyOf(keys, slots);
        items = Arrays.copyOf(items, slots);
        width = (byte) slots;
        ownsKeys = true;
        ownsItems = true;
    }

    /** Moves the items from an index onwards, with their aggregates, into a new node. */
    TreeNode<V> splitOff(int from, Measure<V> measure) {
        TreeNode<V> right = of(
                owner, height, Arrays.copyOfRange(keys, from, width), Arrays.copyOfRange(items, from, width), measure);
        resize(from);
        heads = KeyHeads.of(keys, width);
        add(-right.size, -right.sum, -right.weight, Long.MAX_VALUE);
        if (right.earliest == earliest) {
            raiseEarliest(measure);
        }
        return right;
    }

    /** Appends the items and aggregates of the next node, which is not modified. */
    void append(TreeNode<V> right) {
        int at = width;
        resize(at + right.width);
        System.arraycopy(right.keys, 0, keys, at, right.width);
        System.arraycopy(right.items, 0, items, at, right.width);
        heads = KeyHeads.of(keys, width);
        add(right.size, right.sum, right.weight, right.earliest);
    }

    /** Collects the entries that are due by a time, in key order, until the list has {@code limit} elements. */
    void addDue(long time, int limit, Measure<V> measure, List<Map.Entry<Bytes, V>> to) {
        for (int i = 0; i < width && earliest <= time && to.size() < limit; i++) {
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
        return KeyHeads.indexOf(heads, keys, width, key, from);
    }

    /** Returns the position that a key probably has in this non-empty node, without reading any of its keys. */
    int nearest(byte[] key) {
        return KeyHeads.lowerBound(heads, key, 0, width - 1);
    }

    /** Reads from the cache lines that a search and a copy need, and returns a number that depends on them. */
    @SuppressWarnings("ReferenceEquality") // compares only to load the references
    int touch() {
        int last = heads.length - 1;
        return heads[0]
                + heads[last / 3]
                + heads[last - last / 3]
                + heads[last]
                + (keys[width / 2] == keys[width - 1] ? 1 : 0)
                + (items[width / 2] == items[width - 1] ? 1 : 0);
    }

    /** Returns the index of the only child that can contain a key. */
    int childOf(byte[] key) {
        int index = indexOf(key, 1);
        return index < 0 ? -index - 2 : index;
    }
}
