package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallMessage;
import org.jspecify.annotations.Nullable;

/** A call that this member has accepted, while it waits for its handler or runs. */
final class Execution {

    final long id;
    final Handler handler;
    final Origin sender;
    final CallMessage.Call call;
    final long acceptedAt;

    /** The session that waits for the result, or null if none does any more. */
    @Nullable Session session;

    /** The replies of a stream that were requested and have not been sent. */
    int demand;

    /** When the handler is cancelled, if the call has a timeout. */
    long deadline;

    /** Whether the runtime has the call. */
    boolean isRunning;

    /** Whether it is a job that may still be waiting in the runtime, and has not been recalled. */
    boolean isPrefetched;

    long startedAt;

    boolean isAborted;
    long abortedAt;
    boolean isInterrupted;

    /** Whether the caller was notified that this request is waiting. */
    boolean isReported;

    Execution(long id, Handler handler, Session session, CallMessage.Call call, long now) {
        this.id = id;
        this.handler = handler;
        this.sender = session.peer.origin();
        this.session = session;
        this.call = call;
        this.acceptedAt = now;
        this.demand = call.demand();
        this.deadline = now + call.timeout();
    }

    boolean isJob() {
        return handler.name.isQueue();
    }
}
