package dev.grapevine.crdt;

import dev.grapevine.bytes.Bytes;
import org.jspecify.annotations.Nullable;

/**
 * A key that differs between two versions of a {@link SortedTree}.
 *
 * @param key the key
 * @param before its value in the earlier version, or null if it was absent
 * @param after its value in the later version, or null if it was removed
 * @param <V> type of the values
 */
public record TreeChange<V>(
        Bytes key, @Nullable V before, @Nullable V after) {}
