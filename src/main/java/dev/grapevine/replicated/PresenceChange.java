package dev.grapevine.replicated;

import dev.grapevine.membership.MemberId;
import org.jspecify.annotations.Nullable;

/**
 * An addition, update or removal of an entry of a {@link Presence}.
 *
 * <p>A subscription starts with one change per existing entry.
 *
 * @param key the entry's key
 * @param value the entry's value, or null if the entry is gone
 * @param at id of the member that added the entry
 * @param <K> type of the keys
 * @param <V> type of the values
 */
public record PresenceChange<K, V>(K key, @Nullable V value, MemberId at) {

    /**
     * Returns whether the entry is gone.
     *
     * @return true if the entry was removed, or its member left or failed
     */
    public boolean isGone() {
        return value == null;
    }
}
