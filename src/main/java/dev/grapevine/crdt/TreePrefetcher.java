package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Loads the nodes and entries of a batch of keys into the processor's cache. A single search waits for one cache miss
 * after another. Here all keys take each step together, so that their misses overlap (Chen et al., "Improving hash join
 * performance through prefetching", 2004). Java has no prefetch instruction, so it uses ordinary loads.
 */
final class TreePrefetcher {

    /** In a smaller tree, the additional search costs more than the cache misses that it saves. */
    static final int MIN_ENTRIES = 100_000;

    private static final int MIN_KEYS = 4;

    /** The number of keys that descend together, whose nodes fit in the first-level cache. */
    private static final int GROUP_KEYS = 32;

    private TreePrefetcher() {}

    /** Returns a meaningless number that depends on every load. */
    static <V> long load(TreeNode<V> root, List<Bytes> keys, Measure<V> measure) {
        if (root.size < MIN_ENTRIES || keys.size() < MIN_KEYS) {
            return 0;
        }
        long loaded = 0;
        byte[][] group = new byte[GROUP_KEYS][];
        int[] positions = new int[GROUP_KEYS];
        List<TreeNode<V>> nodes = new ArrayList<>(Collections.nCopies(GROUP_KEYS, root));
        for (int from = 0; from < keys.size(); from += GROUP_KEYS) {
            int count = Math.min(GROUP_KEYS, keys.size() - from);
            for (int i = 0; i < count; i++) {
                group[i] = ByteArrays.of(keys.get(from + i));
                nodes.set(i, root);
            }
            for (int height = root.height; height > 0; height--) {
                for (int i = 0; i < count; i++) {
                    positions[i] = nodes.get(i).childOf(group[i]);
                }
                loaded += descend(nodes, positions, count);
            }
            for (int i = 0; i < count; i++) {
                positions[i] = nodes.get(i).nearest(group[i]);
            }
            for (int i = 0; i < count; i++) {
                loaded += nodes.get(i).weight(positions[i], measure); // reads the key and the value
            }
        }
        return loaded;
    }

    /** Replaces each node with a child. The loops are separate, because only short ones let the processor run ahead. */
    private static <V> long descend(List<TreeNode<V>> nodes, int[] positions, int count) {
        for (int i = 0; i < count; i++) {
            nodes.set(i, nodes.get(i).child(positions[i]));
        }
        long loaded = 0;
        for (int i = 0; i < count; i++) {
            loaded += nodes.get(i).touch();
        }
        return loaded;
    }
}
