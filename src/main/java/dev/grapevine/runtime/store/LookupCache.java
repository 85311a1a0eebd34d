package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.KeptBytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Effect;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what the keys hold that were read of a store: a hash table beside its tree. In a tree of a million keys a read waits
 * for memory more than twice as often.
 *
 * <p>Readers fill it on any thread, without a lock. The node's thread marks what changes before it shows the change, and nobody
 * remembers anything until it is shown. So no reader finds an old value after a new one.
 */
final class LookupCache {

    /** In how many places a key is looked for. Keys that somebody chose to have the same hash are read from the tree. */
    static final int MAX_PROBES = 16;

    private static final int INITIAL_CAPACITY = 8;

    private final Supplier<SortedTree<Siblings>> entries;
    private volatile Table table = new Table(INITIAL_CAPACITY);
    private volatile boolean isChanging;

    /**
     * Remembers nothing yet.
     *
     * @param entries gives what the store shows
     */
    LookupCache(Supplier<SortedTree<Siblings>> entries) {
        this.entries = entries;
    }

    /** What a key holds, or null. */
    @Nullable Siblings get(Bytes key) {
        byte[] keyBytes = KeptBytes.of(key);
        int hash = hash(keyBytes);
        Table current = table;
        int slot = current.find(keyBytes, hash);
        return slot >= 0 && current.get(slot + 1) instanceof Siblings siblings ? siblings : read(key, hash, current);
    }

    private @Nullable Siblings read(Bytes key, int hash, Table current) {
        SortedTree<Siblings> version = entries.get();
        Map.Entry<Bytes, Siblings> found = version.entry(key);
        if (found == null) {
            return null;
        }
        int slot = current.claim(KeptBytes.of(found.getKey()), hash); // the tree's own array, not one more
        if (slot >= 0) {
            Object before = current.get(slot + 1);
            // Whoever changes the key from here on marks the place, and then nothing is remembered.
            if (!isChanging && entries.get() == version) {
                current.compareAndSet(slot + 1, before, found.getValue());
            }
        }
        if (current.isFull()) {
            resize(current);
        }
        return found.getValue();
    }

    /** What bounds the room for a store of this size: all its keys fill half of it, and it is a power of two. */
    private int maxCapacity() {
        return 4 * Math.max(INITIAL_CAPACITY, entries.get().size());
    }

    /** Makes room. What was remembered is read once more: to copy it would take longer for the one who has to. */
    private synchronized void resize(Table full) {
        if (table == full) {
            table = new Table(Math.min(2 * full.capacity, Integer.highestOneBit(maxCapacity())));
        }
    }

    /** The store is about to show these changes. Followed by {@link #afterChange}. */
    void beforeChange(List<Effect> changes) {
        isChanging = true;
        Table current = table;
        boolean isOversized = current.capacity > 2 * maxCapacity();
        if (isOversized || changes.stream().anyMatch(change -> !(change instanceof Effect.StoreChanged))) {
            table = new Table(INITIAL_CAPACITY);
            return;
        }
        Object marker = new Object(); // one of its own: a reader may still compare with the mark of an earlier change
        for (Effect change : changes) {
            byte[] key = KeptBytes.of(((Effect.StoreChanged) change).key());
            int slot = current.find(key, hash(key));
            if (slot >= 0) {
                current.setRelease(slot + 1, marker);
            }
        }
    }

    /** The store shows the changes. */
    void afterChange() {
        isChanging = false;
    }

    /** For how many keys there is room. */
    int size() {
        return table.capacity;
    }

    private static int hash(byte[] key) {
        int hash = Arrays.hashCode(key) * 0x9E3779B9;
        return hash ^ hash >>> 16;
    }

    /** Each key beside what it holds, so that they come from memory together. A key keeps its place. */
    private static final class Table extends AtomicReferenceArray<@Nullable Object> {

        private static final long serialVersionUID = 1;

        private final int capacity;
        private final AtomicInteger claimed = new AtomicInteger();

        Table(int capacity) {
            super(2 * capacity);
            this.capacity = capacity;
        }

        boolean isFull() {
            return claimed.get() > capacity / 2;
        }

        private int slot(int hash, int probe) {
            return 2 * (hash + probe & capacity - 1);
        }

        /** Where a key is, or -1. */
        int find(byte[] key, int hash) {
            for (int probe = 0; probe < MAX_PROBES; probe++) {
                int slot = slot(hash, probe);
                Object candidate = get(slot);
                if (candidate == null) {
                    return -1;
                } else if (Arrays.equals((byte[]) candidate, key)) {
                    return slot;
                }
            }
            return -1;
        }

        /** Where a key is from now on, or -1 if there is no room near its hash. */
        int claim(byte[] key, int hash) {
            for (int probe = 0; probe < MAX_PROBES; probe++) {
                int slot = slot(hash, probe);
                if (get(slot) == null && compareAndSet(slot, null, key)) {
                    claimed.incrementAndGet();
                    return slot;
                } else if (Arrays.equals((byte[]) get(slot), key)) {
                    return slot;
                }
            }
            return -1;
        }
    }
}
