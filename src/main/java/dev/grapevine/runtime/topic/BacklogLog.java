package dev.grapevine.runtime.topic;

import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Overflow;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A linked list of batches that any number of subscribers read through cursors. An entry is released when the last
 * cursor has passed it, so a subscriber costs constant memory however far it is behind. Guarded by the lock of its
 * {@link StreamBacklog}.
 */
final class BacklogLog {

    /** A replay may always fetch this many messages ahead, and more while the budget is ample. */
    private static final int REPLAY_MESSAGES = 512;

    private static final long REPLAY_STEP_BYTES = 1 << 20;

    private final StreamBacklog stream;
    private final Backlog backlog;
    private final Set<Cursor> cursors = new LinkedHashSet<>();

    /** The empty entry that the next batch fills. Cursors that have caught up point to it. */
    private Entry tail = new Entry(0, 0);

    private Entry head = tail;

    BacklogLog(StreamBacklog stream, Backlog backlog) {
        this.stream = stream;
        this.backlog = backlog;
    }

    StreamBacklog stream() {
        return stream;
    }

    Set<Cursor> cursors() {
        return cursors;
    }

    long bytes() {
        return tail.position - head.position;
    }

    Cursor open(DeliverySubscription<?> subscriber, SubscriberPacer pacer) {
        Cursor cursor = new Cursor(subscriber, pacer);
        cursors.add(cursor);
        tail.readers++;
        return cursor;
    }

    void append(MessageBatch batch, Backlog.Charge charge, long now) {
        if (!cursors.isEmpty()) {
            charge.retain();
            Entry next = new Entry(tail.position + charge.bytes(), tail.index + batch.messages());
            tail.content = new Content(batch, charge, now, next);
            tail = next;
        }
    }

    private void trim() {
        while (head.readers == 0 && head.content != null) {
            Content released = head.content;
            head.content = null; // a tenured entry would keep all its successors alive
            released.charge.release();
            head = released.next;
        }
    }

    /**
     * Returns the {@linkplain SubscriberPacer#lag lag} of the healthiest subscriber that still needs the oldest entry.
     */
    double lag(long now) {
        return cursors.stream()
                .filter(cursor -> cursor.entry == head)
                .mapToDouble(cursor -> cursor.lag(now))
                .min()
                .orElse(0);
    }

    /**
     * Evicts the oldest entry and up to about the given number of bytes, stopping short of any subscriber that lags
     * much less.
     */
    void evict(long bytes, long now) {
        double lag = lag(now);
        long end = head.position + Math.min(bytes, bytes() / 2);
        for (Cursor cursor : cursors) {
            if (cursor.lag(now) < lag / 2) {
                end = Math.min(end, cursor.entry.position);
            }
        }
        Deque<Entry> newestFirst = new ArrayDeque<>();
        Entry kept = head;
        while (kept.content != null && (kept == head || kept.position < end)) {
            newestFirst.push(kept);
            kept = kept.content.next;
        }
        skip(newestFirst, kept);
        trim();
    }

    /**
     * Moves cursors past the evicted entries. Iterates backwards, so that each entry is summarised once for all the
     * cursors before it.
     */
    private void skip(Deque<Entry> newestFirst, Entry kept) {
        Map<Entry, List<Cursor>> readers = cursors.stream().collect(Collectors.groupingBy(cursor -> cursor.entry));
        Map<MessageBatch.Source, MessageBatch> openEnded = new TreeMap<>();
        Map<MessageBatch.Source, MessageBatch> missing = new TreeMap<>();
        for (Entry entry : newestFirst) {
            MessageBatch gap = asGap(Objects.requireNonNull(entry.content).batch, 0);
            readers.getOrDefault(entry, List.of())
                    .forEach(cursor -> cursor.skipTo(kept, openEnded.values(), missing.values()));
            if (gap.isOpenEnded()) {
                openEnded.putIfAbsent(gap.source(), gap);
            } else {
                missing.merge(gap.source(), gap, (later, earlier) -> DeliveryBuffer.cover(earlier, later));
            }
        }
    }

    private static MessageBatch asGap(MessageBatch batch, int taken) {
        return batch.isGap() ? batch : batch.toGap(batch.first() + taken, batch.last(), Gap.Reason.OVERFLOW);
    }

    private record Content(MessageBatch batch, Backlog.Charge charge, long arrivedAt, Entry next) {}

    private static final class Entry {
        /** The bytes appended before this entry. */
        private final long position;

        /** The messages appended before this entry. */
        private final long index;

        private @Nullable Content content;
        private int readers;

        Entry(long position, long index) {
            this.position = position;
            this.index = index;
        }
    }

