package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Pacer;

/** When to ask where a stream begins for this member, as long as nobody has told. */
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

    /** Whether an answer is overdue. */
    boolean isOverdue(long now) {
        return wasSent && isDue(now);
    }

    /** It goes out now; the answer may take twice as long as the last time. */
    void sent(long now) {
        wasSent = true;
        due = now + timeout;
        timeout = Math.max(timeout, Math.min(2 * timeout, Limits.MAX_BACKOFF_NANOS));
    }

    /** Somebody else is to be asked, at a time. */
    void renew(long at) {
        due = at;
        timeout = pacer.retryNanos();
    }

    void notBefore(long at) {
        due = at;
    }
}
