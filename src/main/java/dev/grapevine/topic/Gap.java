package dev.grapevine.topic;

import dev.grapevine.membership.Origin;

/**
 * A range of messages, from one publisher and of one priority, that this subscriber will not receive.
 *
 * <p>A gap is {@linkplain #isOpenEnded() open-ended} if the publisher crashed or was partitioned away and may have
 * published messages that this node does not know about. A cache that follows the topic should then reload its data. If
 * the publisher returns, the messages that it still retains are delivered.
 *
 * <p>When a publisher dies, the open-ended gap appears on the topics on which this node has received from it. The gap
 * appears on all topics if the publisher was unreachable for 2 s or more, or ended before this node could meet it. A
 * graceful stop causes such a gap only if this node had no link to the publisher, was paused, or could not resume a
 * muted topic. See {@code docs/reference/topics.md#open-ended-gaps} for the two losses that have no gap.
 *
 * <p>In a full mesh, messages that are known to be missing are given up:
 *
 * <ul>
 *   <li>immediately, if their publisher leaves, restarts or refuses connections;
 *   <li>after 2 minutes of its silence, if later messages or a replay wait for them. Time in which this node has lost
 *       all of several peers does not count;
 *   <li>otherwise after an hour of its silence.
 * </ul>
 *
 * <p>In partial-view mode, a publisher that is declared dead may be taken for killed. Its missing messages are then a
 * gap, even if it returns.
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
