package dev.grapevine.topic;

/**
 * The priority of a message. Critical messages overtake queued normal messages.
 *
 * <p>Messages with the same publisher, topic and priority are delivered in order. There is no ordering across
 * priorities.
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
