package dev.grapevine.protocol.calls;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.CallName;
import java.util.ArrayList;
import java.util.List;

/** A caller's view of one member's offer of a service or queue. */
final class Responder {

    private static final long PENALTY_HALF_LIFE_NANOS = 1_000_000_000L;

    final Session session;
    final CallName name;
    final int concurrency;

    /** The number of this member's open calls to the responder. */
    int open;

    /** The number of jobs that the worker accepts at a time. */
    int window;

    /** How many marked jobs it gets beyond its concurrency. Grows while it works off a backlog, and ends with that. */
    int markedPrefetch;

    /** Whether the worker has refused a job, and gets further ones only through grants. */
    boolean isFull;

    /** The worker's jobs that are suspected of crashing workers. */
    final List<OpenJob> suspects = new ArrayList<>();

    /** The number of jobs that the end of the worker has interrupted. */
    int interrupted;

    final WorkerHealth health = new WorkerHealth();

    /** The recent failures of requests, less the successes. */
    private int penalty;

    private long penaltyHalvesAt;

    Responder(Session session, CallName name, int concurrency) {
        this.session = session;
        this.name = name;
        this.concurrency = concurrency;
        this.window = concurrency;
    }

    Member member() {
        return session.peer;
    }

    Origin origin() {
        return session.peer.origin();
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

    void requestSucceeded() {
        penalty = Math.max(0, penalty - 1);
    }

    void requestFailed(long now) {
        if (penalty++ == 0) {
            penaltyHalvesAt = now + PENALTY_HALF_LIFE_NANOS;
        }
    }

    boolean hasRecentFailures(long now) {
        return load(now) > open;
    }

    boolean isLessBusyThan(Responder other, long now) {
        return load(now) * other.concurrency < other.load(now) * concurrency;
    }

    /** Counts recent failures as open calls. A broken responder fails fast, and would otherwise attract all calls. */
    private long load(long now) {
        for (; penalty > 0 && now - penaltyHalvesAt >= 0; penaltyHalvesAt += PENALTY_HALF_LIFE_NANOS) {
            penalty /= 2;
        }
        return (long) open + penalty;
    }
}
