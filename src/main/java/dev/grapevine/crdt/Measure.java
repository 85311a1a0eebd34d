package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;

/**
 * Defines the per-entry values that a {@link SortedTree} aggregates in each of its nodes.
 *
 * @param <V> type of the values
 */
@FunctionalInterface
public interface Measure<V> {

    /** Returns the hash of an entry, which must depend only on its content. The tree sums the hashes. */
    long hash(Bytes key, V value);

    /** Returns the heap that an entry takes, in bytes. The tree sums the weights. */
    default long weight(int keyLength, V value) {
        return 0;
    }

    /**
     * Returns the time at which an entry is due, or {@link Long#MAX_VALUE} for never. It must depend only on the value.
     * The tree tracks the minimum.
     */
    default long due(V value) {
        return Long.MAX_VALUE;
    }
}
