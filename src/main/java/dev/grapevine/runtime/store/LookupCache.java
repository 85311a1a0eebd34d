package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.ByteArrays;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.runtime.support.JvmHeap;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A hash table that caches key lookups in front of a store's tree. With a million keys, a lookup in the tree incurs
 * more than twice as many CPU cache misses.
 *
 * <p>Readers populate the table from any thread without locking. The event loop invalidates changed keys before it
 * publishes a new version, and nothing is cached in between, so a reader never sees an old value after a new one.
 */
final class LookupCache {

    /** Bounds linear probing. Keys that were crafted to collide are read from the tree instead. */
    static final int MAX_PROBES = 16;

    private static final int INITIAL_CAPACITY = 8;
    private static final int SMALL_CAPACITY = 1 << 15;
    private static final int MAX_SLOT_BYTES = 2 * Long.BYTES;

    private final Supplier<SortedTree<Siblings>> entries;
    private final LongSupplier freeHeap;
    private volatile Table table = new Table(INITIAL_CAPACITY);
    private volatile boolean isChanging;

    /**
     * Creates an empty cache.
     *
     * @param entries supplies the store's visible entries
     */
    LookupCache(Supplier<SortedTree<Siblings>> entries) {
        this(entries, LookupCache::freeHeap);
    }

    LookupCache(Supplier<SortedTree<Siblings>> entries, LongSupplier freeHeap) {
        this.entries = entries;
        this.freeHeap = freeHeap;
    }

    /** Returns the values of a key, or null if it is absent. */
    @Nullable Siblings get(Bytes key) {
        byte[] keyBytes = ByteArrays.of(key);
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
        int slot = current.claim(ByteArrays.of(found.getKey()), hash); // shares the tree's array
        if (slot >= 0) {
            Object before = current.get(slot + 1);
            // A change from here on writes a marker to the slot, which makes the compare-and-set fail.
            if (!isChanging && entries.get() == version) {
                current.compareAndSet(slot + 1, before, found.getValue());
            }
        }
        if (current.isFull()) {
            resize(current);
        }
        return found.getValue();
    }

    /**
     * Returns the capacity limit for the store's size. Rounded down to a power of two, it fits all keys at half load.
     */
    private int maxCapacity() {
        return 4 * Math.max(INITIAL_CAPACITY, entries.get().size());
    }

    /** Replaces a full table with an empty one, larger if allowed. Copying entries would stall the calling reader. */
    private synchronized void resize(Table full) {
        if (table == full) {
            int capacity = Math.min(2 * full.capacity, Integer.highestOneBit(maxCapacity()));
            while (capacity > SMALL_CAPACITY && (long) MAX_SLOT_BYTES * capacity > freeHeap.getAsLong()) {
                capacity /= 2;
            }
            table = new Table(capacity);
        }
    }

    /** Reads cannot be refused, so a large table must leave a tenth of the heap. */
    private static long freeHeap() {
        return JvmHeap.max() / 10 * 9 - JvmHeap.used();
    }

    /** Invalidates the changed keys before a new version is published. Must be followed by {@link #afterChange}. */
    void beforeChange(List<Effect> changes) {
        isChanging = true;
        Table current = table;
        boolean isObsolete = current.capacity > 2 * maxCapacity();
        for (Effect change : changes) {
            isObsolete |= !(change instanceof Effect.StoreChanged);
        }
        if (isObsolete) {
            table = new Table(INITIAL_CAPACITY);
            return;
        }
        if (!current.isUsed) {
            return; // spares the hashing on a member that does not read the store by key
        }
        Object marker = new Object(); // unique, since a reader may still expect the marker of an earlier change
        for (Effect batch : changes) {
            for (Effect.StoreChanged.Change change : ((Effect.StoreChanged) batch).changes()) {
                byte[] key = ByteArrays.of(change.key());
                int slot = current.find(key, hash(key));
                if (slot >= 0) {
                    current.setRelease(slot + 1, marker);
                }
            }
        }
    }

    /** Resumes caching after the new version has been published. */
    void afterChange() {
        isChanging = false;
    }

    /** Returns the table's capacity in keys. */
    int size() {
        return table.capacity;
    }

    private static int hash(byte[] key) {
        int hash = Arrays.hashCode(key) * 0x9E3779B9;
        return hash ^ hash >>> 16;
    }

    /** An open-addressing table. Each key is adjacent to its values for locality, and never changes its slot. */
    private static final class Table {

        private static final VarHandle SLOTS = MethodHandles.arrayElementVarHandle(Object[].class);
        private static final int SEGMENT_BITS = 13;
        private static final int SEGMENT_MASK = (1 << SEGMENT_BITS) - 1;

        /** One large array would need contiguous free heap, which G1 may not find when the state is at its budget. */
        private final Object[][] segments;

        private final int capacity;
        private final AtomicInteger claimed = new AtomicInteger();

        /** Set by every reader before it checks for a change, unlike {@link #claimed}, which may lag behind a slot. */
        private volatile boolean isUsed;

        Table(int capacity) {
            int segmentLength = Math.min(2 * capacity, SEGMENT_MASK + 1);
            this.segments = new Object[2 * capacity / segmentLength][segmentLength];
            this.capacity = capacity;
        }

        @Nullable Object get(int slot) {
            return SLOTS.getVolatile(segments[slot >>> SEGMENT_BITS], slot & SEGMENT_MASK);
        }

        void setRelease(int slot, Object value) {
            SLOTS.setRelease(segments[slot >>> SEGMENT_BITS], slot & SEGMENT_MASK, value);
        }

        boolean compareAndSet(int slot, @Nullable Object expected, Object value) {
            return SLOTS.compareAndSet(segments[slot >>> SEGMENT_BITS], slot & SEGMENT_MASK, expected, value);
        }

        boolean isFull() {
            return claimed.get() > capacity / 2;
        }

        private int slot(int hash, int probe) {
            return 2 * (hash + probe & capacity - 1);
        }

        /** Returns the slot of a key, or -1. */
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

        /** Finds or claims the slot of a key. Returns -1 if all probed slots hold other keys. */
        int claim(byte[] key, int hash) {
            if (!isUsed) {
                isUsed = true;
            }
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
