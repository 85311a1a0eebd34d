package dev.grapevine.protocol.topics.stream;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.PathMetrics;

/** A peer, for the lifetime of one link to it. */
public final class Neighbour {

    /** The number of recent round trips kept. The shortest is the link's latency; the others include queueing. */
    private static final int ROUND_TRIPS = 4;

    private final Origin origin;
    private final int slot;
    private final long since;
    private boolean isInitial;
    private boolean hasSentDigest;
    private long[] starts = {};
    private long startsBefore;
    private final long[] roundTrips = new long[ROUND_TRIPS];
    private int measured;

    /**
     * Creates the neighbour for an open link.
     *
     * @param origin the peer
     * @param slot a small number that is unique among the open links
     * @param isInitial whether the link was opened while this member was joining, so that the peer's digests set where
     *     streams start
     * @param since when the link was opened
     */
    Neighbour(Origin origin, int slot, boolean isInitial, long since) {
        this.origin = origin;
        this.slot = slot;
        this.isInitial = isInitial;
        this.since = since;
    }

    public Origin origin() {
        return origin;
    }

    public int slot() {
        return slot;
    }

    public boolean isInitial() {
        return isInitial;
    }

    boolean hasSentDigest() {
        return hasSentDigest;
    }

    long since() {
        return since;
    }

    /**
     * Records a digest from the peer. In partial-view mode a peer may accept this member as a neighbour long after the
     * link opened, and its first digest then starts all streams at their next message. If that digest arrives after the
     * join, the peer does not count as initial, or the messages in between would be lost silently.
     *
     * @param isFirst whether this member is still joining
     */
    void onDigest(boolean isFirst) {
        isInitial &= hasSentDigest || isFirst;
        hasSentDigest = true;
    }

    /** Records a round-trip time in nanoseconds. */
    public void roundTrip(long nanos) {
        roundTrips[measured++ % ROUND_TRIPS] = nanos;
    }

    /** Returns the one-way latency in microseconds, or a high default until it is measured. */
    int micros() {
        if (measured == 0) {
            return Limits.UNMEASURED_MICROS;
        }
        long shortest = Long.MAX_VALUE;
        for (int i = 0; i < Math.min(measured, ROUND_TRIPS); i++) {
            shortest = Math.min(shortest, roundTrips[i]);
        }
        return (int) Math.min(shortest / 2000, PathMetrics.MAX_MICROS);
    }

    /** Returns the shortest recent round-trip time in nanoseconds, or 0 until it is measured. */
    public long roundTripNanos() {
        return measured == 0 ? 0 : 2_000L * micros();
    }

    /** Records the current positions of the forwarded streams, which is where they start for a new peer. */
    public void setStarts(long[] lastByIndex, long before) {
        starts = lastByIndex;
        startsBefore = before;
    }

    /** Discards the start positions once they have been sent often enough. */
    void forgetStarts() {
        setStarts(new long[0], 0);
    }

    /** Returns where a forwarded stream starts for the peer, if it is new. Later streams start where they did here. */
    public long start(KnownStream stream) {
        return stream.number() < startsBefore ? starts[stream.index()] + 1 : stream.begin();
    }
}
