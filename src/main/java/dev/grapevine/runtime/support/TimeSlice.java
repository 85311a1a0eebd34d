package dev.grapevine.runtime.support;

import dev.grapevine.runtime.UserThreads;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * Limits how long one subscription keeps a delivery thread while others are waiting for it. The clock is read once per
 * batch, and batches grow only while the subscriber is fast. Used by the draining thread only.
 */
final class TimeSlice {

    private static final long SLICE_NANOS = 10_000_000L;
    private static final long BATCH_NANOS = 1_000_000L;
    private static final long MAX_BATCH = 1_024;

    /** Null for a user-supplied scheduler, whose thread is never released early. */
    private final @Nullable UserThreads threads;

    private long batch;
    private long startedAt;
    private long batchStartedAt;
    private boolean over;

    TimeSlice(Scheduler scheduler) {
        this.threads = scheduler instanceof UserThreads own ? own : null;
        this.batch = threads == null ? Long.MAX_VALUE : 1;
    }

    void start() {
        if (threads != null) {
            startedAt = threads.nanos();
            batchStartedAt = startedAt;
            over = false;
        }
    }

    /** Returns how many elements may be emitted before the next call of {@link #emitted}. */
    long batch() {
        return batch;
    }

    void emitted() {
        if (threads != null) {
            long now = threads.nanos();
            batch = now - batchStartedAt < BATCH_NANOS ? Math.min(2 * batch, MAX_BATCH) : 1;
            batchStartedAt = now;
            if (now - startedAt >= SLICE_NANOS) {
                startedAt = now;
                over = threads.hasWaitingTasks();
            }
        }
    }

    /** Returns whether the subscription must release the thread and queue up behind the others. */
    boolean isOver() {
        return over;
    }
}
