package dev.grapevine.protocol.topics.outbound;

import dev.grapevine.protocol.frame.DisseminationFrame.Publications;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.topics.stream.KnownStream;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.StreamId;
import dev.grapevine.protocol.topics.stream.TreeEdges;

/** What this member published to one topic: how far it is, and the runs that are still retained. */
public final class LocalStream extends KnownStream {

    private final long begin;
    private long start;
    private long last;
    private long usedAt;
    private int digestsLeft;

    /**
     * A stream to which nothing was published yet, or not since it rested.
     *
     * @param id its identity
     * @param edges of this member's tree
     * @param last the sequence after which it begins
     */
    LocalStream(StreamId id, TreeEdges edges, long last) {
        super(id, edges);
        this.last = last;
        this.begin = last + 1;
        this.start = begin;
    }

    @Override
    public long last() {
        return last;
    }

    @Override
    public long begin() {
        return begin;
    }

    /** Sequence with which it begins for a peer that does not know it, unless that was met later. */
    long start() {
        return start;
    }

    /** Who does not know it has been told all so far, and may have forgotten it. */
    void startHere() {
        start = last + 1;
    }

    void published(Publications run) {
        last = run.last();
    }

    /** Something was published to it, or asked of it. */
    void used(long now) {
        usedAt = now;
    }

    boolean isUnused(long now) {
        return now - usedAt >= Limits.UNUSED_NANOS;
    }

    /** Whether nobody misses it: all were told how far it is, and no message of others names one of it as its cause. */
    boolean isEvictable(long now) {
        return isUnused(now) && digestsLeft == 0 && !StreamName.isCausal(topic());
    }

    /** Digests that still have to tell of the newest publication. */
    int digestsLeft() {
        return digestsLeft;
    }

    void digestsLeft(int count) {
        digestsLeft = count;
    }
}
