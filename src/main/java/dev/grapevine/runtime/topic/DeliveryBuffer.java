package dev.grapevine.runtime.topic;

import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Overflow;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A bounded buffer of messages and gaps for one subscriber of a topic. It holds at most {@code capacity} messages and
 * {@link #MAX_LARGE_BYTES} of large ones. Gaps keep their position and do not count towards the capacity. There is at
 * most one between two messages of a publisher, so their number is bounded by the numbers of messages and publishers.
 *
 * <p>Filled on the event loop and drained on the subscriber's thread, one batch at a time under the buffer's lock.
 */
final class DeliveryBuffer implements DeliveryQueue {

    /** The limit for large messages: twice the maximum message size, so that any message fits while half is free. */
    static final long MAX_LARGE_BYTES = 128L << 20;

    /** The limit of gaps for a pattern, which may match any number of topics. */
    static final int MAX_PATTERN_GAPS = 65_536;

    private final int capacity;
    private final Overflow overflow;
    private final ArrayDeque<MessageBatch> batches = new ArrayDeque<>();
    /** Gaps for the oldest messages that were dropped, by publisher. Emitted before any other of its messages. */
    private final Map<MessageBatch.Source, MessageBatch> leadingGaps = new TreeMap<>();
    /** Gaps after the last buffered message, by publisher. Emitted before its next message. */
    private final Map<MessageBatch.Source, MessageBatch> trailingGaps = new TreeMap<>();

    /** Gaps of publishers that may have published more than is known. Emitted after all their known messages. */
    private final Map<MessageBatch.Source, MessageBatch> openEndedGaps = new TreeMap<>();

    /** Gaps that have waited for too many messages of other publishers. Emitted before anything else. */
    private final ArrayDeque<MessageBatch> overdueGaps = new ArrayDeque<>();

    private int messages;
    private long largeBytes;
    private long takenSinceGaps;
    private volatile boolean overflowed;

    DeliveryBuffer(int capacity, Overflow overflow) {
        this.capacity = capacity;
        this.overflow = overflow;
    }

    /**
     * Adds a batch.
     *
     * @return the number of messages dropped as a result
     */
    @Override
    public synchronized long offer(MessageBatch batch) {
        if (overflowed) {
            return 0;
        }
        if (batch.topic() != null && gaps() > MAX_PATTERN_GAPS) {
            collapseGaps();
        }
        if (batch.isOpenEnded()) {
            openEndedGaps.put(batch.source(), batch);
            return 0;
        }
        if (!openEndedGaps.isEmpty()) {
            openEndedGaps.computeIfPresent(
                    batch.source(), (source, before) -> batch.toGap(batch.last() + 1, batch.last(), Gap.Reason.LOST));
        }
        if (batch.isGap()) {
            // Merged to at most one gap between two messages of a publisher, so gaps cannot accumulate without
            // messages.
            trailingGaps.merge(batch.source(), batch, DeliveryBuffer::cover);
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

    int capacity() {
        return capacity;
    }

    /** Returns whether a batch can be added without an overflow. */
    synchronized boolean fits(MessageBatch batch) {
        return countFitting(batch) == batch.messages();
    }

    private int gaps() {
        return overdueGaps.size() + leadingGaps.size() + trailingGaps.size() + openEndedGaps.size();
    }

    /** Replaces the gaps of all topics by one open-ended gap per publisher. */
    private void collapseGaps() {
        Set<Origin> publishers = new TreeSet<>();
        for (Collection<MessageBatch> gaps :
                List.of(overdueGaps, leadingGaps.values(), trailingGaps.values(), openEndedGaps.values())) {
            gaps.forEach(gap -> publishers.add(gap.origin()));
            gaps.clear();
        }
        publishers.forEach(publisher -> overdueGaps.add(MessageBatch.gap(publisher, 1, 0, Gap.Reason.OVERFLOW)));
    }

    /** Returns how many leading messages of a batch fit into the buffer. */
    private int countFitting(MessageBatch batch) {
        return within(batch, Math.min(batch.messages(), capacity - messages), MAX_LARGE_BYTES - largeBytes);
    }

    /** Returns how many leading messages of a batch, up to {@code max}, stay within a byte limit for large messages. */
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
        MessageBatch refused = trailingGaps.remove(batch.source());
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
            MessageBatch missing = trailingGaps.remove(batch.source());
            if (missing != null) {
                recordDropped(leadingGaps, missing);
            }
            recordDropped(leadingGaps, batch.head(skipped));
        }
        accept(batch.tail(skipped));
        return dropped + skipped;
    }

    /** Returns how many leading messages of a batch must be dropped for the rest to fit into an empty buffer. */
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

    private static void recordDropped(Map<MessageBatch.Source, MessageBatch> dropped, MessageBatch batch) {
        dropped.merge(
                batch.source(), batch.toGap(batch.first(), batch.last(), Gap.Reason.OVERFLOW), (a, b) -> cover(a, b));
    }

    static MessageBatch cover(MessageBatch earlier, MessageBatch later) {
        Gap.Reason reason = earlier.gap() == Gap.Reason.LOST && later.gap() == Gap.Reason.LOST
                ? Gap.Reason.LOST
                : Gap.Reason.OVERFLOW;
        return earlier.toGap(earlier.first(), later.last(), reason);
    }

    /**
     * Removes and returns the next messages or gap.
     *
     * @param max the maximum number of messages
     * @param maxLargeBytes the maximum total size of the large messages among them
     * @return messages, one gap, or null if nothing can be taken
     */
    @Override
    public synchronized @Nullable MessageBatch poll(int max, long maxLargeBytes) {
        if (takenSinceGaps >= capacity && !batches.isEmpty()) {
            collectOverdueGaps();
        }
        if (!overdueGaps.isEmpty()) {
            return overdueGaps.remove();
        }
        MessageBatch next = batches.peek();
        if (next == null) {
            MessageBatch before = takeAny(leadingGaps);
            MessageBatch trailing = before != null ? before : takeAny(trailingGaps);
            return trailing != null ? trailing : takeAny(openEndedGaps);
        }
        MessageBatch before = leadingGaps.remove(next.source());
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
     * Collects the leading gaps, and those of publishers without buffered messages. Called once per {@code capacity}
     * messages, so that other publishers' traffic cannot delay such a gap indefinitely.
     */
    private void collectOverdueGaps() {
        takenSinceGaps = 0;
        overdueGaps.addAll(leadingGaps.values());
        leadingGaps.clear();
        if (trailingGaps.isEmpty() && openEndedGaps.isEmpty()) {
            return;
        }
        Set<MessageBatch.Source> waiting = new HashSet<>();
        batches.forEach(batch -> waiting.add(batch.source()));
        for (Map<MessageBatch.Source, MessageBatch> gaps : List.of(trailingGaps, openEndedGaps)) {
            gaps.values().stream()
                    .filter(gap -> !waiting.contains(gap.source()))
                    .forEach(overdueGaps::add);
            gaps.keySet().retainAll(waiting);
        }
    }

    private static @Nullable MessageBatch takeAny(Map<MessageBatch.Source, MessageBatch> dropped) {
        Iterator<MessageBatch> all = dropped.values().iterator();
        if (!all.hasNext()) {
            return null;
        }
        MessageBatch first = all.next();
        all.remove();
        return first;
    }

    /**
     * Returns how many more messages fit until the buffer is half full, rounded up, or 0 if large messages take more
     * than half of their limit.
     */
    @Override
    public synchronized int replayCapacity() {
        return largeBytes > MAX_LARGE_BYTES / 2 ? 0 : Math.max(0, (capacity + 1) / 2 - messages);
    }

    @Override
    public synchronized long size() {
        return messages;
    }

    @Override
    public synchronized boolean isEmpty() {
        return batches.isEmpty() && gaps() == 0;
    }

    /**
     * Returns whether the buffer has overflowed under {@link Overflow#ERROR}, which fails the subscription once the
     * buffer is drained.
     */
    @Override
    public boolean hasOverflowed() {
        return overflowed;
    }

    @Override
    public synchronized void clear() {
        batches.clear();
        overdueGaps.clear();
        leadingGaps.clear();
        trailingGaps.clear();
        openEndedGaps.clear();
        messages = 0;
        largeBytes = 0;
    }
}
