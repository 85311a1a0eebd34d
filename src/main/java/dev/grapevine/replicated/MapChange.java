package dev.grapevine.replicated;

import dev.grapevine.membership.Origin;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An update or removal of one key of a replicated map.
 *
 * <p>A subscription starts with one change per existing key.
 *
 * <p>If a removal arrives by state transfer, its writer is the peer that sent the state.
 *
 * @param key the key
 * @param value the value, or null if the key was removed
 * @param writer the member that wrote or removed the key
 * @param siblings the other concurrently written values, latest first. Only maps with {@link Conflicts#kept} emit a
 *     change when nothing but the siblings changed
 * @param <K> type of the keys
 * @param <V> type of the values
 */
public record MapChange<K, V>(K key, @Nullable V value, Origin writer, List<V> siblings) {

    /**
     * Returns whether the key was removed.
     *
     * @return true for a removal
     */
    public boolean isRemoval() {
        return value == null;
    }
}
