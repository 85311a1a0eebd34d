package dev.grapevine.protocol.topics.replay;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.RetainedRuns;

/**
 * Buffers the newest live messages of a stream while a replay catches up, so that the last step needs no request. It is
 * bounded by a limit of its own and a shared budget. The oldest messages are evicted, and requested again.
 */
final class LiveTail {

    private final RetainedRuns runs = new RetainedRuns();
    private final ByteBudget budget;
    private long bytes;

    LiveTail(ByteBudget budget) {
        this.budget = budget;
    }

    /** Returns the lowest buffered sequence at or after the given one, or {@link Long#MAX_VALUE} if there is none. */
    long firstFrom(long sequence) {
        return runs.firstFrom(sequence);
    }

    void add(Publications run) {
        long cost = 0;
        for (Bytes payload : run.payloads()) {
            cost += Limits.cost(payload);
        }
        while (!runs.isEmpty() && bytes + cost > Limits.REPLAY_TAIL_BYTES) {
            evictOldest();
        }
        if (cost <= Limits.REPLAY_TAIL_BYTES && budget.reserve(cost)) {
            bytes += cost;
            runs.append(run, 0);
        }
    }

    /** Returns messages from a buffered sequence up to {@code to}, as many as fit into one run. */
    Publications run(long from, long to) {
        return runs.repair(from, to);
    }

    /** Discards the messages up to a sequence. */
    void forget(long to) {
        while (runs.first() <= to) {
            evictOldest();
        }
    }

    private void evictOldest() {
        long cost = Limits.cost(runs.oldest());
        runs.evictOldest();
        budget.release(cost);
        bytes -= cost;
    }
}
