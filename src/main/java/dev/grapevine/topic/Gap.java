package dev.grapevine.topic;

import dev.grapevine.membership.Origin;

/**
 * A range of messages, from one publisher and of one priority, that this subscriber will not receive.
 *
 * <p>A gap is {@linkplain #isOpenEnded() open-ended} if the publisher crashed or was partitioned away and may have
 * published messages that this node does not know about. A cache that follows the topic should then reload its data. If
 * the publisher returns, the messages that it still retains are delivered.
 *
 * @param topic the topic name
 * @param publisher the publisher of the missing messages
 * @param priority the priority of the missing messages
 * @param from the first missing sequence number
 * @param to the last missing sequence number, inclusive; {@code from - 1} if the gap is open-ended
 * @param reason the reason why the messages are missing
 * @param <T> the topic's value type
 */
public record Gap<T>(String topic, Origin publisher, Priority priority, long from, long to, Reason reason)
        implements Delivery<T> {

    /** The cause of a gap. */
    public enum Reason {
        /** The messages were lost in transit and are no longer retained, or their publisher is gone. */
        LOST,
        /** The subscriber was too slow, and its overflow strategy dropped the messages. */
        OVERFLOW,
        /** The codec failed to decode the message. */
        UNDECODABLE,
        /** The message was not acknowledged before its attempts or its retention ran out, or the node stopped. */
        GIVEN_UP
    }

    /**
     * Returns the number of messages known to be missing.
     *
     * @return at least 1, or 0 if the gap is open-ended
     */
    public long count() {
        return to - from + 1;
    }

    /**
     * Returns whether an unknown number of messages, possibly none, is missing from sequence number {@code from} on.
     *
     * @return {@code true} if the gap has no known end
     */
    public boolean isOpenEnded() {
        return to < from;
    }
}
