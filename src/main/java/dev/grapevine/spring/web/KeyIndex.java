package dev.grapevine.spring.web;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a {@link ReplayBuffer} by key. It holds a key only while that has entries or readers. Not
 * thread-safe.
 */
final class KeyIndex {

    /** An estimate of the memory that a key takes besides its characters. */
    private static final int KEY_OVERHEAD = 176;

    /** The entries of one key. */
    static final class Key {
        final String name;
        private final IndexQueue entries = new IndexQueue();
        private long lastEvicted = -1;
        private int readers;

        private Key(String name) {
            this.name = name;
        }
    }

    /** The entries that one reader is interested in: those of its keys, and all gaps. */
    final class Selection {
        private final List<Key> selected = new ArrayList<>();

        private Selection(Collection<String> names) {
            names.forEach(name -> selected.add(key(name)));
            selected.add(gaps);
            selected.forEach(key -> key.readers++);
        }

        /** Returns the first entry at or after an index, or {@code Long.MAX_VALUE}. */
        long next(long from) {
            long next = Long.MAX_VALUE;
            for (Key key : selected) {
                next = Math.min(next, key.entries.first(index -> index >= from));
            }
            return next;
        }

        /** Returns the last entry before an index, or -1. */
        long previous(long limit) {
            long previous = -1;
            for (Key key : selected) {
                previous = Math.max(previous, key.entries.lastBefore(limit));
            }
            return previous;
        }

        boolean wasEvictedFrom(long index) {
            return selected.stream().anyMatch(key -> key.lastEvicted >= index);
        }

        void release() {
            for (Key key : selected) {
                key.readers--;
                dropIfUnused(key);
            }
            selected.clear();
        }
    }

    private final Map<String, Key> keys = new HashMap<>();

    /** A gap may hide a message of any key. */
    private final Key gaps = new Key("");

    private long bytes;

    /** Returns the estimated size of the keys that have entries. */
    long bytes() {
        return bytes;
    }

    int size() {
        return keys.size();
    }

    Selection select(Collection<String> names) {
        return new Selection(names);
    }

    /** Adds the newest entry, which is a gap if there is no name. */
    Key add(@Nullable String name, long index) {
        Key key = name == null ? gaps : key(name);
        if (key.entries.isEmpty()) {
            bytes += weight(key);
        }
        key.entries.add(index);
        return key;
    }

    /** Removes the oldest entry of a key. */
    void evict(Key key) {
        key.lastEvicted = key.entries.remove();
        if (key.entries.isEmpty()) {
            bytes -= weight(key);
            dropIfUnused(key);
        }
    }

    private Key key(String name) {
        return keys.computeIfAbsent(name, Key::new);
    }

    private void dropIfUnused(Key key) {
        if (key.readers == 0 && key.entries.isEmpty()) {
            keys.remove(key.name, key);
        }
    }

    private static int weight(Key key) {
        return KEY_OVERHEAD + key.name.length();
    }
}
