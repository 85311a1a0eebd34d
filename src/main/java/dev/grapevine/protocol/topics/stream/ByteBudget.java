package dev.grapevine.protocol.topics.stream;

/** The bytes that all streams together may hold back. A stream that finds none left loses time, not messages. */
public final class ByteBudget {

    private final long limit;
    private long used;

    public ByteBudget(long limit) {
        this.limit = limit;
    }

    public boolean reserve(long bytes) {
        if (used + bytes > limit) {
            return false;
        }
        used += bytes;
        return true;
    }

    public void release(long bytes) {
        used -= bytes;
    }
}
