package dev.grapevine.replicated;

import dev.grapevine.membership.MemberId;

/**
 * An entry of a {@link Presence}.
 *
 * @param key the entry's key
 * @param value the entry's value
 * @param at id of the member that added the entry
 * @param <K> type of the keys
 * @param <V> type of the values
 */
public record Present<K, V>(K key, V value, MemberId at) {}
