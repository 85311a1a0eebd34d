package dev.grapevine.protocol.topics.replay;

import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.topics.stream.ByteBudget;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.RetainedRuns;

/**
 * Messages of one stream that a replay cannot deliver yet. It is bounded by a limit of its own and a shared budget.
 * What does not fit is requested again.
 */
final class ReplayCache {

    private final RetainedRuns runs = new RetainedRuns();
    private final ByteBudget budget;
    private long bytes;

    ReplayCache(ByteBudget budget) {
        this.budget = budget;
    }

    /** Returns the messages, for reading only. */
    RetainedRuns runs() {
        return runs;
    }

    /** Appends a run if it fits, and returns whether it did. */
    boolean offer(Publications run, long now) {
        long cost = Demand.cost(run.payloads());
        if (run.first() <= runs.last() || bytes + cost > Limits.REPLAY_TAIL_BYTES || !budget.reserve(cost)) {
            return false;
        }
        bytes += cost;
        runs.append(run, now);
        return true;
    }

    /** Appends a run at the expense of the oldest messages. */
    void push(Publications run, long now) {
        long cost = Demand.cost(run.payloads());
        while (!runs.isEmpty() && bytes + cost > Limits.REPLAY_TAIL_BYTES) {
            evictOldest();
        }
        offer(run, now);
    }

    /** Discards the messages up to a sequence. */
    void forget(long to) {
        while (!runs.isEmpty() && runs.first() <= to) {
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
