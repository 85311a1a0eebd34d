package dev.grapevine.internal;

import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Bounds linked maps and sets by evicting the eldest entry, which is the first in their iteration order. */
@NullMarked
public final class BoundedMaps {

    private BoundedMaps() {}

    /** Puts an entry, and evicts the eldest if there are then more than {@code max}. */
    public static <K, V> void put(Map<K, V> map, K key, V value, int max) {
        map.put(key, value);
        evictEldest(map.keySet(), max);
    }

    /** Like {@link #put}, but a key that is already present becomes the youngest. */
    public static <K, V> void putLast(Map<K, V> map, K key, V value, int max) {
        map.remove(key);
        put(map, key, value, max);
    }

    /** Evicts one element if there are more than {@code max}. */
    public static void evictEldest(Set<?> set, int max) {
        if (set.size() > max) {
            Iterator<?> eldest = set.iterator();
            eldest.next();
            eldest.remove();
        }
    }
}
