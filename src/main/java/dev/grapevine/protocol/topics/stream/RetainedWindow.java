package dev.grapevine.protocol.topics.stream;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * The bound over what this member retains for repair: of its own streams, or of those that it forwards. When it is passed,
 * the oldest message of all streams gives way, one by one: a queue of streams, one entry a run and in the order in which
 * they were added, says whose that is. So the oldest message of the head's stream is the oldest of all, and each message
 * is added and evicted once: O(1).
 */
public final class RetainedWindow {

    private final long limit;
    private final ArrayDeque<Entry> order = new ArrayDeque<>();
    private long bytes;

    public RetainedWindow(long limit) {
        this.limit = limit;
    }

    public void add(RetainedRuns runs, Publications run, long now) {
        runs.append(run);
        order.addLast(new Entry(runs, now));
        for (Bytes payload : run.payloads()) {
            bytes += Limits.cost(payload);
        }
        while (bytes > limit) {
            evictOldest();
        }
    }

    /** Gives up every run that was added at a time or before. */
    public void expire(long added) {
        while (!order.isEmpty() && order.getFirst().added - added <= 0) {
            evictOldest();
        }
    }

    /**
     * Where each stream went on since a time.
     *
     * @param since only what was added later counts, and of that the newest {@link Limits#PULL_MESSAGES} runs
     * @return the first sequence that was added since, for each stream that went on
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

    /** Gives up all that is retained of some streams, to which nothing is added any more. */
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
