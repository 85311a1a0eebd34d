package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;

/** The retry timer of the query for where a stream starts for this member. */
final class StartQuery {

    private final Pacer pacer;
    private boolean wasSent;
    private long due;
    private long timeout;

    StartQuery(Pacer pacer, long now) {
        this.pacer = pacer;
        renew(now);
    }

    boolean isDue(long now) {
        return due - now <= 0;
    }

    /** Returns whether the response is overdue. */
    boolean isOverdue(long now) {
        return wasSent && isDue(now);
    }

    /** Records a query, and doubles the timeout for the next. */
    void sent(long now) {
        wasSent = true;
        due = now + timeout;
        timeout = Limits.backOff(timeout);
    }

    /** Resets the backoff, and schedules a query to another peer for the given time. */
    void renew(long at) {
        due = at;
        timeout = pacer.retryNanos();
    }

    void notBefore(long at) {
        due = at;
    }
}
