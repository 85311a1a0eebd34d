package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A persistent sorted map, implemented as a path-copying B+ tree. Versions are immutable and share structure, so a
 * snapshot is free and can be transferred in chunks while writes continue. Reads and updates take logarithmic time.
 *
 * <p>Each node stores the sum of the hashes of all entries below it, which makes this a Merkle tree over the data
 * itself. Equal entries have an equal sum regardless of the tree's shape. Each node also stores the earliest due time
 * below it, so that due entries are found without scanning the others.
 *
 * @param <V> type of the values
 */
public final class SortedTree<V> {

    private static final SortedTree<?> EMPTY = new SortedTree<>(TreeNode.empty(), (key, value) -> 0);

    /** Must be final, because that publishes the nodes, whose own fields are not. */
    private final TreeNode<V> root;

    private final Measure<V> measure;

    SortedTree(TreeNode<V> root, Measure<V> measure) {
        this.root = root;
        this.measure = measure;
    }

    /** Returns an empty map whose derived versions all have the hash sum 0. */
    @SuppressWarnings("unchecked") // it holds no value
    public static <V> SortedTree<V> empty() {
        return (SortedTree<V>) EMPTY;
    }

    /** Returns an empty map whose derived versions aggregate their entries' hashes and due times with a measure. */
    public static <V> SortedTree<V> summing(Measure<V> measure) {
        return new SortedTree<>(TreeNode.empty(), measure);
    }

    /** Returns the number of entries. */
    public int size() {
        return root.size;
    }

    /**
     * Returns the root hash in constant time: the sum of all entries' hashes modulo 2<sup>64</sup>, or 0 if there are
     * none.
     */
    public long sum() {
        return root.sum;
    }

    /** Returns the sum of all entries' {@linkplain Measure#weight weights} in constant time. */
    public long weight() {
        return root.weight;
    }

    /** Returns the earliest due time in constant time, or {@link Long#MAX_VALUE} if no entry is ever due. */
    public long earliest() {
        return root.earliest;
    }

    /**
     * Returns, in key order, the first {@code limit} entries that are due by a time. The cost depends on the size of
     * the result, not of the map.
     */
    public List<Map.Entry<Bytes, V>> due(long time, int limit) {
        List<Map.Entry<Bytes, V>> due = new ArrayList<>();
        root.addDue(time, limit, measure, due);
        return due;
    }

    /** Returns the value of a key, or null if there is none. */
    public @Nullable V get(Bytes key) {
        byte[] wanted = ByteArrays.of(key);
        TreeNode<V> leaf = leafOf(wanted);
        int index = leaf.indexOf(wanted, 0);
        return index < 0 ? null : leaf.value(index);
    }

    /** Returns the entry of a key, with the key instance that this map stores, or null if there is none. */
    public Map.@Nullable Entry<Bytes, V> entry(Bytes key) {
        byte[] wanted = ByteArrays.of(key);
        TreeNode<V> leaf = leafOf(wanted);
        int index = leaf.indexOf(wanted, 0);
        return index < 0 ? null : Map.entry(Bytes.wrap(leaf.key(index)), leaf.value(index));
    }

    /** Returns the only leaf that can contain a key. */
    private TreeNode<V> leafOf(byte[] key) {
        TreeNode<V> node = root;
        while (!node.isLeaf()) {
            node = node.child(node.childOf(key));
        }
        return node;
    }

    /** Returns an editor that derives versions from this one. */
    public TreeEditor<V> edit() {
        return new TreeEditor<>(this);
    }

    /** Returns a version with one key set, or removed if the value is null. */
    public SortedTree<V> with(Bytes key, @Nullable V value) {
        TreeEditor<V> editor = edit();
        editor.put(key, value);
        return editor.version();
    }

    /**
     * Returns a version with a batch of changes applied. Shared paths are copied once, and key order is the fastest.
     *
     * @param changes the changes, of which only the {@linkplain TreeChange#after() new values} are used
     */
    public SortedTree<V> withAll(List<TreeChange<V>> changes) {
        TreeEditor<V> editor = edit();
        editor.putAll(changes);
        return editor.version();
    }

