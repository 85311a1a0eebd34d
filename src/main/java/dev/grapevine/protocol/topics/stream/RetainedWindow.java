package dev.grapevine.protocol.topics.stream;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A byte limit over the messages retained for repair, either of the local streams or of the forwarded ones. When it is
 * exceeded, the oldest messages of all streams are evicted one by one. A queue with one entry per run, in insertion
 * order, identifies the stream that has the oldest message, so adding and evicting are O(1) per message.
 *
 * <p>Runs that a subscriber with backpressure has yet to receive move to a <em>reserve</em> of half the limit instead,
 * since its credit does not keep other topics from filling the window.
 */
public final class RetainedWindow {

    private final long limit;
    private final ArrayDeque<Entry> order = new ArrayDeque<>();
    private final ArrayDeque<RetainedRuns> reserve = new ArrayDeque<>();
    private final Predicate<Publications> isOwed;
    private long bytes;
    private long reservedBytes;

    public RetainedWindow(long limit) {
        this(limit, run -> false);
    }

    public RetainedWindow(long limit, Predicate<Publications> isOwed) {
        this.limit = limit;
        this.isOwed = isOwed;
    }

    public void add(RetainedRuns runs, Publications run, long now) {
        runs.append(run, now);
        order.addLast(new Entry(runs, now));
        for (Bytes payload : run.payloads()) {
            bytes += Limits.cost(payload);
        }
        while (bytes > limit) {
            evictOldest();
        }
        while (!reserve.isEmpty()
                && (reservedBytes > limit / 2 || !isOwed.test(reserve.getFirst().run(0)))) {
            evictReserved(reserve.removeFirst());
        }
    }

    /** Evicts every run that was added at or before the given time. */
    public void expire(long added) {
        while (!order.isEmpty() && order.getFirst().added - added <= 0) {
            evictOldest();
        }
    }

    /**
     * Returns the first sequence added after a given time, for each stream that advanced since.
     *
     * @param since the time, exclusive. Only the newest {@link Limits#PULL_MESSAGES} runs are examined
     */
    public Map<RetainedRuns, Long> firstAddedSince(long since) {
        Map<RetainedRuns, Long> firsts = new HashMap<>();
        Map<RetainedRuns, Integer> counts = new HashMap<>();
        Iterator<Entry> newest = order.descendingIterator();
        for (int left = Limits.PULL_MESSAGES; left > 0 && newest.hasNext(); left--) {
            Entry entry = newest.next();
            if (entry.added - since <= 0) {
                break;
            }
            int count = counts.merge(entry.runs, 1, Integer::sum);
            firsts.put(entry.runs, entry.runs.firstOfNewest(count));
        }
        return firsts;
    }

    /** Evicts everything retained of streams that will receive no more messages. */
    public void forget(List<? extends KnownStream> streams) {
        for (KnownStream stream : streams) {
            while (stream.runs().reserved > 0) {
                evictReserved(stream.runs());
            }
            bytes -= stream.runs().clear();
        }
        reserve.removeIf(RetainedRuns::isEmpty);
        order.removeIf(entry -> entry.runs.isEmpty());
    }

    private void evictOldest() {
        RetainedRuns oldest = order.getFirst().runs;
        if (oldest.reserved > 0 || isOwed.test(oldest.run(0))) {
            long cost = oldest.cost(oldest.reserved++);
            bytes -= cost;
            reservedBytes += cost;
            reserve.addLast(order.removeFirst().runs);
            return;
        }
        bytes -= Limits.cost(oldest.oldest());
        if (oldest.evictOldest()) {
            order.removeFirst();
        }
    }

    private void evictReserved(RetainedRuns runs) {
        runs.reserved--;
        reservedBytes -= runs.evictRun();
    }

    private record Entry(RetainedRuns runs, long added) {}
}
