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
 * <p>So that a busy topic does not displace the others, two kinds of local runs move to a <em>reserve</em> instead: those
 * that a subscriber with backpressure has yet to receive, and those of a stream that has little in the window.
 */
public final class RetainedWindow {

    /** A stream is quiet if it takes at most one in this many of the window's bytes. */
    private static final int QUIET_SHARE = 128;

    private final long limit;
    private final long quietBytes;
    private final ArrayDeque<Entry> order = new ArrayDeque<>();
    private final Reserve owed = new Reserve();
    private final Reserve quiet = new Reserve();
    private final Predicate<Publications> isOwed;
    private long bytes;

    /** Creates a window without reserves. */
    public RetainedWindow(long limit) {
        this(limit, 0, run -> false);
    }

    public RetainedWindow(long limit, Predicate<Publications> isOwed) {
        this(limit, limit / QUIET_SHARE, isOwed);
    }

    private RetainedWindow(long limit, long quietBytes, Predicate<Publications> isOwed) {
        this.limit = limit;
        this.quietBytes = quietBytes;
        this.isOwed = isOwed;
    }

    public void add(RetainedRuns runs, Publications run, long now) {
        runs.append(run, now);
        order.addLast(new Entry(runs, now));
        for (Bytes payload : run.payloads()) {
            charge(runs, Limits.cost(payload));
        }
        while (bytes > limit) {
            evictOldest();
        }
        owed.trim(limit / 2, isOwed);
        quiet.trim(limit / 8, any -> true);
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

    /**
     * Returns {@link RetainedRuns#firstSince} the start of a peer. One that joins promptly is owed nothing of a stream
     * that is evicted within seconds, or every join under load would begin with a gap.
     */
    public long firstOwed(RetainedRuns runs, long startedAt, long now) {
        long first = runs.firstSince(startedAt);
        boolean isBusy = runs.windowBytes > quietBytes
                && bytes > limit / 4
                && startedAt - order.getFirst().added < Limits.FIRST_LINKS_NANOS;
        return now - startedAt < Limits.FIRST_LINKS_NANOS && (first == 0 || isBusy) ? Long.MAX_VALUE : first;
    }

    /** Evicts everything retained of streams that will receive no more messages. */
    public void forget(List<? extends KnownStream> streams) {
        for (KnownStream stream : streams) {
            charge(stream.runs(), -stream.runs().windowBytes);
            stream.runs().clear();
        }
        order.removeIf(entry -> entry.runs.isEmpty());
    }

    private void evictOldest() {
        RetainedRuns oldest = order.getFirst().runs;
        Publications run = oldest.run(oldest.reserved);
        Reserve reserve = isOwed.test(run) ? owed : oldest.windowBytes <= quietBytes ? quiet : null;
        if (reserve != null) {
            long cost = oldest.cost(oldest.reserved++);
            charge(oldest, -cost);
            reserve.add(new Reserved(order.removeFirst().runs, run, cost));
            return;
        }
        oldest.evictReserved(run.last());
        charge(oldest, -Limits.cost(oldest.oldest()));
        if (oldest.evictOldest()) {
            order.removeFirst();
        }
    }

    private void charge(RetainedRuns runs, long cost) {
        runs.windowBytes += cost;
        bytes += cost;
    }

    private record Entry(RetainedRuns runs, long added) {}

    private record Reserved(RetainedRuns runs, Publications run, long cost) {}

    /** Runs that have left the window, oldest first. One that its stream has evicted stays charged until its turn. */
    private static final class Reserve {
        private final ArrayDeque<Reserved> queue = new ArrayDeque<>();
        private long bytes;

        void add(Reserved entry) {
            queue.addLast(entry);
            bytes += entry.cost;
        }

        void trim(long limit, Predicate<Publications> isNeeded) {
            while (!queue.isEmpty() && (bytes > limit || !isNeeded.test(queue.getFirst().run))) {
                Reserved oldest = queue.removeFirst();
                bytes -= oldest.cost;
                oldest.runs.evictReserved(oldest.run.last());
            }
        }
    }
}
