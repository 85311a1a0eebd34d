package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.DisseminationFrame;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.PublishFlow;
import dev.grapevine.topic.Priority;
import org.jspecify.annotations.Nullable;

/** A {@code publish} or {@code publishAll} call that can wait for capacity. Its messages reach the core in batches. */
abstract class Waiter {

    /**
     * The maximum size of a batch, unless a single payload is larger: one run on the wire. With several runs per step,
     * each link would write all of them before the next link writes the first, so each run would be encoded once per
     * peer and would have left the CPU cache by then.
     */
    static final int BATCH_BYTES = DisseminationFrame.RUN_BYTES;

    /** The maximum messages per batch. Bounded buffers, such as the tail of a replay, hold only whole batches. */
    static final int BATCH_MESSAGES = 2048;

    final Priority priority;

    /** The position in arrival order across all wait queues. Confined to the event loop. */
    long ticket;

    /** When it was queued, by the event loop's clock. */
    long queuedAt;

    Waiter(Priority priority) {
        this.priority = priority;
    }

    /** Returns the stream for a topic, or for a causal topic's stream, at this priority. */
    static String stream(String topic, Priority priority) {
        return priority == Priority.CRITICAL ? StreamName.critical(topic) : topic;
    }

    static boolean isLarge(@Nullable Bytes payload) {
        return payload != null && payload.length() > DisseminationFrame.MAX_CHUNK_BYTES;
    }

    /** Returns whether the next message is large. Large and small messages never share a batch. */
    abstract boolean isLarge();

    abstract PublishFlow flow();

    /** Releases what the call shares with other topics, because it now waits in its flow's queue, which can take long. */
    abstract void onThrottled();
}
