package dev.grapevine.spring.web;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The entries of a {@link ReplayBuffer} by key. Only a key that has readers has a queue of its own. Not thread-safe. */
final class KeyIndex {

    /** An estimate of the memory that the key of an entry takes besides its characters. */
    private static final int KEY_OVERHEAD = 80;

    /** The entries of one key. */
    private static final class Key {
        private final String name;
        private final IndexQueue entries = new IndexQueue();
        private long lastEvicted = -1;
        private int readers;

        private Key(String name) {
            this.name = name;
        }

        private void evict() {
            lastEvicted = entries.remove();
        }
    }

    /** The entries that one reader is interested in: those of its keys, and all gaps. */
    final class Selection {
        private final List<Key> selected = new ArrayList<>();

        private Selection(Collection<String> names) {
            names.forEach(name -> selected.add(keys.computeIfAbsent(name, KeyIndex.this::load)));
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
                if (--key.readers == 0) {
                    keys.remove(key.name, key);
                }
            }
            selected.clear();
        }
    }

    private final Map<String, Key> keys = new HashMap<>();
    private final KeyLog log = new KeyLog();

    /** A gap may hide a message of any key. */
    private final Key gaps = new Key("");

    private long bytes;

    /** Returns the estimated size of the entries' keys. */
    long bytes() {
        return bytes;
    }

    int size() {
        return keys.size();
    }

    Selection select(Collection<String> names) {
        return new Selection(names);
    }

    private Key load(String name) {
        Key key = new Key(name);
        log.find(name).forEachOrdered(key.entries::add);
        return key;
    }

    /** Adds the newest entry, and returns whether its key has readers. */
    boolean add(String name, long index) {
        log.add(name, index);
        bytes += KEY_OVERHEAD + name.length();
        Key key = keys.get(name);
        if (key != null) {
            key.entries.add(index);
        }
        return key != null;
    }

    /** Adds the newest entry, which concerns all readers. */
    void addGap(long index) {
        gaps.entries.add(index);
    }

    /** Removes the buffer's oldest entry, if it is indexed. */
    void evict(long index) {
        String name = log.remove(index);
        if (name != null) {
            bytes -= KEY_OVERHEAD + name.length();
            Key key = keys.get(name);
            if (key != null) {
                key.evict();
            }
        } else if (gaps.entries.lastBefore(index + 1) == index) {
            gaps.evict();
        }
    }
}