    /**
     * Returns an iterator over this version in key order, starting at {@code from}, or at the first key if that is
     * null.
     */
    public Iterator<Map.Entry<Bytes, V>> iterator(@Nullable Bytes from) {
        return new TreeCursor<>(root, from);
    }

    /**
     * Visits entries in key order until the visitor returns false, without allocating for each. The visitor must not
     * modify a key.
     *
     * @param from the index of the first entry
     * @return the index after the last entry visited
     */
    public int visit(int from, BiPredicate<byte[], V> visitor) {
        TreeCursor<V> cursor = new TreeCursor<>(root, at(from).getKey());
        int index = from;
        for (boolean goesOn = true; goesOn && cursor.hasNext(); index++) {
            goesOn = visitor.test(cursor.descend(), cursor.value());
            cursor.skip();
        }
        return index;
    }

    /** Returns the rank of a key, which is the number of smaller keys. The key need not be present. */
    public int indexOf(Bytes key) {
        byte[] wanted = ByteArrays.of(key);
        int before = 0;
        TreeNode<V> node = root;
        while (!node.isLeaf()) {
            int index = node.childOf(wanted);
            for (int i = 0; i < index; i++) {
                before += node.child(i).size;
            }
            node = node.child(index);
        }
        int index = node.indexOf(wanted, 0);
        return before + (index < 0 ? -index - 1 : index);
    }

    /**
     * Returns the entry at a zero-based index in key order.
     *
     * @throws IndexOutOfBoundsException if the index is out of range
     */
    public Map.Entry<Bytes, V> at(int index) {
        int left = Objects.checkIndex(index, size());
        TreeNode<V> node = root;
        while (!node.isLeaf()) {
            int child = 0;
            while (left >= node.child(child).size) {
                left -= node.child(child++).size;
            }
            node = node.child(child);
        }
        return Map.entry(Bytes.wrap(node.key(left)), node.value(left));
    }

    /** Returns the value at which the weights, summed in key order, pass an offset below {@link #weight()}. */
    V atWeight(long offset) {
        long left = Objects.checkIndex(offset, weight());
        TreeNode<V> node = root;
        while (true) {
            int index = 0;
            while (left >= node.weight(index, measure)) {
                left -= node.weight(index++, measure);
            }
            if (node.isLeaf()) {
                return node.value(index);
            }
            node = node.child(index);
        }
    }

    /**
     * Returns the range hash of the entries from index {@code from}, inclusive, to {@code to}, exclusive: the sum of
     * their hashes modulo 2<sup>64</sup>, or 0 if there are none.
     */
    public long sum(int from, int to) {
        return sumBefore(to) - sumBefore(from);
    }

    private long sumBefore(int position) {
        if (position >= root.size) {
            return root.sum;
        }
        long sum = 0;
        int left = position;
        TreeNode<V> node = root;
        while (!node.isLeaf()) {
            int index = 0;
            while (left >= node.child(index).size) {
                sum += node.child(index).sum;
                left -= node.child(index++).size;
            }
            node = node.child(index);
        }
        for (int i = 0; i < left; i++) {
            sum += node.sum(i, measure);
        }
        return sum;
    }

    /**
     * Returns a version without the entries from index {@code from}, inclusive, to {@code to}, exclusive. The cost does
     * not depend on their number.
     */
    public SortedTree<V> without(int from, int to) {
        TreeEditor<V> editor = edit();
        editor.removeRange(Math.max(from, 0), Math.min(to, size()));
        return editor.version();
    }

    /**
     * Returns, in key order, the keys whose values differ from those in another version. Values are compared by
     * reference, because versions share unchanged values. The cost depends on the number of changes, not on the shared
     * content.
     */
    public Iterator<TreeChange<V>> changesSince(SortedTree<V> earlier) {
        return new TreeDiffIterator<>(earlier.root, root);
    }

    Measure<V> measure() {
        return measure;
    }

    TreeNode<V> root() {
        return root;
    }
}
