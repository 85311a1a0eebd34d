package dev.grapevine.runtime.limit;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.limit.BucketStore;
import dev.grapevine.runtime.limit.BucketMessage.Item;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of all stores on one member, in a segmented LRU cache. Buckets that have refused a command have four
 * fifths of the memory to themselves, so that a flood of new keys does not free a limited client. Not thread-safe.
 */
final class BucketTable {

    /** The heap that a bucket takes besides its state. */
    static final int OVERHEAD = 128;

    /** About 73 years, which can be added to the clock. */
    private static final long FOREVER = Long.MAX_VALUE / 4;

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Entry(String store, byte[] state, long expiresAt, boolean wasRefused) {}

    private final long maxBytes;
    private final Runnable onEviction;
    private final Map<UUID, Entry> refused = new LinkedHashMap<>();
    private final Map<UUID, Entry> others = new LinkedHashMap<>();
    private long bytes;
    private long refusedBytes;
    private long writesUntilSweep;

    BucketTable(long maxBytes, Runnable onEviction) {
        this.maxBytes = maxBytes;
        this.onEviction = onEviction;
    }

    long bytes() {
        return bytes;
    }

    boolean contains(UUID key, long now) {
        return find(key, now) != null;
    }

    byte[] apply(String store, BucketStore.Operation operation, Item command, long now) {
        Entry before = find(command.key(), now);
        var bucket = new BucketStore.Bucket() {
            @Nullable Entry entry = before == null ? null : new Entry(store, before.state, before.expiresAt, true);

            @Override
            public byte @Nullable [] state() {
                return entry == null ? null : entry.state;
            }

            @Override
            public long nanosToLive() {
                return entry == null ? 0 : entry.expiresAt - now;
            }

            @Override
            public void set(byte[] state, long nanosToLive) {
                long expiresAt = now + Math.min(nanosToLive, FOREVER);
                entry = nanosToLive <= 0
                        ? null
                        : new Entry(store, state, expiresAt, before != null && before.wasRefused);
            }
        };
        byte[] reply = operation.apply(bucket, command.data().toArray());
        put(command.key(), bucket.entry, now);
        return reply;
    }

    /** Keeps the bucket that expires later, which has fewer permits. */
    void merge(String store, Item item, long now) {
        Entry own = find(item.key(), now);
        if (own == null || own.expiresAt - now < item.nanosToLive()) {
            put(item.key(), new Entry(store, item.data().toArray(), now + item.nanosToLive(), item.wasRefused()), now);
        }
    }

    /** Removes the matching buckets of a store, and returns them with the refused ones first. */
    List<Item> take(String store, Predicate<UUID> matches, long now) {
        List<Item> taken = new ArrayList<>();
        sweep(
                now,
                (key, entry) -> entry.store.equals(store)
                        && matches.test(key)
                        && taken.add(new Item(key, entry.expiresAt - now, entry.wasRefused, Bytes.wrap(entry.state))));
        return taken;
    }

    private @Nullable Entry find(UUID key, long now) {
        Entry entry = others.getOrDefault(key, refused.get(key));
        return entry == null || entry.expiresAt - now <= 0 ? null : entry;
    }

    private void put(UUID key, @Nullable Entry entry, long now) {
        count(refused.remove(key), -1);
        count(others.remove(key), -1);
        if (entry != null) {
            (entry.wasRefused ? refused : others).put(key, entry);
            count(entry, 1);
        }
        if (--writesUntilSweep < 0) {
            sweep(now, (anyKey, anyEntry) -> false);
        }
        while (bytes > maxBytes) {
            Map<UUID, Entry> segment = others.isEmpty() || refusedBytes > maxBytes / 5 * 4 ? refused : others;
            UUID eldest = segment.keySet().iterator().next();
            if (contains(eldest, now)) {
                onEviction.run();
            }
            count(segment.remove(eldest), -1);
        }
    }

    /** Removes the expired and the matching buckets. The next sweep is due when writes have paid for its cost. */
    private void sweep(long now, BiPredicate<UUID, Entry> matches) {
        for (Map<UUID, Entry> segment : List.of(refused, others)) {
            segment.entrySet().removeIf(next -> {
                boolean isRemoved =
                        next.getValue().expiresAt - now <= 0 || matches.test(next.getKey(), next.getValue());
                count(isRemoved ? next.getValue() : null, -1);
                return isRemoved;
            });
        }
        writesUntilSweep = 1_024L + (refused.size() + others.size()) / 2;
    }

    private void count(@Nullable Entry entry, int sign) {
        if (entry != null) {
            long size = sign * (OVERHEAD + (long) entry.state.length);
            bytes += size;
            refusedBytes += entry.wasRefused ? size : 0;
        }
    }
}
