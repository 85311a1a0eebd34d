package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Range;

/** A range of messages that are known to exist but have not arrived, and the state of its repair request. */
final class Hole {

    private final long from;
    private final long to;
    private boolean asked;
    private long due;
    private long dueInFront;
    private long timeout;
    private long firstAsked;
    private long lastAsked;

    /**
     * Creates a hole that has not been requested.
     *
     * @param from the first sequence
     * @param to the last sequence
     * @param due when to request it
     * @param dueInFront when to request it if no buffered run precedes it
     */
    Hole(long from, long to, long due, long dueInFront) {
        this.from = from;
        this.to = to;
        this.due = due;
        this.dueInFront = dueInFront;
    }

    /** Returns a part of this hole, in the same state. */
    Hole part(long partFrom, long partTo) {
        Hole part = new Hole(partFrom, partTo, due, dueInFront);
        part.asked = asked;
        part.timeout = timeout;
        part.firstAsked = firstAsked;
        part.lastAsked = lastAsked;
        return part;
    }

    /** Merges this hole with the adjacent one above, neither being requested. The result keeps this hole's deadline. */
    Hole with(Hole neighbour) {
        return part(from, neighbour.to);
    }

    long from() {
        return from;
    }

    long to() {
        return to;
    }

    long count() {
        return to - from + 1;
    }

    Range range() {
        return new Range(from, to);
    }

    boolean asked() {
        return asked;
    }

    boolean due(long now) {
        return due - now <= 0;
    }

    boolean due(long now, boolean inFront) {
        return due - now <= 0 || (inFront && dueInFront - now <= 0);
    }

    long firstAsked() {
        return firstAsked;
    }

    /** Returns whether the response is probably queued behind earlier ones. */
    boolean isQueued(ResponseTracker responses, long now) {
        return responses.isQueued(lastAsked, timeout, now);
    }

    /** Returns whether to request a single missing message again: often at first, then less often, but indefinitely. */
    boolean dueAlone(long now) {
        return now - lastAsked >= Math.max(Limits.LONE_RETRY_NANOS, (now - firstAsked) / Limits.LONE_RETRY_SHARE);
    }

    /** Records a request with the given timeout. */
    void ask(long now, long nanos) {
        firstAsked = asked ? firstAsked : now;
        lastAsked = now;
        asked = true;
        timeout = nanos;
        due = now + nanos;
    }

    /** Records an extra request between two regular retries. */
    void askedAlone(long now) {
        lastAsked = now;
    }

    /** Records a retry, and doubles the timeout. */
    void askAgain(long now) {
        ask(now, Limits.backOff(timeout));
    }

    /** Restarts the timeout, because part of the response arrived. */
    void progressed(long now, long nanos) {
        ask(now, nanos);
    }

    /** Marks the hole as not requested, because the request or its response is lost. */
    void forgetRequest(long newDue) {
        asked = false;
        due = newDue;
        dueInFront = newDue;
    }
}
