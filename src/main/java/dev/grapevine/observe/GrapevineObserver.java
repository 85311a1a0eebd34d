package dev.grapevine.observe;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.Filling;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.tls.TlsStatus;
import java.time.Duration;

/**
 * An observer is told what happens inside a node. Meters are made of that.
 *
 * <p>Each method is called on a thread of the node and must return at once. Errors that it throws are logged. Methods that are not
 * overridden do nothing.
 */
public interface GrapevineObserver {

    /** An observer that ignores everything. */
    GrapevineObserver NONE = new GrapevineObserver() {};

    /**
     * Tells how a member stands when that has changed. Members that join in a burst are told of together.
     *
     * @param member the member
     * @param status how it stands
     */
    default void memberChanged(Member member, MemberStatus status) {}

    /**
     * Tells that this node has found others, or has lost them.
     *
     * @param state the new state
     */
    default void joinChanged(JoinState state) {}

    /**
     * Tells that the health of this node has changed.
     *
     * @param health the new health; {@link NodeHealth#GOOD} until the first call
     */
    default void healthChanged(NodeHealth health) {}

    /**
     * Tells how far this node has been filled with the maps of the others.
     *
     * @param filling the progress; {@link Filling#SEEKING} until the first call
     */
    default void fillingChanged(Filling filling) {}

    /**
     * Tells that this node leaves with writes that no other member is known to have.
     *
     * @param operations how many writes and removals
     */
    default void leftBehind(long operations) {}

    /**
     * Tells that a map was compared with a peer's.
     *
     * @param comparison the result
     */
    default void compared(Comparison comparison) {}

    /**
     * Tells that writes of others to a map were applied here.
     *
     * @param map the map's name
     * @param count how many at a time
     * @param lag the time since the latest of them was made, at least 0; off by the difference of the two clocks
     */
    default void writesApplied(String map, int count, Duration lag) {}

    /**
     * Tells how many links are open.
     *
     * @param links the number
     */
    default void linksChanged(int links) {}

    /**
     * Tells within a second that links are secured in another way. It is never called without TLS.
     *
     * @param status the new status
     */
    default void tlsChanged(TlsStatus status) {}

    /**
     * Counts an event of the protocols.
     *
     * @param event the event
     * @param count how often it happened
     */
    default void protocol(ProtocolEvent event, long count) {}

    /**
     * Tells the round-trip time of a probe that was answered.
     *
     * @param nanos round-trip time in nanoseconds
     */
    default void roundTrip(long nanos) {}

    /**
     * Tells that gossip, or the repair of topics, goes at another pace.
     *
     * @param tuning the new pace, and its reasons
     */
    default void tuned(Tuning tuning) {}

    /**
     * Counts messages that were published here.
     *
     * @param topic the topic
     * @param count how many
     */
    default void published(String topic, int count) {}

    /**
     * Counts messages that arrived in order, this node's own included, whether or not anybody subscribes.
     *
     * @param topic the topic
     * @param count how many
     */
    default void delivered(String topic, int count) {}

    /**
     * Counts messages that will never reach a topic's subscribers here.
     *
     * @param topic the topic
     * @param count how many
     */
    default void lost(String topic, long count) {}

    /**
     * Counts messages that a subscriber missed: its buffer was full, its codec failed, or it rejected them each time.
     *
     * @param topic the topic
     * @param count how many messages
     */
    default void subscriberMissed(String topic, long count) {}

    /**
     * Counts frames for a peer that were dropped. The protocols repair that.
     *
     * @param reason why they were dropped
     * @param lane the lane on which they would have gone
     * @param count how many frames
     */
    default void framesDropped(DropReason reason, Lane lane, long count) {}

    /**
     * Tells how much waits in the outboxes for peers, every 50 ms to a second.
     *
     * @param lane the lane
     * @param bytes bytes on this lane, of all links together; 0 until the first call
     */
    default void outboxChanged(Lane lane, long bytes) {}

    /**
     * Reports the node's shared backlog when it has changed, every 50 ms to a second.
     *
     * @param messages messages that some subscriber has yet to take, each counted once
     * @param bytes their approximate heap size
     */
    default void backlogChanged(long messages, long bytes) {}

    /**
     * Tells that something from outside was refused.
     *
     * @param reason why
     * @param detail describes it for people; may be long
     */
    default void rejected(RejectReason reason, String detail) {}

    /** This reason says why frames for a peer were dropped. */
    enum DropReason {
        /** The outbox of its lane was full. */
        OUTBOX_FULL,
        /** The outbox of its lane has been full for a second. The peer learns from digests what it lacks, and fetches it later. */
        LAGGING,
        /** No link to it was open. */
        NO_LINK
    }
}
