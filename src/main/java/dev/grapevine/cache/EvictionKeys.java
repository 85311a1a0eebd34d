package dev.grapevine.cache;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;

/** A set of keys to evict, which widens to all keys when it grows too large. Not thread-safe. */
final class EvictionKeys<K> {

    /** The maximum number of individual keys. */
    static final int MAX_KEYS = 10_000;

    private final Set<K> named = new LinkedHashSet<>();
    private boolean all;

    static <K> EvictionKeys<K> of(K key) {
        EvictionKeys<K> keys = new EvictionKeys<>();
        keys.add(key);
        return keys;
    }

    static <K> EvictionKeys<K> all() {
        EvictionKeys<K> keys = new EvictionKeys<>();
        keys.addAll();
        return keys;
    }

    void add(K key) {
        if (!all) {
            named.add(key);
            if (named.size() > MAX_KEYS) {
                addAll();
            }
        }
    }

    void addAll() {
        all = true;
        named.clear();
    }

    void add(EvictionKeys<K> others) {
        if (others.all) {
            addAll();
        }
        others.named.forEach(this::add);
    }

    boolean isAll() {
        return all;
    }

    boolean isEmpty() {
        return !all && named.isEmpty();
    }

    /** Returns the individual keys, or an empty set if this stands for all keys. */
    Set<K> named() {
        return Collections.unmodifiableSet(named);
    }

    /** Returns the number of evictions; a clear counts as one. */
    int count() {
        return all ? 1 : named.size();
    }
}
