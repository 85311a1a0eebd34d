package dev.grapevine.runtime.limit;

import dev.grapevine.limit.BucketStore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The buckets of all stores on one member, its own and its copies, in a segmented LRU cache. Full buckets are dropped
 * first. Buckets that have refused a command have four fifths of the memory to themselves, so that a flood of new keys
 * does not free a limited client. Not thread-safe.
 */
final class BucketTable {

    /** The heap that a bucket takes besides its state. */
    static final int OVERHEAD = 128;

    private static final byte[] NO_STATE = {};

    private final long maxBytes;
    private final Runnable onEviction;
    private final BucketClock clock;

    /** The buckets that are full, and kept only to beat the copies from before their reset. */
    private final Map<BucketKey, StoredBucket> reset = new LinkedHashMap<>();

    private final Map<BucketKey, StoredBucket> refused = new LinkedHashMap<>();
    private final Map<BucketKey, StoredBucket> others = new LinkedHashMap<>();

    /** All buckets, by {@link StoredBucket#keptUntil}. The JDK's priority queue cannot replace an element in less than O(n). */
    private final List<StoredBucket> heap = new ArrayList<>();

    private long bytes;
    private long refusedBytes;

    BucketTable(long maxBytes, BucketClock clock, Runnable onEviction) {
        this.maxBytes = maxBytes;
        this.clock = clock;
        this.onEviction = onEviction;
    }

    long bytes() {
        return bytes;
    }

    int size() {
        return heap.size();
    }

    @Nullable StoredBucket get(BucketKey key, long now) {
        StoredBucket bucket = others.get(key);
        bucket = bucket != null ? bucket : refused.getOrDefault(key, reset.get(key));
        return bucket == null || bucket.keptUntil() - now <= 0 ? null : bucket;
    }

    /** Returns the buckets of all stores. It copies one array, which is quick at any size. */
    List<StoredBucket> snapshot() {
        return new ArrayList<>(heap);
    }

    /** One command's access to its bucket. */
    final class Update implements BucketStore.Bucket {

        private final StoredBucket before;
        private final long now;
        private StoredBucket after;
        private boolean isFirstRefusal;

        private Update(StoredBucket before, long now) {
            this.before = before;
            this.after = before;
            this.now = now;
        }

        @Override
        public byte @Nullable [] state() {
            return nanosToLive() == 0 ? null : after.state;
        }

        @Override
        public long nanosToLive() {
            return after.nanosToLive(now);
        }

        @Override
        public void set(byte[] state, long nanosToLive) {
            after = before.next(nanosToLive > 0 ? state : NO_STATE, nanosToLive, clock.next(now), now);
        }

        /** Stores the result. A bucket that is left unchanged has refused the command. */
        void commit() {
            if (after.stamp != before.stamp) {
                put(after, now);
            } else if (nanosToLive() > 0) {
                isFirstRefusal = !before.wasRefused;
                markRefused(before, now);
            }
        }

        /** Returns whether the other copy lacks the result. */
        boolean hasChanged() {
            return after.stamp != before.stamp || isFirstRefusal;
        }

        boolean isReset() {
            return after.generation != before.generation;
        }
    }

    Update update(BucketKey key, BucketType type, long now) {
        StoredBucket bucket = get(key, now);
        return new Update(
                bucket != null ? bucket : new StoredBucket(key, type, NO_STATE, now, now, clock.next(now), 0), now);
    }

    /** Keeps the better of two copies, and returns whether that is a write which this member lacked. */
    boolean merge(StoredBucket copy, long now) {
        clock.observe(copy.stamp);
        StoredBucket own = get(copy, now);
        boolean isSameWrite = own != null && own.stamp == copy.stamp && own.stamp != 0;
        if (own == null || copy.supersedes(own, now)) {
            copy.wasRefused |= own != null && isSameWrite && own.wasRefused;
            copy.isMoving = own != null && own.isMoving;
            put(copy, now);
            return !isSameWrite;
        } else if (isSameWrite && copy.wasRefused) {
            markRefused(own, now);
        }
        return false;
    }

    private void markRefused(StoredBucket bucket, long now) {
        unlink(bucket);
        bucket.wasRefused = true;
        link(bucket, now);
    }

    private void put(StoredBucket bucket, long now) {
        StoredBucket old = unlink(bucket);
        link(bucket, now);
        if (old == null) {
            heap.add(bucket);
        }
        sift(bucket, old == null ? heap.size() - 1 : old.heapIndex);
        // Two for each write keep up with the expiries, and no write pays for an idle hour.
        for (int dropped = 0; dropped < 2 && hasExpired(now); dropped++) {
            remove(heap.get(0));
        }
        while (bytes > maxBytes) {
            remove(hasExpired(now) ? heap.get(0) : victim(now));
        }
    }

    private boolean hasExpired(long now) {
        return !heap.isEmpty() && heap.get(0).keptUntil() - now <= 0;
    }

    private StoredBucket victim(long now) {
        Map<BucketKey, StoredBucket> live = others.isEmpty() || refusedBytes > maxBytes / 5 * 4 ? refused : others;
        StoredBucket eldest =
                (reset.isEmpty() ? live : reset).values().iterator().next();
        if (eldest.nanosToLive(now) > 0) {
            onEviction.run();
        }
        return eldest;
    }

    void remove(BucketKey key) {
        StoredBucket bucket = unlink(key);
        if (bucket != null) {
            StoredBucket last = heap.remove(heap.size() - 1);
            if (bucket.heapIndex < heap.size()) {
                sift(last, bucket.heapIndex);
            }
        }
    }

    private void link(StoredBucket bucket, long now) {
        (bucket.nanosToLive(now) == 0 ? reset : bucket.wasRefused ? refused : others).put(bucket, bucket);
        count(bucket, 1);
    }

    private @Nullable StoredBucket unlink(BucketKey key) {
        StoredBucket bucket = others.remove(key);
        bucket = bucket != null ? bucket : refused.remove(key);
        bucket = bucket != null ? bucket : reset.remove(key);
        if (bucket != null) {
            count(bucket, -1);
        }
        return bucket;
    }

    private void count(StoredBucket bucket, int sign) {
        long size = sign * (OVERHEAD + (long) bucket.state.length);
        bytes += size;
        refusedBytes += bucket.wasRefused ? size : 0;
    }

    /** Fills a vacant position of the heap with a bucket, which moves up or down from there. */
    private void sift(StoredBucket bucket, int vacant) {
        int at = vacant;
        while (at > 0 && isEarlier(bucket, heap.get((at - 1) / 2))) {
            at = place(heap.get((at - 1) / 2), at);
        }
        for (int child = 2 * at + 1; child < heap.size(); child = 2 * at + 1) {
            boolean isRight = child + 1 < heap.size() && isEarlier(heap.get(child + 1), heap.get(child));
            StoredBucket earliest = heap.get(isRight ? child + 1 : child);
            if (!isEarlier(earliest, bucket)) {
                break;
            }
            at = place(earliest, at);
        }
        place(bucket, at);
    }

    /** Returns the position that the bucket has left. */
    private int place(StoredBucket bucket, int index) {
        int left = bucket.heapIndex;
        bucket.heapIndex = index;
        heap.set(index, bucket);
        return left;
    }

    private static boolean isEarlier(StoredBucket one, StoredBucket other) {
        return one.keptUntil() - other.keptUntil() < 0;
    }
}
