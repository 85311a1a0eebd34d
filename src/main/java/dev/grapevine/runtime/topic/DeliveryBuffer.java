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
    private final ArrayDeque<MessageBatch> runs = new ArrayDeque<>();
    /** Oldest messages that gave way, by publisher: to be told before anything else of that publisher. */
    private final Map<Origin, MessageBatch> droppedBefore = new TreeMap<>();
    /** What is missing behind the last message that waits, by publisher: to be told before the next one. */
    private final Map<Origin, MessageBatch> untold = new TreeMap<>();

    /** Publishers that may have said more than what is known, always behind all that is. */
    private final Map<Origin, MessageBatch> unheard = new TreeMap<>();

    private int messages;
    private long largeBytes;
    private long takenSinceGaps;
    private volatile boolean overflown;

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
    public synchronized long offer(MessageBatch run) {
        if (overflown) {
            return 0;
        }
        if (run.isOpenEnded()) {
            unheard.put(run.origin(), run);
            return 0;
        }
        if (!unheard.isEmpty()) {
            unheard.computeIfPresent(run.origin(), (origin, before) -> MessageBatch.unheard(origin, run.last() + 1));
        }
        if (run.isGap()) {
            // Between two messages of a publisher there is one gap at most, so gaps cannot pile up without messages.
            untold.merge(run.origin(), run, DeliveryBuffer::cover);
            return 0;
        }
        int room = room(run);
        if (room == run.messages()) {
            accept(run);
            return 0;
        }
        switch (overflow) {
            case ERROR -> {
                overflown = true;
                acceptHead(run, room);
            }
            case DROP_NEWEST -> {
                acceptHead(run, room);
                remember(untold, run.tail(room));
            }
            case DROP_OLDEST -> {
                return dropOldest(run);
            }
        }
        return (long) run.messages() - room;
    }

    /** How many messages of a run, from its first on, have room. */
    private int room(MessageBatch run) {
        return within(run, Math.min(run.messages(), capacity - messages), MAX_LARGE_BYTES - largeBytes);
    }

    /** How many of the first messages of a run there are before the large ones among them pass a number of bytes. */
    static int within(MessageBatch run, int most, long bytes) {
        long left = bytes;
        for (int i = 0; run.mayBeLarge() && i < most; i++) {
            left -= run.largeBytes(i);
            if (left < 0) {
                return i;
            }
        }
        return most;
    }

    private void acceptHead(MessageBatch run, int room) {
        if (room > 0) {
            accept(run.head(room));
        }
    }

    private void accept(MessageBatch run) {
        MessageBatch refused = untold.remove(run.origin());
        if (refused != null) {
            runs.add(refused);
        }
        runs.add(run);
        messages += run.messages();
        largeBytes += run.largeBytes();
    }

    private void taken(MessageBatch run) {
        messages -= run.messages();
        largeBytes -= run.largeBytes();
    }

    private long dropOldest(MessageBatch run) {
        long dropped = 0;
        while (room(run) < run.messages() && !runs.isEmpty()) {
            MessageBatch oldest = runs.remove();
            if (oldest.isGap()) {
                remember(droppedBefore, oldest);
                continue;
            }
            int excess = Math.max(1, messages + run.messages() - capacity);
            MessageBatch first = oldest.head(Math.min(excess, oldest.messages()));
            remember(droppedBefore, first);
            if (first.messages() < oldest.messages()) {
                runs.addFirst(oldest.tail(first.messages()));
            }
            taken(first);
            dropped += first.messages();
        }
        int skipped = tooMany(run);
        if (skipped > 0) {
            MessageBatch missing = untold.remove(run.origin());
            if (missing != null) {
                remember(droppedBefore, missing);
            }
            remember(droppedBefore, run.head(skipped));
        }
        accept(run.tail(skipped));
        return dropped + skipped;
    }

    /** How many messages of a run, from its first on, the empty buffer would have no room for beside those behind them. */
    private int tooMany(MessageBatch run) {
        int tooMany = Math.max(0, run.messages() - capacity);
        long left = MAX_LARGE_BYTES;
        for (int i = run.messages() - 1; run.mayBeLarge() && i >= tooMany; i--) {
            left -= run.largeBytes(i);
            if (left < 0) {
                return i + 1;
            }
        }
        return tooMany;
    }

    private static void remember(Map<Origin, MessageBatch> dropped, MessageBatch run) {
        dropped.merge(
                run.origin(),
                MessageBatch.gap(run.origin(), run.first(), run.last(), Gap.Reason.OVERFLOW),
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
    public synchronized @Nullable MessageBatch poll(int most, long mostLargeBytes) {
        MessageBatch next = runs.peek();
        if (next == null) {
            MessageBatch before = takeAny(droppedBefore);
            MessageBatch behind = before != null ? before : takeAny(untold);
            return behind != null ? behind : takeAny(unheard);
        }
        MessageBatch before = takenSinceGaps >= capacity ? overdue() : droppedBefore.remove(next.origin());
        if (before != null) {
            return before;
        }
        if (next.isGap()) {
            return runs.remove();
        }
        int taken = within(next, Math.min(most, next.messages()), mostLargeBytes);
        if (taken == 0) {
            return null;
        }
        runs.remove();
        if (taken < next.messages()) {
            runs.addFirst(next.tail(taken));
            next = next.head(taken);
        }
        taken(next);
        takenSinceGaps += taken;
        return next;
    }

    /**
     * A gap of a publisher of whom nothing waits, as there may always be something of others: looked for once in so many
     * messages as may wait. Null if there is none.
     */
    private @Nullable MessageBatch overdue() {
        MessageBatch before = takeAny(droppedBefore);
        if (before != null) {
            return before;
        }
        Set<Origin> waiting = new HashSet<>();
        runs.forEach(run -> waiting.add(run.origin()));
        MessageBatch behind = takeBut(waiting, untold);
        if (behind == null) {
            behind = takeBut(waiting, unheard);
        }
        if (behind == null) {
            takenSinceGaps = 0;
        }
        return behind;
    }

    private static @Nullable MessageBatch takeBut(Set<Origin> waiting, Map<Origin, MessageBatch> gaps) {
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
        return runs.isEmpty() && droppedBefore.isEmpty() && untold.isEmpty() && unheard.isEmpty();
    }

    /** Whether the buffer has overflown and its strategy ends the subscription once what waits is delivered. */
    @Override
    public boolean isOverflown() {
        return overflown;
    }

    @Override
    public synchronized void clear() {
        runs.clear();
        droppedBefore.clear();
        untold.clear();
        unheard.clear();
        messages = 0;
        largeBytes = 0;
    }
}
