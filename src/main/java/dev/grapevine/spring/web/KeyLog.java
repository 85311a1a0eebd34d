package dev.grapevine.spring.web;

import java.util.Arrays;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a {@link ReplayBuffer}'s entries, in a ring whose slots are chained by hash. A map would take four more
 * objects per key, and copying those dominates the garbage collection when most messages have no client. Not
 * thread-safe.
 */
final class KeyLog {

    private static final int MIN_CAPACITY = 8;

    private @Nullable String[] names = new String[0];
    private long[] indexes = {};
    /** For each slot, the position of the previous one in its bucket. A position below {@link #first} ends a chain. */
    private long[] previous = {};
    /** For each bucket, the position of its newest slot. */
    private long[] newest = {};

    private long first;
    private long end;

    KeyLog() {
        resize(MIN_CAPACITY);
    }

    int capacity() {
        return names.length;
    }

    /** Adds the newest entry. */
    void add(String name, long index) {
        if (end - first == capacity()) {
            resize(2 * capacity());
        }
        int slot = slot(end);
        int bucket = bucket(name);
        names[slot] = name;
        indexes[slot] = index;
        previous[slot] = newest[bucket];
        newest[bucket] = end++;
    }

    /** Removes the oldest entry if it has this index, and returns its key. */
    @Nullable String remove(long index) {
        if (first == end || indexes[slot(first)] != index) {
            return null;
        }
        String name = names[slot(first)];
        names[slot(first++)] = null;
        if (end - first < capacity() / 4 && capacity() > MIN_CAPACITY) {
            resize(capacity() / 2);
        }
        return name;
    }

    /** Returns the indexes of a key's entries in ascending order. */
    LongStream find(String name) {
        return LongStream.iterate(
                        newest[bucket(name)], position -> position >= first, position -> previous[slot(position)])
                .filter(position -> name.equals(names[slot(position)]))
                .map(position -> indexes[slot(position)])
                .sorted();
    }

    private int slot(long position) {
        return (int) position & (capacity() - 1);
    }

    private int bucket(String name) {
        int hash = name.hashCode();
        return slot(hash ^ (hash >>> 16));
    }

    private void resize(int capacity) {
        @Nullable String[] oldNames = names;
        long[] oldIndexes = indexes;
        long oldEnd = end;
        names = new String[capacity];
        indexes = new long[capacity];
        previous = new long[capacity];
        newest = new long[capacity];
        Arrays.fill(newest, -1);
        for (end = first; end < oldEnd; ) {
            int slot = (int) end & (oldNames.length - 1);
            add(Objects.requireNonNull(oldNames[slot]), oldIndexes[slot]);
        }
    }
}
