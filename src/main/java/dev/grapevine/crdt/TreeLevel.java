package dev.grapevine.crdt;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of nodes of equal height in key order, from which a tree is assembled. Only a sole node may be underfull.
 */
final class TreeLevel<V> {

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
        if (last == null || (last.width() >= TreeNode.LEAST && node.width() >= TreeNode.LEAST)) {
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
            TreeLevel<V> below = new TreeLevel<>(measure); // merges the adjacent children, which may be underfull too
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
        int parts = (count + TreeNode.MOST - 1) / TreeNode.MOST;
        for (int part = 0, from = 0; part < parts; part++) {
            int to = (int) ((part + 1L) * count / parts);
            add(TreeNode.of(Arrays.copyOfRange(keys, from, to), Arrays.copyOfRange(items, from, to), height, measure));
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
        return nodes.size() == 1 && nodes.get(0).width() >= TreeNode.LEAST ? nodes.get(0) : null;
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
