package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the out-of-order messages of one stream: disjoint runs in sequence order, and placeholders for large messages
 * that are being fetched. It is bounded by a message count of its own and a byte budget that all streams share, and
 * refuses what does not fit. Each run is charged {@link Limits#RUN_OVERHEAD}, since it separates two holes.
 */
final class ReorderBuffer {

    private final int maxMessages;
    private final ByteBudget budget;
    private final TreeMap<Long, BufferEntry> runs = new TreeMap<>();
    private int messages;
    private boolean refused;

    ReorderBuffer(int maxMessages, ByteBudget budget) {
        this.maxMessages = maxMessages;
        this.budget = budget;
    }

    boolean isEmpty() {
        return runs.isEmpty();
    }

    /** Returns the first buffered sequence, or {@link Long#MAX_VALUE} if there is none. */
    long first() {
        return runs.isEmpty() ? Long.MAX_VALUE : runs.firstKey();
    }

    /** Returns the first sequence of the last entry, or {@link Long#MAX_VALUE} if there is none. */
    long last() {
        return runs.isEmpty() ? Long.MAX_VALUE : runs.lastKey();
    }

    /**
     * Returns how many more messages are worth requesting. That is 0 while the buffer is more than half full, to avoid
     * tiny requests, and after a refusal until an entry is removed.
     */
    int capacity() {
        return refused || messages > maxMessages / 2 ? 0 : maxMessages - messages;
    }

    /** Returns the parts of a range that are not buffered, in order. */
    List<Range> absent(long from, long to) {
        List<Range> absent = new ArrayList<>();
        long at = from;
        Map.Entry<Long, BufferEntry> run = runs.floorEntry(from);
        if (run == null) {
            run = runs.higherEntry(from);
        }
        while (run != null && run.getKey() <= to && at <= to) {
            if (run.getKey() > at) {
                absent.add(new Range(at, run.getKey() - 1));
            }
            at = Math.max(at, run.getKey() + run.getValue().count());
            run = runs.higherEntry(run.getKey());
        }
        if (at <= to) {
            absent.add(new Range(at, to));
        }
        return absent;
    }

    /**
     * Buffers messages that are absent so far.
     *
     * @return how many were accepted, counting from the first
     */
    int hold(Publications run, Range part) {
        List<Bytes> payloads = Range.of(run).equals(part) ? run.payloads() : copy(run, part);
        int taken = fitting(payloads);
        refused |= taken < payloads.size();
        if (taken == payloads.size()) {
            runs.put(part.from(), new BufferEntry.Run(payloads));
        } else if (taken > 0) {
            runs.put(part.from(), new BufferEntry.Run(copy(run, new Range(part.from(), part.from() + taken - 1))));
        }
        return taken;
    }

    /** Reserves capacity for as many messages as fit, and returns their number. */
    private int fitting(List<Bytes> payloads) {
        if (!budget.reserve(Limits.RUN_OVERHEAD)) {
            return 0;
        }
        int taken = 0;
        while (taken < payloads.size() && messages < maxMessages && budget.reserve(Limits.cost(payloads.get(taken)))) {
            messages++;
            taken++;
        }
        if (taken == 0) {
            budget.release(Limits.RUN_OVERHEAD);
        }
        return taken;
    }

    /** Copies the bytes of a partial run, since they may be views of a frame far larger than what is counted. */
    static List<Bytes> copy(Publications run, Range part) {
        List<Bytes> copies = new ArrayList<>();
        for (Bytes payload : part.of(run.payloads(), run.first())) {
            copies.add(HeaderedBytes.copy(payload));
        }
        return List.copyOf(copies);
    }

    /**
     * Adds a placeholder for a large message.
     *
     * @param transfer the message, absent so far
     * @param isNext whether it is the next to be delivered, in which case it is always admitted
     * @return false if there is no capacity
     */
    boolean place(Transfer transfer, boolean isNext) {
        if (messages >= maxMessages && !isNext) {
            refused = true;
            return false;
        }
        messages++;
        runs.put(transfer.sequence(), transfer);
        transfer.placed(true);
        return true;
    }

    /** Removes the placeholder of a large message. */
    void displace(Transfer transfer) {
        runs.remove(transfer.sequence());
        taken(transfer);
    }

    /** Records that something did not fit. */
    void refuse() {
        refused = true;
    }

    /**
     * Removes and returns the entry at a sequence, if it can be delivered or reported as a gap.
     *
     * @return the entry, or null
     */
    @Nullable BufferEntry take(long first) {
        BufferEntry held = runs.get(first);
        if (held == null || !isSettled(held)) {
            return null;
        }
        runs.remove(first);
        taken(held);
        return held;
    }

    private static boolean isSettled(BufferEntry held) {
        return held.isWhole() || (held instanceof Transfer transfer && transfer.isTooLong());
    }

    private void taken(BufferEntry held) {
        refused = false;
        messages -= held.count();
        if (held instanceof BufferEntry.Run run) {
            budget.release(Limits.RUN_OVERHEAD);
            for (Bytes payload : run.payloads()) {
                budget.release(Limits.cost(payload));
            }
        } else if (held instanceof Transfer transfer) {
            transfer.placed(false);
        }
    }

    /** Returns the sequence of the first complete entry, or {@link Long#MAX_VALUE} if there is none. */
    long firstWhole() {
        for (Map.Entry<Long, BufferEntry> entry : runs.entrySet()) {
            if (entry.getValue().isWhole()) {
                return entry.getKey();
            }
        }
        return Long.MAX_VALUE;
    }

    /** Returns the first sequence of the entry that contains the given one, or else the given one. */
    long entryStart(long sequence) {
        Map.Entry<Long, BufferEntry> entry = runs.floorEntry(sequence);
        return entry != null && sequence < entry.getKey() + entry.getValue().count() ? entry.getKey() : sequence;
    }

    /** Discards all entries before a sequence. */
    void drop(long before) {
        while (!runs.isEmpty() && runs.firstKey() < before) {
            taken(runs.pollFirstEntry().getValue());
        }
    }
}
