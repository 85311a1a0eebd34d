package dev.grapevine.observe;

import dev.grapevine.membership.LinkStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.NodeHealth;
import dev.grapevine.membership.Origin;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.frame.Lane;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.protocol.step.Tuning;
import dev.grapevine.queue.QueueStats;
import dev.grapevine.replicated.Comparison;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.request.CallOutcome;
import dev.grapevine.storage.StorageStatus;
import dev.grapevine.tls.TlsStatus;
import java.time.Duration;
import java.util.List;

/**
 * A listener for a node's internal events, and the source of its metrics.
 *
 * <p>Methods are called on the node's threads and must return immediately. Any error that they throw is logged. All
 * methods do nothing by default.
 */
public interface GrapevineObserver {

    /** An observer that ignores all events. */
    GrapevineObserver NONE = new GrapevineObserver() {};

    /**
     * Returns an observer that forwards each event to the given observers in order. If one of them throws, the error is
     * logged and the others still receive the event.
     *
     * @param observers the observers to combine
     * @return the combined observer
     */
    static GrapevineObserver composite(List<? extends GrapevineObserver> observers) {
        return CompositeObserver.of(observers);
    }

    /**
     * Called when the status of a member changes. Members that join in a burst are reported together.
     *
     * @param member the member
     * @param status its new status
     */
    default void memberChanged(Member member, MemberStatus status) {}

    /**
     * Called when this node finds or loses its peers.
     *
     * @param state the new state
     */
    default void joinChanged(JoinState state) {}

    /**
     * Called when the health of this node changes.
     *
     * @param health the new health; assume {@link NodeHealth#GOOD} before the first call
     */
    default void healthChanged(NodeHealth health) {}

    /**
     * Called when the quorum changes, once a member uses majorities.
     *
     * @param quorum the new state
     * @since 0.10.0
     */
    default void quorumChanged(Quorum quorum) {}

    /**
     * Called when the initial sync of replicated maps makes progress.
     *
     * @param sync the progress; assume the stage {@code SEEKING} before the first call
     */
    default void initialSyncChanged(InitialSync sync) {}

    /**
     * Called when this node leaves with writes that are not known to have been replicated to any other member.
     *
     * @param operations the number of writes and removals
     */
    default void leftBehind(long operations) {}

    /**
     * Called after an anti-entropy comparison of a map with a peer's replica.
     *
     * @param comparison the result
     */
    default void compared(Comparison comparison) {}

    /**
     * Called when remote writes have been applied to the local replica of a map.
     *
     * @param map the map name
     * @param count the number of writes in this batch
     * @param lag the replication lag of the latest write; never negative, and subject to the clock skew between the two
     *     nodes
     */
    default void writesApplied(String map, int count, Duration lag) {}

    /**
     * Called when the number of open links changes.
     *
     * @param links the number of open links
     */
    default void linksChanged(int links) {}

    /**
     * Reports the links to all peers, about once per second.
     *
     * @param links their current status
     */
    default void linksSampled(List<LinkStatus> links) {}

    /**
     * Called within a second of a change in the TLS status. It is never called if TLS is disabled.
     *
     * @param status the new status
     */
    default void tlsChanged(TlsStatus status) {}

    /**
     * Called when a protocol event occurs.
     *
     * @param event the event
     * @param count the number of occurrences
     */
    default void protocol(ProtocolEvent event, long count) {}

    /**
     * Called when a probe is acknowledged.
     *
     * @param nanos the round-trip time in nanoseconds
     */
    default void roundTrip(long nanos) {}

    /**
     * Called when the adaptive rate of gossip or topic repair changes.
     *
     * @param tuning the new rates and the reasons for them
     */
    default void tuned(Tuning tuning) {}

    /**
     * Called when this node publishes messages.
     *
     * @param topic the topic name
     * @param count the number of messages
     */
    default void published(String topic, int count) {}

    /**
     * Called when messages arrive in order, including this node's own.
     *
     * <p>A topic without local subscribers is reported too, until this node mutes it: in a full mesh, other members soon
     * stop sending it a busy topic that is not causal. The messages that it is not sent are neither delivered nor lost.
     *
     * @param topic the topic name
     * @param count the number of messages
     */
    default void delivered(String topic, int count) {}

    /**
     * Called when messages are permanently lost to all of this node's subscribers of a topic.
     *
     * @param topic the topic name
     * @param count the number of messages
     */
    default void lost(String topic, long count) {}

    /**
     * Called when a subscriber misses messages because its buffer or the backlog overflowed, or because it rejected
     * every delivery attempt. A message that its codec cannot decode is reported to {@link #rejected} instead.
     *
     * @param topic the topic name, or the pattern of a pattern subscription
     * @param count the number of messages
     */
    default void subscriberMissed(String topic, long count) {}

    /**
     * Called when outbound frames are dropped. The protocols recover from such loss.
     *
     * @param reason the reason for the drop
     * @param lane the lane of the frames
     * @param count the number of frames
     */
    default void framesDropped(DropReason reason, Lane lane, long count) {}

