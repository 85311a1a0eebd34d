package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.frame.CallName;

/** A caller's view of one member's offer of a service or queue. */
final class Responder {

    final Session session;
    final CallName name;
    final int concurrency;

    /** The number of this member's open calls to the responder. */
    private int open;

    /** The number of jobs that the worker accepts at a time. */
    int window;

    /** Whether the worker has refused a job, and gets further ones only through grants. */
    boolean isFull;

    /** The number of jobs that the worker has completed for this member. */
    long completed;

    Responder(Session session, CallName name, int concurrency) {
        this.session = session;
        this.name = name;
        this.concurrency = concurrency;
        this.window = concurrency;
    }

    Member member() {
        return session.peer;
    }

    void callOpened(long now) {
        open++;
        session.openCalls++;
        session.usedAt = now;
    }

    void callClosed() {
        open--;
        session.openCalls--;
    }

    boolean hasCapacity() {
        return !isFull && open < window;
    }

    boolean isLessBusyThan(Responder other) {
        return (long) open * other.concurrency < (long) other.open * concurrency;
    }
}
