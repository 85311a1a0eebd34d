package dev.grapevine.protocol.topics.stream;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The retained runs of one stream, in sequence order; those of a remote stream need not be contiguous. A ring buffer
 * gives binary search for repairs and O(1) eviction of the oldest.
 */
public final class RetainedRuns {

    private static final @Nullable Publications[] NONE = {};

    /** How many of the oldest runs are in a reserve of the {@link RetainedWindow}. */
    int reserved;

    /** The bytes that the window charges for the other runs. */
    long windowBytes;

    private @Nullable Publications[] ring = NONE;

    /** When each run of the ring was added. */
    private long[] addedAt = {};

    /** When the newest evicted message was added, if any was evicted. */
    private long evictedAddedAt;

    private boolean hasEvicted;
    private int head;
    private int size;
    private long first;

    public boolean isEmpty() {
        return size == 0;
    }

    /** Returns the oldest retained sequence, or {@link Long#MAX_VALUE} if there is none. */
    public long first() {
        return size == 0 ? Long.MAX_VALUE : first;
    }

    /** Returns the lowest retained sequence at or after the given one, or {@link Long#MAX_VALUE} if there is none. */
    public long firstFrom(long sequence) {
        if (sequence <= first || size == 0) {
            return first();
        }
        int position = indexOf(sequence);
        if (sequence <= run(position).last()) {
            return sequence;
        }
        return position + 1 < size ? run(position + 1).first() : Long.MAX_VALUE;
    }

    /** Returns the first sequence of the given number of newest runs. */
    long firstOfNewest(int runs) {
        return runs >= size ? first : run(size - runs).first();
    }

    /** Returns the first sequence that was added at or after a time: 0 if it is evicted, and {@link Long#MAX_VALUE} if there is none. */
    public long firstSince(long time) {
        if (hasEvicted && evictedAddedAt - time >= 0) {
            return 0;
        }
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (addedAt(middle) - time < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == size ? Long.MAX_VALUE : run(low).first();
    }

    /** Returns whether a message is retained. */
    public boolean contains(long sequence) {
        return firstFrom(sequence) == sequence;
    }

    /** Returns the newest retained sequence, or 0 if there is none. */
    public long last() {
        return size == 0 ? 0 : run(size - 1).last();
    }

    /** Returns when a retained message was added. */
    public long timeOf(long sequence) {
        return addedAt(indexOf(sequence));
    }

    /** Appends a run, which must follow all retained ones. */
    public void append(Publications run, long now) {
        if (size == ring.length) {
            grow();
        }
        if (size == 0) {
            first = run.first();
        }
        ring[(head + size) & (ring.length - 1)] = run;
        addedAt[(head + size) & (ring.length - 1)] = now;
        size++;
    }

    /** Returns the large message at a sequence, or null if it is not retained or not large. */
    public @Nullable Bytes large(long sequence) {
        if (size == 0 || sequence < first) {
            return null;
        }
        Publications run = run(indexOf(sequence));
        return run.first() == sequence && Limits.isLarge(run) ? run.payloads().get(0) : null;
    }

    public Bytes oldest() {
        Publications run = run(0);
        return run.payloads().get((int) (first - run.first()));
    }

    /** Evicts the oldest message, and returns whether it was the last of its run. */
    public boolean evictOldest() {
        hasEvicted = true;
        evictedAddedAt = addedAt[head];
        first++;
        if (first <= run(0).last()) {
            return false;
        }
        ring[head] = null;
        head = (head + 1) & (ring.length - 1);
        size--;
        first = size == 0 ? first : run(0).first();
        return true;
    }

    /** Returns the bytes that are charged for what is left of a run. */
    long cost(int position) {
        Publications run = run(position);
        return run.payloads().stream()
                .skip(Math.max(0, first - run.first()))
                .mapToLong(Limits::cost)
                .sum();
    }

    /** Evicts the reserved runs up to a sequence. */
    void evictReserved(long last) {
        for (; reserved > 0 && first <= last; reserved--) {
            evictRun();
        }
    }

    private void evictRun() {
        first = run(0).last();
        evictOldest();
    }

    /** Evicts all messages. */
    void clear() {
        while (size > 0) {
            evictRun();
        }
        reserved = 0;
        ring = NONE;
        head = 0;
        addedAt = new long[0];
    }

    /**
     * Returns contiguous messages from a retained sequence up to {@code to}, as many as fit into one frame. Messages
     * published one by one are thus retransmitted in batches, which makes catching up cheaper than keeping up.
     */
    public Publications repair(long from, long to) {
        int position = indexOf(from);
        Publications run = run(position);
        if (from == run.first() && (to == run.last() || (to > run.last() && standsAlone(position)))) {
            return run;
        }
        List<Bytes> payloads = new ArrayList<>();
        long bytes = 0;
        boolean isAlone = false;
        for (long at = from; at <= to; at++) {
            if (at > run.last()) {
                if (++position == size || run(position).first() != at) {
                    break;
                }
                run = run(position);
            }
            Bytes payload = run.payloads().get((int) (at - run.first()));
            bytes += HeaderedBytes.size(payload);
            boolean isFull = bytes > DisseminationFrame.RUN_BYTES || payloads.size() == DisseminationFrame.MAX_PAYLOADS;
            if (at > from && (isFull || isAlone || Limits.isLarge(payload.length()))) {
                break;
            }
            isAlone = Limits.isLarge(payload.length());
            payloads.add(payload);
        }
        return new Publications(run.origin(), run.topic(), from, List.copyOf(payloads), run.way());
    }

    /** Returns whether the next run is not contiguous with this one, or would not fit into the same frame. */
    private boolean standsAlone(int position) {
        if (position + 1 == size) {
            return true;
        }
        Publications run = run(position);
        Publications next = run(position + 1);
        return next.first() != run.last() + 1
                || Limits.isLarge(run)
                || Limits.isLarge(next)
                || run.size() + next.size() > DisseminationFrame.RUN_BYTES
                || run.payloads().size() + next.payloads().size() > DisseminationFrame.MAX_PAYLOADS;
    }

    private int indexOf(long sequence) {
        int low = 0;
        int high = size - 1;
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (run(middle).first() <= sequence) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }

    Publications run(int position) {
        return Objects.requireNonNull(ring[(head + position) & (ring.length - 1)]);
    }

    private long addedAt(int position) {
        return addedAt[(head + position) & (ring.length - 1)];
    }

    private void grow() {
        Publications[] larger = new Publications[Math.max(2, ring.length * 2)];
        long[] times = new long[larger.length];
        for (int i = 0; i < size; i++) {
            larger[i] = run(i);
            times[i] = addedAt(i);
        }
        addedAt = times;
        ring = larger;
        head = 0;
    }
}
