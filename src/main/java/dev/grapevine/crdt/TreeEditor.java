package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Derives a new version of a {@link SortedTree} that shares all unchanged nodes.
 *
 * <p>Each affected node is replaced by zero or more nodes of the same height, and the {@link TreeLevel} that collects
 * them merges underfull ones. Single writes, bulk loads and range removals are thus all rebalanced in the same way.
 */
final class TreeEditor<V> {

    private final Measure<V> measure;

    TreeEditor(Measure<V> measure) {
        this.measure = measure;
    }

    /** Returns the tree with one entry set, or null if its leaf is full and must be split by {@link #with}. */
    @Nullable TreeNode<V> put(TreeNode<V> node, byte[] key, V value) {
        if (!node.isLeaf()) {
            int index = node.childOf(key);
            TreeNode<V> before = node.child(index);
            TreeNode<V> after = put(before, key, value);
            return after == null ? null : node.with(index, before, after, measure);
        }
        int found = node.indexOf(key, 0);
        long added = measure.hash(Bytes.wrap(key), value);
        if (found >= 0) {
            long sum = node.sum + added - measure.hash(Bytes.wrap(key), node.value(found));
            return node.replaced(found, value, sum, measure);
        }
        return node.width() == TreeNode.MAX_WIDTH ? null : node.inserted(-found - 1, key, value, added, measure);
    }

    /** Returns the tree with the changes applied, which must be in key order. */
    TreeNode<V> with(TreeNode<V> root, List<TreeChange<V>> changes) {
        TreeLevel<V> level = new TreeLevel<>(measure);
        change(root, changes, 0, changes.size(), level);
        return level.root();
    }

    private void change(TreeNode<V> node, List<TreeChange<V>> changes, int from, int to, TreeLevel<V> out) {
        if (node.isLeaf()) {
            changeLeaf(node, changes, from, to, out);
            return;
        }
        TreeLevel<V> below = new TreeLevel<>(measure);
        int done = 0;
        for (int next = from; next < to; ) {
            int index = node.childOf(ByteArrays.of(changes.get(next).key()));
            int end = index + 1 < node.width() ? firstFrom(node.keys[index + 1], changes, next + 1, to) : to;
            TreeNode<V> child = node.child(index);
            TreeLevel<V> changed = new TreeLevel<>(measure);
            change(child, changes, next, end, changed);
            TreeNode<V> single = changed.single();
            if (single != null && end - next == to - from) {
                out.add(node.with(index, child, single, measure));
                return;
            }
            below.addBelow(node, done, index);
            changed.nodes().forEach(below::add);
            done = index + 1;
            next = end;
        }
        below.addBelow(node, done, node.width());
        below.addTo(out);
    }

    /** Returns the index of the first change in the range whose key is not less than {@code key}. */
    private static int firstFrom(byte[] key, List<? extends TreeChange<?>> changes, int from, int to) {
        Bytes first = Bytes.wrap(key);
        int low = from;
        int high = to;
        while (low < high) {
            int middle = (low + high) >>> 1;
            boolean isLess = changes.get(middle).key().compareTo(first) < 0;
            low = isLess ? middle + 1 : low;
            high = isLess ? high : middle;
        }
        return low;
    }

    private void changeLeaf(TreeNode<V> leaf, List<TreeChange<V>> changes, int from, int to, TreeLevel<V> out) {
        // A single change avoids rebuilding the leaf's heads and sum from all its keys, which are scattered in memory.
        V only = to - from == 1 ? changes.get(from).after() : null;
        TreeNode<V> changed =
                only == null ? null : put(leaf, ByteArrays.of(changes.get(from).key()), only);
        if (changed != null) {
            out.add(changed);
            return;
        }
        byte[][] keys = new byte[leaf.width() + to - from][];
        Object[] values = new Object[keys.length];
        int count = 0;
        int read = 0;
        for (int i = from; i < to; i++) {
            TreeChange<V> change = changes.get(i);
            V value = change.after();
            byte[] key = ByteArrays.of(change.key());
            int found = leaf.indexOf(key, read);
            int place = found < 0 ? -found - 1 : found;
            leaf.copy(read, place, keys, values, count);
            count += place - read;
            read = found < 0 ? place : place + 1;
            if (value != null) {
                keys[count] = key;
                values[count++] = value;
            }
        }
        leaf.copy(read, leaf.width(), keys, values, count);
        out.add(keys, values, count + leaf.width() - read, 0);
    }

