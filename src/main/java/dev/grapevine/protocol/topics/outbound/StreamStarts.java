package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.protocol.topics.stream.Limits;

/** Where this member's streams begin for a peer that was met at some time. */
final class StreamStarts {

    private final long[] next;
    private final long begun;

    /**
     * As things stand.
     *
     * @param next the next sequence of each stream, by its index
     * @param begun how many streams have begun: later ones begin with their first message
     */
    StreamStarts(long[] next, long begun) {
        this.next = next;
        this.begun = begun;
    }

    long of(LocalStream stream) {
        return stream.number() < begun ? Math.max(next[stream.index()], stream.start()) : stream.start();
    }

    /** Whether it costs little to remember. */
    boolean isSmall() {
        return next.length <= 2 * Limits.ACTIVE_STREAMS;
    }
}
