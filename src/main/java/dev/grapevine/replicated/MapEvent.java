package dev.grapevine.replicated;

/**
 * An element of {@link ReplicatedMap#watch()}: a change, or the end of the existing entries.
 *
 * @param <K> type of the keys
 * @param <V> type of the values
 */
public sealed interface MapEvent<K, V> {

    /**
     * An existing entry, or a later update or removal.
     *
     * @param change the key and its value
     * @param <K> type of the keys
     * @param <V> type of the values
     */
    record Changed<K, V>(MapChange<K, V> change) implements MapEvent<K, V> {}

    /**
     * Follows the existing entries, once per subscription, even if the map is empty.
     *
     * @param <K> type of the keys
     * @param <V> type of the values
     */
    record SnapshotComplete<K, V>() implements MapEvent<K, V> {}
}
