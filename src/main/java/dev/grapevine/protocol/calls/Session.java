package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The calls between this member and one peer, in both directions. A session survives a short loss of its link. When it
 * ends, the outcome of its open calls is unknown.
 */
final class Session {

    /** The queued bytes above which a session gets no new calls, and its peer's requests are not started. */
    private static final long CONGESTED_BYTES = 8 << 20;

    /** Twice the highest concurrency of a worker. Further marks are ignored. */
    private static final int MAX_MARKS = 1 << 17;

    final Member peer;

    /** Null for the session of this member with itself. */
    final @Nullable ReliableChannel channel;

    /** The peer's offers. */
    final Map<CallName, Responder> offers = new LinkedHashMap<>();

    /** The highest concurrency that the peer has offered per queue. A withdrawn worker may still be running jobs. */
    final Map<CallName, Integer> workers = new LinkedHashMap<>();

    /**
     * The serials of the peer's enqueued jobs that its own workers may be running, each with the number of the sync
     * that marked it last. See {@link JobMarker}.
     */
    final Map<Long, Long> marks = new HashMap<>();

    /** Whether all of the peer's offers have arrived, on any link. */
    boolean knowsWorkers;

    /** The peer's open calls by their ids. */
    final Map<Long, Execution> executions = new LinkedHashMap<>();

    boolean isLinked = true;
    long unlinkedAt;

    /** Whether the peer has answered on the current link, which shows that it still has this session. */
    boolean isConfirmed;

    /** The segment that this answer must acknowledge, since what arrives after a pause may be old. */
    long confirmingSequence;

    /** Whether the peer's offers have arrived since the link came up. */
    boolean isIntroduced;

    long sentSyncs;
    long confirmedSyncs;
    long receivedSyncs;

    /** The number of the last sync that followed this member's offers. */
    long offersSync;

    /** The number of this member's open calls to the peer. */
    int openCalls;

    /** The last time that a call was open in either direction. */
    long usedAt;

    boolean isDirty;

    Session(Member peer, @Nullable ReliableChannel channel) {
        this.peer = peer;
        this.channel = channel;
    }

    boolean isLocal() {
        return channel == null;
    }

    /** Applies a sync or its copy. A copy can overtake an earlier removal of its mark, or be overtaken by a later one. */
    void mark(CallMessage.Sync sync, long number) {
        if (number <= receivedSyncs) {
            return;
        }
        if (!sync.isMarked()) {
            marks.computeIfPresent(sync.job(), (job, markedBy) -> markedBy < number ? null : markedBy);
        } else if (marks.size() < MAX_MARKS) {
            marks.merge(sync.job(), number, Math::max);
        }
    }

    boolean hasCalls() {
        return openCalls > 0 || !executions.isEmpty();
    }

    boolean isCongested() {
        return isCongested(false);
    }

    /** The replies of streams are bounded by their demand, so they hold up only further streams. */
    boolean isCongested(boolean forStreams) {
        return channel != null && channel.queuedBytes(forStreams) > CONGESTED_BYTES;
    }

    boolean acceptsCalls() {
        return isConfirmed && !isCongested();
    }
}