    /** Returns the tree without the entries from index {@code from}, inclusive, to {@code to}, exclusive. */
    TreeNode<V> without(TreeNode<V> root, int from, int to) {
        TreeLevel<V> level = new TreeLevel<>(measure);
        removeRange(root, from, to, level);
        return level.root();
    }

    private void removeRange(TreeNode<V> node, int from, int to, TreeLevel<V> out) {
        if (to <= 0 || from >= node.size) {
            out.add(node);
        } else if (node.isLeaf()) {
            int first = Math.max(from, 0);
            int last = Math.min(to, node.size);
            byte[][] keys = new byte[node.size - (last - first)][];
            Object[] values = new Object[keys.length];
            node.copy(0, first, keys, values, 0);
            node.copy(last, node.size, keys, values, first);
            out.add(keys, values, keys.length, 0);
        } else if (from > 0 || to < node.size) {
            TreeLevel<V> below = new TreeLevel<>(measure);
            for (int i = 0, before = 0; i < node.width(); before += node.child(i++).size) {
                removeRange(node.child(i), from - before, to - before, below);
            }
            below.addTo(out);
        }
    }

    /**
     * A sequence of nodes of equal height in key order, from which a tree is assembled. Only a sole node may be
     * underfull.
     */
    private static final class TreeLevel<V> {

        private final Measure<V> measure;
        private final List<TreeNode<V>> nodes = new ArrayList<>(2);

        TreeLevel(Measure<V> measure) {
            this.measure = measure;
        }

        /** Appends a node, merging it with the last one if either is underfull. */
        void add(TreeNode<V> node) {
            TreeNode<V> last = nodes.isEmpty() ? null : nodes.get(nodes.size() - 1);
            if (node.width() == 0) {
                return;
            }
            if (last == null || (last.width() >= TreeNode.MIN_WIDTH && node.width() >= TreeNode.MIN_WIDTH)) {
                nodes.add(node);
                return;
            }
            nodes.remove(nodes.size() - 1);
            if (node.isLeaf()) {
                byte[][] keys = new byte[last.width() + node.width()][];
                Object[] values = new Object[keys.length];
                last.copy(0, last.width(), keys, values, 0);
                node.copy(0, node.width(), keys, values, last.width());
                add(keys, values, keys.length, 0);
            } else {
                TreeLevel<V> below =
                        new TreeLevel<>(measure); // merges the adjacent children, which may be underfull too
                below.addBelow(last, 0, last.width());
                below.addBelow(node, 0, node.width());
                below.addTo(this);
            }
        }

        /** Appends a range of a node's children. */
        void addBelow(TreeNode<V> node, int from, int to) {
            for (int i = from; i < to; i++) {
                add(node.child(i));
            }
        }

        /** Appends the items as the fewest possible nodes, all of about equal width. */
        void add(byte[][] keys, Object[] items, int count, int height) {
            int parts = (count + TreeNode.MAX_WIDTH - 1) / TreeNode.MAX_WIDTH;
            for (int part = 0, from = 0; part < parts; part++) {
                int to = (int) ((part + 1L) * count / parts);
                add(TreeNode.of(
                        Arrays.copyOfRange(keys, from, to), Arrays.copyOfRange(items, from, to), height, measure));
                from = to;
            }
        }

        /** Appends parents for all nodes of this level to the level above. */
        void addTo(TreeLevel<V> above) {
            if (!nodes.isEmpty()) {
                byte[][] keys = nodes.stream().map(node -> node.keys[0]).toArray(byte[][]::new);
                above.add(keys, nodes.toArray(), keys.length, nodes.get(0).height + 1);
            }
        }

        /** Returns the sole node if it is not underfull, otherwise null. */
        @Nullable TreeNode<V> single() {
            return nodes.size() == 1 && nodes.get(0).width() >= TreeNode.MIN_WIDTH ? nodes.get(0) : null;
        }

        List<TreeNode<V>> nodes() {
            return nodes;
        }

        /** Returns the root of a tree that contains all nodes of this level. */
        TreeNode<V> root() {
            if (nodes.size() > 1) {
                TreeLevel<V> above = new TreeLevel<>(measure);
                addTo(above);
                return above.root();
            }
            TreeNode<V> root = nodes.isEmpty() ? TreeNode.empty() : nodes.get(0);
            while (!root.isLeaf() && root.width() == 1) {
                root = root.child(0);
            }
            return root;
        }
    }
}
