package dev.grapevine.protocol.step;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage;
import dev.grapevine.protocol.frame.CallName;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An event for a local caller or handler; see {@link CallCommand}.
 *
 * @hidden
 */
public sealed interface CallEvent {

    /** The last event for the id of a command. */
    sealed interface Terminal extends CallEvent {
        long id();
    }

    /** A value of a stream arrived. */
    record Next(long id, Member responder, Bytes payload) implements CallEvent {}

    /** The single reply to a request arrived. */
    record Replied(long id, Member responder, Bytes payload) implements Terminal {}

    /** A command succeeded without a further value. */
    record Completed(long id) implements Terminal {}

    /** The responders of a service, sorted by origin. */
    record Located(long id, List<Member> responders) implements Terminal {}

    /**
     * A request or job ended without success.
     *
     * @param responder the member that received the last attempt, or null if none did
     * @param detail the responder's untrusted description of a handler's failure, or for {@code NO_RESPONDER} the name
     *     of a member without a link; otherwise empty
     * @param attempts the number of attempts of a job
     */
    record Failed(long id, Cause cause, @Nullable Member responder, Bytes detail, int attempts) implements Terminal {}

    /** The reason why a request or an attempt of a job ended without success. */
    enum Cause {
        /** No member serves the name, or the named member does not. */
        NO_RESPONDER,
        /** The call could not be sent before its deadline. */
        UNREACHABLE,
        /** The responder refused the call for lack of capacity. */
        OVERLOADED,
        /** The handler failed, or the responder violated the protocol. */
        HANDLER_FAILED,
        /** The handler of a job failed, and ruled out another attempt. */
        NOT_RETRYABLE,
        /** The call was sent, and its timeout passed. */
        TIMED_OUT,
        /** The session with the responder ended. */
        RESPONDER_LOST,
        /** The responder cancelled its handler. */
        ABANDONED,
        /** A member that had an enqueued job is gone, but cannot have been running it. */
        DISPLACED,
        /** The caller cancelled. */
        CANCELLED,
        /** This member stopped. */
        STOPPED;

        /** Returns the cause for the reply of a worker that has not completed a job. */
        public static Cause of(CallMessage.Status status) {
            return switch (status) {
                case FAILED, UNDECODABLE -> HANDLER_FAILED;
                case FAILED_PERMANENTLY -> NOT_RETRYABLE;
                case TIMED_OUT -> TIMED_OUT;
                default -> ABANDONED;
            };
        }
    }

    /** An attempt of a job failed, and another will follow. */
    record Retrying(CallName queue) implements CallEvent {}

    /** This member's jobs of a queue make no progress. */
    record Stalled(CallName queue, Stall cause) implements CallEvent {}

    /** The likely reason why jobs make no progress. */
    enum Stall {
        /** The queue has no worker. */
        NO_WORKER,
        /** Jobs wait, and the workers have no capacity for them. */
        WORKERS_BUSY,
        /** Jobs wait, and no worker acknowledges this member's messages. */
        WORKERS_UNREACHABLE,
        /** Every attempt fails, on every worker. */
        WORKERS_FAILING,
        /** No worker can decode a job. */
        UNDECODABLE,
        /** A job has lost a worker, and is kept from one that holds the last copy of the data. */
        LAST_COPY
    }

    /** The members that serve a name changed. They are sorted by origin. */
    record RespondersChanged(CallName name, List<Member> responders) implements CallEvent {}

    /** The session with a peer ended. It had workers of this concurrency, by queue, and had marked these serials. */
    record SessionEnded(Origin peer, Map<CallName, Integer> workers, Set<Long> marks) implements CallEvent {}

    /**
     * Runs a handler. A prefetched job exceeds the concurrency, and starts as soon as another one ends: waiting for the
     * core to start it would take longer than the job.
     *
     * @param execution an id that is unique within this node
     * @param deadline the monotonic time at which the execution is cancelled, if the call has a timeout
     */
    record Execute(long execution, long handler, Member sender, CallMessage.Call call, long deadline)
            implements CallEvent {}

    /** The caller of a stream requested more replies. */
    record Demand(long execution, int replies) implements CallEvent {}

    /** Asks for a prefetched job back. If it has not started, its execution ends with the status {@code BUSY}. */
    record Recall(long execution) implements CallEvent {}

    /** Cancels a running handler, whose result is no longer needed. */
    record Abort(long execution) implements CallEvent {}

    /** Interrupts the threads that a cancelled handler still blocks. */
    record Interrupt(long execution) implements CallEvent {}
}
