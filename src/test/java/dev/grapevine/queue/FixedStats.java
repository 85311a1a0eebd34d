package dev.grapevine.queue;

import java.time.Instant;
import java.util.Optional;

/** The counts of a queue, as a test states them. */
public record FixedStats(
        String queue, long waiting, long delayed, long retrying, long dead, long bytes, Optional<Instant> waitingSince)
        implements QueueStats {

    @Override
    public long running() {
        return 0;
    }

    @Override
    public long failing() {
        return 0;
    }

    public static FixedStats empty(String queue) {
        return new FixedStats(queue, 0, 0, 0, 0, 0, Optional.empty());
    }
}