    /** One subscriber's position in the log. */
    final class Cursor implements DeliveryQueue {
        private final DeliverySubscription<?> subscriber;
        private final SubscriberPacer pacer;
        private Entry entry = tail;
        private int offset;
        private long consumedBytes;
        private long updateAt = Long.MAX_VALUE;
        private boolean closed;

        /**
         * The gaps for evicted messages, merged by publisher. Null unless the cursor was moved since it last took a
         * message.
         */
        private @Nullable DeliveryBuffer evicted;

        private Cursor(DeliverySubscription<?> subscriber, SubscriberPacer pacer) {
            this.subscriber = subscriber;
            this.pacer = pacer;
        }

        private long pendingMessages() {
            return tail.index - entry.index - offset;
        }

        private long pendingBytes() {
            Content content = entry.content;
            long taken =
                    content == null || offset == 0 ? 0 : content.charge.bytes() * offset / content.batch.messages();
            return tail.position - entry.position - taken;
        }

        /** Returns the pacer, updated with the subscriber's progress. */
        SubscriberPacer sample(long now) {
            if (evicted == null) {
                pacer.waitsSince(entry.content == null ? now : entry.content.arrivedAt);
            }
            pacer.sample(subscriber.taken(), consumedBytes, pendingBytes(), subscriber.hasDemand(), now);
            return pacer;
        }

        private double lag(long now) {
            return sample(now).lag(stream.isProtected(), now);
        }

        /** Triggers an update of the stream's demand once the subscriber has consumed this many more bytes. */
        void updateAfter(long bytes) {
            updateAt = consumedBytes + bytes;
        }

        @Override
        public long offer(MessageBatch batch) {
            stream.append(BacklogLog.this, batch);
            return 0;
        }

        @Override
        public @Nullable MessageBatch poll(int max, long maxLargeBytes) {
            synchronized (stream) {
                MessageBatch gap = evicted == null ? null : evicted.poll(max, maxLargeBytes);
                Content content = entry.content;
                if (gap != null || closed || content == null) {
                    return gap;
                }
                evicted = null;
                long before = pendingBytes();
                MessageBatch taken = take(content, max, maxLargeBytes);
                consumedBytes += before - pendingBytes();
                if (consumedBytes >= updateAt) {
                    updateAt = Long.MAX_VALUE;
                    backlog.scheduleUpdate(stream);
                }
                return taken;
            }
        }

        private @Nullable MessageBatch take(Content content, int max, long maxLargeBytes) {
            MessageBatch taken = content.batch;
            if (!taken.isGap()) {
                MessageBatch rest = taken.tail(offset);
                int count = DeliveryBuffer.within(rest, Math.min(max, rest.messages()), maxLargeBytes);
                if (count == 0) {
                    return null;
                }
                taken = rest.head(count);
                offset += count;
            }
            if (offset == content.batch.messages()) {
                moveTo(content.next);
                trim();
            }
            return taken;
        }

        private void moveTo(Entry next) {
            entry.readers--;
            next.readers++;
            entry = next;
            offset = 0;
        }

        private void skipTo(Entry kept, Collection<MessageBatch> openEnded, Collection<MessageBatch> missing) {
            DeliveryBuffer gaps = evicted != null ? evicted : new DeliveryBuffer(1, Overflow.DROP_OLDEST);
            evicted = gaps;
            if (subscriber.showsGaps()) {
                gaps.offer(asGap(Objects.requireNonNull(entry.content).batch, offset));
                openEnded.forEach(gaps::offer);
                missing.forEach(gaps::offer);
            }
            backlog.evicted(subscriber, kept.index - entry.index - offset);
            moveTo(kept);
        }

        @Override
        public int replayCapacity() {
            synchronized (stream) {
                if (pendingBytes() > backlog.budget() / 4) {
                    return 0;
                }
                boolean ample = tail.index > 0 && backlog.bytes() < backlog.budget() / 2;
                long step = ample
                        ? Math.max(1, Math.min(REPLAY_STEP_BYTES, backlog.budget() / 16) / (tail.position / tail.index))
                        : 0;
                return (int) Math.max(step, REPLAY_MESSAGES - pendingMessages());
            }
        }

        @Override
        public long size() {
            synchronized (stream) {
                return closed ? 0 : pendingMessages();
            }
        }

        @Override
        public boolean isEmpty() {
            synchronized (stream) {
                return closed
                        || (subscriber.showsGaps()
                                ? entry == tail && (evicted == null || evicted.isEmpty())
                                : pendingMessages() == 0);
            }
        }

        @Override
        public void clear() {
            synchronized (stream) {
                if (!closed) {
                    closed = true;
                    evicted = null;
                    entry.readers--;
                    cursors.remove(this);
                    trim();
                    stream.closed(BacklogLog.this);
                }
            }
        }
    }
}
