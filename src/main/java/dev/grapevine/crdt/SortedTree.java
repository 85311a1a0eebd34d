package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map in the order of its keys, as a tree whose versions share all but one path. Holding an old version is
 * what makes the state of one moment free to take, and to hand over in chunks while writes go on. Reads and changes take
 * logarithmic time.
 *
 * <p>Each node also knows the sum of the hashes of all entries below it, so it is a Merkle tree over the data itself. The
 * sum of the same entries is the same however the tree has grown. And it knows when the first of them is due, so those that are
 * due are found without a look at the others.
 *
 * @param <V> type of the values
 */
public final class SortedTree<V> {

    private static final SortedTree<?> EMPTY = new SortedTree<>(TreeNode.empty(), (key, value) -> 0);

    private final TreeNode<V> root;
    private final Measure<V> measure;

    private SortedTree(TreeNode<V> root, Measure<V> measure) {
        this.root = root;
        this.measure = measure;
    }

    /**
     * The map without entries, whose versions all have the sum 0.
     *
     * @param <V> type of the values
     * @return the map
     */
    @SuppressWarnings("unchecked") // it holds no value
    public static <V> SortedTree<V> empty() {
        return (SortedTree<V>) EMPTY;
    }

    /**
     * The map without entries, whose versions add up the hashes of their entries.
     *
     * @param measure gives the hash of a key and its value, and when it is due
     * @param <V> type of the values
     * @return the map
     */
    public static <V> SortedTree<V> summing(Measure<V> measure) {
        return new SortedTree<>(TreeNode.empty(), measure);
    }

    /**
     * Number of entries.
     *
     * @return a count
     */
    public int size() {
        return root.size;
    }

    /**
     * The hashes of all entries, added modulo 2<sup>64</sup>. Takes no time.
     *
     * @return the sum, 0 if there is no entry
     */
    public long sum() {
        return root.sum;
    }

    /**
     * When the first entry is due. Takes no time.
     *
     * @return a time, or {@link Long#MAX_VALUE} if none ever is
     */
    public long earliest() {
        return root.earliest;
    }

    /**
     * The entries that are due by a time, in the order of the keys. Takes time for these, however many there are.
     *
     * @param time the time
     * @param most how many are wanted at most
     * @return the first of them
     */
    public List<Map.Entry<Bytes, V>> due(long time, int most) {
        List<Map.Entry<Bytes, V>> due = new ArrayList<>();
        root.addDue(time, most, measure, due);
        return due;
    }

    /**
     * The value of a key.
     *
     * @param key the key
     * @return the value, or null if there is none
     */
    public @Nullable V get(Bytes key) {
        byte[] wanted = KeptBytes.of(key);
        TreeNode<V> leaf = leafOf(wanted);
        int index = leaf.indexOf(wanted, 0);
        return index < 0 ? null : leaf.value(index);
    }

    /**
     * The entry of a key.
     *
     * @param key the key
     * @return the value with the key as this map keeps it, or null if there is none
     */
    public Map.@Nullable Entry<Bytes, V> entry(Bytes key) {
        byte[] wanted = KeptBytes.of(key);
        TreeNode<V> leaf = leafOf(wanted);
        int index = leaf.indexOf(wanted, 0);
        return index < 0 ? null : Map.entry(Bytes.wrap(leaf.keys[index]), leaf.value(index));
    }

    /** The leaf that holds a key, if any does. */
    private TreeNode<V> leafOf(byte[] key) {
        TreeNode<V> node = root;
        while (!node.isLeaf()) {
            node = node.child(node.childOf(key));
        }
        return node;
    }

    /**
     * This map with one key changed.
     *
     * @param key the key
     * @param value its value, or null to leave it out
     * @return the other map; this one stays as it is
     */
    public SortedTree<V> with(Bytes key, @Nullable V value) {
        if (value == null && get(key) == null) {
            return this;
        }
        TreeNode<V> changed = value == null ? null : new TreeEditor<>(measure).put(root, KeptBytes.of(key), value);
        return changed == null
                ? withAll(List.of(new TreeChange<>(key, null, value)))
                : new SortedTree<>(changed, measure);
    }

    /**
     * This map with many keys changed. Takes time for the changes and one path, so what comes in the order of the keys is put
     * together at little cost.
     *
     * @param changes the keys and what each holds {@linkplain TreeChange#after() afterwards}, in the order of the keys, each
     *     key once; what they held before is not looked at
     * @return the other map; this one stays as it is
     */
    public SortedTree<V> withAll(List<TreeChange<V>> changes) {
        return changes.isEmpty() ? this : new SortedTree<>(new TreeEditor<>(measure).with(root, changes), measure);
    }

    /**
     * The entries in the order of the keys.
     *
     * @param from first key wanted, or null from the beginning
     * @return an iterator over this version
     */
    public Iterator<Map.Entry<Bytes, V>> iterator(@Nullable Bytes from) {
        return new TreeCursor<>(root, from);
    }

    /**
     * How many keys are less than a key: the place where it stands, or would stand.
     *
     * @param key the key
     * @return a place, counted from 0
     */
    public int indexOf(Bytes key) {
        return TreeRanges.indexOf(root, KeptBytes.of(key));
    }

    /**
     * The entry at a place in the order of the keys.
     *
     * @param index the place, counted from 0
     * @return the entry
     * @throws IndexOutOfBoundsException if there are not so many
     */
    public Map.Entry<Bytes, V> at(int index) {
        return TreeRanges.at(root, Objects.checkIndex(index, size()));
    }

    /**
     * The hashes of the entries from one place up to before another, added modulo 2<sup>64</sup>.
     *
     * @param from first place
     * @param to the place after the last
     * @return the sum, 0 if there is no entry between them
     */
    public long sum(int from, int to) {
        return TreeRanges.sumBefore(root, to, measure) - TreeRanges.sumBefore(root, from, measure);
    }

    /**
     * This map without the entries from one place up to before another, however many they are.
     *
     * @param from first place
     * @param to the place after the last
     * @return the other map; this one stays as it is
     */
    public SortedTree<V> without(int from, int to) {
        return from >= to ? this : new SortedTree<>(new TreeEditor<>(measure).without(root, from, to), measure);
    }

    /**
     * The keys that have another value here than in another version, by reference: versions share the values that did not
     * change. Takes time for the changes, not for what the versions share.
     *
     * @param earlier the other version
     * @return an iterator in the order of the keys
     */
    public Iterator<TreeChange<V>> changesSince(SortedTree<V> earlier) {
        return new TreeDiffIterator<>(earlier.root, root);
    }

    /** The tree itself, for tests of its balance. */
    TreeNode<V> root() {
        return root;
    }
}
