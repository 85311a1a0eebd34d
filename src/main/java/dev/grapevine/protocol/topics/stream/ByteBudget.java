package dev.grapevine.protocol.topics.stream;

/** A byte limit shared by several buffers. When it is exhausted a stream is delayed, but loses no messages. */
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
