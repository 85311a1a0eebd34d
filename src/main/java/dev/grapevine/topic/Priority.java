package dev.grapevine.topic;

/**
 * The priority of a message. Critical messages overtake queued normal messages.
 *
 * <p>Messages with the same publisher, topic and priority are delivered in order. There is no ordering across
 * priorities.
 *
 * <p>Each priority has its own sequence numbers and backpressure credit. Both share the retention window.
 */
public enum Priority {
    /** The message is queued behind those published before it. */
    NORMAL,
    /**
     * The message overtakes queued normal messages at the publisher, on the links and in subscriber buffers. If lost,
     * it is retransmitted like a normal message.
     */
    CRITICAL
}
