package dev.grapevine.runtime.topic;

import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Overflow;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What waits for one subscriber of a topic: at most so many messages, of these at most {@link #MAX_LARGE_BYTES} of large ones,
 * and the gaps between them in their place. A gap takes no room among the messages; there is never more than one between two
 * messages of a publisher, so their number is bounded by that of the messages and publishers.
 *
 * <p>Filled on the node's thread and emptied on the subscriber's, under the buffer's lock, a run at a time.
 */
final class DeliveryBuffer implements DeliveryQueue {

    /** Most bytes of large messages: twice the longest that can be, so that when half is free any other has room. */
    static final long MAX_LARGE_BYTES = 128L << 20;

    private final int capacity;
    private final Overflow overflow;
    private final ArrayDeque<MessageBatch> batches = new ArrayDeque<>();
    /** Oldest messages that gave way, by publisher: to be told before anything else of that publisher. */
    private final Map<Origin, MessageBatch> leadingGaps = new TreeMap<>();
    /** What is missing behind the last message that waits, by publisher: to be told before the next one. */
    private final Map<Origin, MessageBatch> trailingGaps = new TreeMap<>();

    /** Publishers that may have said more than what is known, always behind all that is. */
    private final Map<Origin, MessageBatch> openEndedGaps = new TreeMap<>();

    private int messages;
    private long largeBytes;
    private long takenSinceGaps;
    private volatile boolean overflowed;

    DeliveryBuffer(int capacity, Overflow overflow) {
        this.capacity = capacity;
        this.overflow = overflow;
    }

    /**
     * Adds a run.
     *
     * @return how many messages the subscriber will not get because of it
     */
    @Override
    public synchronized long offer(MessageBatch batch) {
        if (overflowed) {
            return 0;
        }
        if (batch.isOpenEnded()) {
            openEndedGaps.put(batch.origin(), batch);
            return 0;
        }
        if (!openEndedGaps.isEmpty()) {
            openEndedGaps.computeIfPresent(
                    batch.origin(), (origin, before) -> MessageBatch.openEndedGap(origin, batch.last() + 1));
        }
        if (batch.isGap()) {
            // Between two messages of a publisher there is one gap at most, so gaps cannot pile up without messages.
            trailingGaps.merge(batch.origin(), batch, DeliveryBuffer::cover);
            return 0;
        }
        int fitting = countFitting(batch);
        if (fitting == batch.messages()) {
            accept(batch);
            return 0;
        }
        switch (overflow) {
            case ERROR -> {
                overflowed = true;
                acceptHead(batch, fitting);
            }
            case DROP_NEWEST -> {
                acceptHead(batch, fitting);
                recordDropped(trailingGaps, batch.tail(fitting));
            }
            case DROP_OLDEST -> {
                return dropOldest(batch);
            }
        }
        return (long) batch.messages() - fitting;
    }

    /** How many messages of a run, from its first on, have room. */
    private int countFitting(MessageBatch batch) {
        return within(batch, Math.min(batch.messages(), capacity - messages), MAX_LARGE_BYTES - largeBytes);
    }

    /** How many of the first messages of a run there are before the large ones among them pass a number of bytes. */
    static int within(MessageBatch batch, int max, long bytes) {
        long remaining = bytes;
        for (int i = 0; batch.mayBeLarge() && i < max; i++) {
            remaining -= batch.largeBytes(i);
            if (remaining < 0) {
                return i;
            }
        }
        return max;
    }

    private void acceptHead(MessageBatch batch, int fitting) {
        if (fitting > 0) {
            accept(batch.head(fitting));
        }
    }

    private void accept(MessageBatch batch) {
        MessageBatch refused = trailingGaps.remove(batch.origin());
        if (refused != null) {
            batches.add(refused);
        }
        batches.add(batch);
        messages += batch.messages();
        largeBytes += batch.largeBytes();
    }

    private void release(MessageBatch batch) {
        messages -= batch.messages();
        largeBytes -= batch.largeBytes();
    }

    private long dropOldest(MessageBatch batch) {
        long dropped = 0;
        while (countFitting(batch) < batch.messages() && !batches.isEmpty()) {
            MessageBatch oldest = batches.remove();
            if (oldest.isGap()) {
                recordDropped(leadingGaps, oldest);
                continue;
            }
            int excess = Math.max(1, messages + batch.messages() - capacity);
            MessageBatch first = oldest.head(Math.min(excess, oldest.messages()));
            recordDropped(leadingGaps, first);
            if (first.messages() < oldest.messages()) {
                batches.addFirst(oldest.tail(first.messages()));
            }
            release(first);
            dropped += first.messages();
        }
        int skipped = countExcess(batch);
        if (skipped > 0) {
            MessageBatch missing = trailingGaps.remove(batch.origin());
            if (missing != null) {
                recordDropped(leadingGaps, missing);
            }
            recordDropped(leadingGaps, batch.head(skipped));
        }
        accept(batch.tail(skipped));
        return dropped + skipped;
    }

    /** How many messages of a run, from its first on, the empty buffer would have no room for beside those behind them. */
    private int countExcess(MessageBatch batch) {
        int excess = Math.max(0, batch.messages() - capacity);
        long remaining = MAX_LARGE_BYTES;
        for (int i = batch.messages() - 1; batch.mayBeLarge() && i >= excess; i--) {
            remaining -= batch.largeBytes(i);
            if (remaining < 0) {
                return i + 1;
            }
        }
        return excess;
    }

    private static void recordDropped(Map<Origin, MessageBatch> dropped, MessageBatch batch) {
        dropped.merge(
                batch.origin(),
                MessageBatch.gap(batch.origin(), batch.first(), batch.last(), Gap.Reason.OVERFLOW),
                (a, b) -> cover(a, b));
    }

    static MessageBatch cover(MessageBatch earlier, MessageBatch later) {
        Gap.Reason reason = earlier.gap() == Gap.Reason.LOST && later.gap() == Gap.Reason.LOST
                ? Gap.Reason.LOST
                : Gap.Reason.OVERFLOW;
        return MessageBatch.gap(earlier.origin(), earlier.first(), later.last(), reason);
    }

    /**
     * Takes what comes next.
     *
     * @param most how many messages at most
     * @param mostLargeBytes how many bytes of large ones at most
     * @return messages, one gap, or null if nothing waits that may be taken
     */
    @Override
    public synchronized @Nullable MessageBatch poll(int max, long maxLargeBytes) {
        MessageBatch next = batches.peek();
        if (next == null) {
            MessageBatch before = takeAny(leadingGaps);
            MessageBatch trailing = before != null ? before : takeAny(trailingGaps);
            return trailing != null ? trailing : takeAny(openEndedGaps);
        }
        MessageBatch before = takenSinceGaps >= capacity ? pollOverdueGap() : leadingGaps.remove(next.origin());
        if (before != null) {
            return before;
        }
        if (next.isGap()) {
            return batches.remove();
        }
        int taken = within(next, Math.min(max, next.messages()), maxLargeBytes);
        if (taken == 0) {
            return null;
        }
        batches.remove();
        if (taken < next.messages()) {
            batches.addFirst(next.tail(taken));
            next = next.head(taken);
        }
        release(next);
        takenSinceGaps += taken;
        return next;
    }

    /**
     * A gap of a publisher of whom nothing waits, as there may always be something of others: looked for once in so many
     * messages as may wait. Null if there is none.
     */
    private @Nullable MessageBatch pollOverdueGap() {
        MessageBatch before = takeAny(leadingGaps);
        if (before != null) {
            return before;
        }
        Set<Origin> waiting = new HashSet<>();
        batches.forEach(batch -> waiting.add(batch.origin()));
        MessageBatch trailing = takeExcept(waiting, trailingGaps);
        if (trailing == null) {
            trailing = takeExcept(waiting, openEndedGaps);
        }
        if (trailing == null) {
            takenSinceGaps = 0;
        }
        return trailing;
    }

    private static @Nullable MessageBatch takeExcept(Set<Origin> waiting, Map<Origin, MessageBatch> gaps) {
        for (Origin origin : gaps.keySet()) {
            if (!waiting.contains(origin)) {
                return gaps.remove(origin);
            }
        }
        return null;
    }

    private static @Nullable MessageBatch takeAny(Map<Origin, MessageBatch> dropped) {
        Iterator<MessageBatch> all = dropped.values().iterator();
        if (!all.hasNext()) {
            return null;
        }
        MessageBatch first = all.next();
        all.remove();
        return first;
    }

    /** How many more messages it takes, but one if that is large, until it is half full, or holds one; none if it is. */
    @Override
    public synchronized int replayCapacity() {
        return largeBytes > MAX_LARGE_BYTES / 2 ? 0 : Math.max(0, (capacity + 1) / 2 - messages);
    }

    @Override
    public synchronized boolean isEmpty() {
        return batches.isEmpty() && leadingGaps.isEmpty() && trailingGaps.isEmpty() && openEndedGaps.isEmpty();
    }

    /** Whether the buffer has overflown and its strategy ends the subscription once what waits is delivered. */
    @Override
    public boolean hasOverflowed() {
        return overflowed;
    }

    @Override
    public synchronized void clear() {
        batches.clear();
        leadingGaps.clear();
        trailingGaps.clear();
        openEndedGaps.clear();
        messages = 0;
        largeBytes = 0;
    }
}
