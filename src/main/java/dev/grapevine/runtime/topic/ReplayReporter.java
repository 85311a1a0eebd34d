package dev.grapevine.runtime.topic;

import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Calls the callbacks of one {@code Topic.replay} subscription in order with its deliveries. The event loop records
 * what it queues, and the draining thread reports.
 *
 * <p>The end of the history is not an entry of the subscription's queues, because they drop, merge and defer entries.
 * It is reached when each stream has been delivered as far as it was queued.
 */
final class ReplayReporter {

    private record Stream(Priority priority, MessageBatch.Source source) {}

    private final Consumer<? super ReplayStart> onStart;
    private final Runnable onCaughtUp;
    private final Queue<ReplayStart> starts = new ConcurrentLinkedQueue<>();

    /** The end of the queued history of each stream that has some. */
    private final Map<Stream, Long> undelivered = new ConcurrentHashMap<>();

    private volatile boolean hasEnded;
    private boolean isReported;

    ReplayReporter(Consumer<? super ReplayStart> onStart, Runnable onCaughtUp) {
        this.onStart = onStart;
        this.onCaughtUp = onCaughtUp;
    }

    void started(ReplayStart start) {
        starts.add(start);
    }

    /** Records a batch that is about to be queued. */
    void queued(Priority priority, MessageBatch batch) {
        if (!hasEnded) {
            undelivered.put(new Stream(priority, batch.source()), end(batch));
        }
    }

    void historyEnded() {
        hasEnded = true;
    }

    void reportStarts() {
        for (ReplayStart start = starts.poll(); start != null; start = starts.poll()) {
            onStart.accept(start);
        }
    }

    void delivered(Priority priority, MessageBatch batch) {
        if (!isReported) {
            undelivered.computeIfPresent(
                    new Stream(priority, batch.source()), (stream, end) -> end <= end(batch) ? null : end);
        }
    }

    /** Reports the end of the history if it has been reached. */
    void reportEnd(BooleanSupplier isDrained) {
        if (!isReported && hasEnded && (undelivered.isEmpty() || isDrained.getAsBoolean())) {
            isReported = true;
            undelivered.clear();
            reportStarts();
            onCaughtUp.run();
        }
    }

    /** An open-ended gap follows the message at which it ends. */
    private static long end(MessageBatch batch) {
        return Math.max(batch.first(), batch.last());
    }
}
