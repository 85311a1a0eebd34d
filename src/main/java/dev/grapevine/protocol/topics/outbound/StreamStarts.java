package dev.grapevine.protocol.topics.outbound;

/** A snapshot of where the local streams start for one peer. */
final class StreamStarts {

    private final long[] next;
    private final long begun;

    /** Whether the peer has been told of them. */
    boolean isFinal;

    /**
     * Creates a snapshot.
     *
     * @param next the start sequence of each stream, by index
     * @param begun how many streams had been created; later ones start with their first message
     */
    StreamStarts(long[] next, long begun) {
        this.next = next;
        this.begun = begun;
    }

    long of(LocalStream stream) {
        return stream.number() < begun ? Math.max(next[stream.index()], stream.start()) : stream.start();
    }

    void moveBack(LocalStream stream, long start) {
        if (stream.number() < begun) {
            next[stream.index()] = Math.min(next[stream.index()], start);
        }
    }

    int size() {
        return next.length;
    }
}
