package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.StreamId;
import dev.grapevine.protocol.topics.stream.TreeEdges;

/** A stream that this member publishes: its position and its retained runs. */
public final class LocalStream extends KnownStream {

    private final long begin;
    private long start;
    private long last;
    private long usedAt;
    private int digestsLeft;

    /**
     * Creates a stream that is new, or was forgotten.
     *
     * @param id its identity
     * @param edges this member's links in its own tree
     * @param last the sequence after which it starts
     */
    LocalStream(StreamId id, TreeEdges edges, long last) {
        super(id, edges);
        this.last = last;
        this.begin = last + 1;
        this.start = begin;
    }

    /** Continues an idle stream, with the messages that it retains. */
    LocalStream(StreamId id, LocalStream idle) {
        super(id, idle.edges(), idle.runs());
        this.last = idle.last;
        this.begin = idle.begin;
        this.start = last + 1;
    }

    @Override
    public long last() {
        return last;
    }

    @Override
    public long begin() {
        return begin;
    }

    /** Returns where the stream starts for a peer that does not know it, unless that peer was met later. */
    long start() {
        return start;
    }

    /** Moves that start to the next message: a peer that does not know the stream has seen all of it and evicted it. */
    void startHere() {
        start = last + 1;
    }

    void published(Publications run) {
        last = run.last();
    }

    /** Records a publication or a request. */
    void used(long now) {
        usedAt = now;
    }

    long usedAt() {
        return usedAt;
    }

    boolean isUnused(long now) {
        return now - usedAt >= Limits.UNUSED_NANOS;
    }

    /**
     * Returns whether the stream is unused, has no digest pending, and is not causal, so that nothing depends on it.
     */
    boolean isEvictable(long now) {
        return isUnused(now) && digestsLeft == 0 && !StreamName.isCausal(topic());
    }

    /** Returns how many more digests must advertise the newest message. */
    int digestsLeft() {
        return digestsLeft;
    }

    void digestsLeft(int count) {
        digestsLeft = count;
    }
}
