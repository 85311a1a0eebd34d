package dev.grapevine.cache;

import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;

/** Keys that are to be evicted, or simply all once there are too many to name. Not for several threads at once. */
final class EvictionKeys<K> {

    /** Most keys that are named. */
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

    /** Those that are named: none if it is all. */
    Set<K> named() {
        return Collections.unmodifiableSet(named);
    }

    /** How many evictions that makes; clearing is one. */
    int count() {
        return all ? 1 : named.size();
    }
}