    /**
     * Reports the bytes queued in the outboxes for peers, at intervals of 50 ms to 1 s.
     *
     * @param lane the lane
     * @param bytes the bytes queued on this lane, summed over all links; assume 0 before the first call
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
     * Called when a request or stream that this member made has ended. {@code requestAll} counts once per responder.
     *
     * @param service the name of the service
     * @param outcome how the call ended
     * @param nanos the time since the call was made, in nanoseconds
     */
    default void requestEnded(String service, CallOutcome outcome, long nanos) {}

    /**
     * Called when a call that this member made on an atomic map has ended.
     *
     * @param map the map's name
     * @param outcome {@code NO_RESPONDER} if the call failed without effect, {@code UNKNOWN} if it may have taken effect,
     *     and {@code REMOTE_FAILURE} if its function, its codec or a limit on the value refused it
     * @param nanos the time since the call was made, in nanoseconds
     */
    default void atomicCallEnded(String map, CallOutcome outcome, long nanos) {}

    /**
     * Called when this member has lost a round for a key of an atomic map to another, and will try again.
     *
     * @param map the map's name
     */
    default void atomicConflict(String map) {}

    /**
     * Called when a rate limiter has answered an attempt of this member.
     *
     * @param limiter the limiter's name
     * @param isGranted the verdict
     */
    default void permitsRequested(String limiter, boolean isGranted) {}

    /** Called when this member has evicted a bucket that was in use, because of the rate limits' memory limit. */
    default void bucketEvicted() {}

    /**
     * Called on the caller's thread for each write before the node is bound, except those of presence.
     *
     * @param store the name of the map or other data type
     */
    default void writtenBeforeStart(String store) {}

    /**
     * Called when a job that this member sent has ended.
     *
     * @param queue the name of the queue
     * @param outcome how the job ended; any outcome but {@code SUCCESS} and {@code CANCELLED} is a dead letter
     * @param nanos the time since the job was sent, including its wait and all attempts, in nanoseconds
     */
    default void jobEnded(String queue, CallOutcome outcome, long nanos) {}

    /**
     * Called when an attempt of a job that this member sent has failed, and another one will follow.
     *
     * @param queue the name of the queue
     */
    default void jobRetried(String queue) {}

    /**
     * Called when this member has deleted a dead letter at the end of its retention. One member does so for each letter,
     * or one on each side of a partition.
     *
     * @param queue the name of the queue
     * @since 0.10.0
     */
    default void deadLetterExpired(String queue) {}

    /**
     * Reports the unfinished jobs that this member has sent to a queue, whenever they change.
     *
     * @param queue the name of the queue
     * @param jobs the number of jobs that are waiting or running
     * @param bytes their size, as counted against the limit of the backlog
     */
    default void jobBacklogChanged(String queue, long jobs, long bytes) {}

    /**
     * Reports the enqueued jobs of a queue in the whole cluster, within a second of a change. Every member reports them.
     *
     * @param stats the counts, which are all 0 after the last job has ended, and when the node stops
     */
    default void storedJobsChanged(QueueStats stats) {}

    /**
     * Reports the estimated heap of all stores and enqueued jobs, after the bind and within seconds of a change.
     *
     * @param bytes the size of the state, which the writes of other members can take beyond the budget
     * @param budget the size beyond which this member refuses local writes that grow the state
     */
    default void stateSizeChanged(long bytes, long budget) {}

    /**
     * Called when the stored state has been loaded, during the bind.
     *
     * @param entries the number of keys in all stores
     * @param nanos how long loading took
     */
    default void storageLoaded(long entries, long nanos) {}

    /**
     * Called during the bind if the previous run in the storage directory did not shut down cleanly: it crashed, lost
     * its power, or could not store its last changes. A copied directory, or one on Windows, does not reveal that.
     *
     * @param previous the origin of that run
     * @since 0.10.0
     */
    default void uncleanShutdownDetected(Origin previous) {}

    /**
     * Reports the status of the storage after the load, and then whenever it changes.
     *
     * @param status the new status
     */
    default void storageChanged(StorageStatus status) {}

    /**
     * Called when the log has been forced to disk.
     *
     * @param nanos how long the sync took
     */
    default void storageSynced(long nanos) {}

    /**
     * Called when a snapshot is on disk.
     *
     * @param bytes its size
     * @param nanos how long writing it took
     */
    default void snapshotWritten(long bytes, long nanos) {}

    /**
     * Called when a connection or input from the network is rejected.
     *
     * @param reason the reason
     * @param detail a human-readable description, which may be long
     */
    default void rejected(RejectReason reason, String detail) {}

    /** The reason why outbound frames were dropped. */
    enum DropReason {
        /** The lane's outbox was full. */
        OUTBOX_FULL,
        /**
         * The lane's outbox has been full for a second. The peer detects the loss from digests and fetches the data
         * later.
         */
        LAGGING,
        /** There was no open link to the peer. */
        NO_LINK
    }
}
