package dev.grapevine.spring.web;

import org.jspecify.annotations.Nullable;

/**
 * An entry of a replicated map, or its removal, as a browser receives it.
 *
 * @param key the key
 * @param value the value, or null if the key was removed
 * @param <K> the key type
 * @param <V> the value type
 */
public record MapEntry<K, V>(K key, @Nullable V value) {}
