package dev.grapevine.protocol.topics.stream;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * A byte limit over the messages retained for repair, either of the local streams or of the forwarded ones. When it is
 * exceeded, the oldest messages of all streams are evicted one by one. A queue with one entry per run, in insertion
 * order, identifies the stream that has the oldest message, so adding and evicting are O(1) per message.
 */
public final class RetainedWindow {

    private final long limit;
    private final ArrayDeque<Entry> order = new ArrayDeque<>();
    private long bytes;

    public RetainedWindow(long limit) {
        this.limit = limit;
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
            bytes -= stream.runs().clear();
        }
        order.removeIf(entry -> entry.runs.isEmpty());
    }

    private void evictOldest() {
        RetainedRuns oldest = order.getFirst().runs;
        bytes -= Limits.cost(oldest.oldest());
        if (oldest.evictOldest()) {
            order.removeFirst();
        }
    }

    private record Entry(RetainedRuns runs, long added) {}
}
