package dev.grapevine.protocol.step;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.MemberId;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import org.jspecify.annotations.Nullable;

/**
 * A command from a local caller or handler. Ids are unique within a node. Each command that brings a new id is answered
 * by exactly one {@link CallEvent.Terminal}. Durations are in nanoseconds.
 *
 * @hidden
 */
public sealed interface CallCommand {

    /** The first service or queue was opened, so this member needs to know the offers of its peers. */
    record Activate() implements CallCommand {}

    /**
     * Calls a service.
     *
     * @param timeout the time until the deadline, or 0 for a stream without one
     * @param demand the initial demand of a stream, or 0 for a single reply
     * @param key the key whose owner to call, or null
     * @param member the member to call, or null
     */
    record Request(
            long id,
            CallName name,
            long timeout,
            int demand,
            @Nullable String key,
            @Nullable MemberId member,
            Bytes payload)
            implements CallCommand {}

    /**
     * Finds the responders of a service. After {@link CallEvent.Located} it still counts as an open call until it is
     * cancelled or times out, so that a shutdown waits for the requests that follow it.
     */
    record Locate(long id, CallName name, long timeout) implements CallCommand {}

    /** Requests more replies of a stream. */
    record More(long id, int demand) implements CallCommand {}

    /**
     * Submits a job.
     *
     * @param key jobs with equal keys run one after the other; null for no order
     * @param bulk identifies the bulk call that the job belongs to, or 0 for a single job
     * @param serial identifies an enqueued job to all members; 0 for a job of {@code send}
     */
    record Submit(
            long id,
            CallName name,
            @Nullable Object key,
            JobPolicy policy,
            Bytes payload,
            long bulk,
            long serial,
            JobPolicy.History history)
            implements CallCommand {}

    /** Cancels a request, a stream or a job. */
    record Cancel(long id) implements CallCommand {}

    /** Registers a handler under the id, and completes like {@link Announce}. The name must not have one. */
    record Serve(long id, CallName name, int concurrency, boolean isServedUntilStop) implements CallCommand {}

    /** Completes when the peers know this member's offers, or after a few seconds. */
    record Announce(long id) implements CallCommand {}

    /**
     * Withdraws the offer of a handler, and completes when its last execution has ended.
     *
     * @param isImmediate whether the executions are cancelled
     */
    record Drain(long id, long handler, boolean isImmediate) implements CallCommand {}

    /**
     * Passes on a signal of a running handler. Every execution ends with exactly one status other than
     * {@code VALUE}, even if it was cancelled, and occupies its handler's capacity until then.
     */
    record Emit(long execution, CallMessage.Status status, Bytes payload) implements CallCommand {}

    /** Completes when all calls of a member that has left have ended, if necessary by force. */
    record Shutdown(long id, long timeout) implements CallCommand {}
}
