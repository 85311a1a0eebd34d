package dev.grapevine.runtime.topic;

import org.jspecify.annotations.Nullable;

/**
 * The messages and gaps of one priority that wait for one subscriber. Filled on the event loop and drained on the
 * subscriber's thread.
 */
interface DeliveryQueue {

    /** Adds a batch for this subscriber alone, and returns how many messages its overflow strategy dropped. */
    long offer(MessageBatch batch);

    /** Removes and returns one gap, or messages within both limits, or null if nothing can be taken. */
    @Nullable MessageBatch poll(int max, long maxLargeBytes);

    /** Returns how many retained messages may be fetched ahead. */
    int replayCapacity();

    boolean isEmpty();

    /** Returns the number of messages, without gaps. */
    long size();

    /** Returns whether the subscription must fail once the queue is empty. */
    default boolean hasOverflowed() {
        return false;
    }

    /** Releases everything, because the subscription has ended. */
    void clear();
}
