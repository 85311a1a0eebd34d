package dev.grapevine.protocol.topics.stream;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Way;

/** A peer for as long as this member has a link to it. */
public final class Neighbour {

    /** So many of the last round trips are kept: the shortest of them is the link's, the others had to wait somewhere. */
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
     * A link that is open.
     *
     * @param origin to whom
     * @param slot a small number that no other open link has
     * @param isInitial whether it is one of the first links of this member's life, so that streams begin with what it tells
     *     as now
     * @param since when it was opened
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

    long since() {
        return since;
    }

    /**
     * It tells how far streams are. Beyond a full mesh a peer may take this member for a neighbour long after the link was
     * opened. Only then it tells that streams begin with what comes next, as for a new member; what came meanwhile would be lost
     * in silence.
     *
     * @param isFirst whether whoever is met now is one of the first of this member's life
     */
    void onDigest(boolean isFirst) {
        isInitial &= hasSentDigest || isFirst;
        hasSentDigest = true;
    }

    /** A round trip was measured, in nanoseconds. */
    public void roundTrip(long nanos) {
        roundTrips[measured++ % ROUND_TRIPS] = nanos;
    }

    /** How long the link is one way, in microseconds; long as long as that is not known. */
    int micros() {
        if (measured == 0) {
            return Limits.UNMEASURED_MICROS;
        }
        long shortest = Long.MAX_VALUE;
        for (int i = 0; i < Math.min(measured, ROUND_TRIPS); i++) {
            shortest = Math.min(shortest, roundTrips[i]);
        }
        return (int) Math.min(shortest / 2000, Way.MAX_MICROS);
    }

    /** Remembers where the streams that are forwarded are now: there they begin for a peer that is new. */
    public void setStarts(long[] lastByIndex, long before) {
        starts = lastByIndex;
        startsBefore = before;
    }

    /** The peer has been told often enough where they begin for it. */
    void forgetStarts() {
        setStarts(new long[0], 0);
    }

    /** Sequence with which a stream begins for the peer if it is new: streams that came up later, where they did here. */
    public long start(KnownStream stream) {
        return stream.number() < startsBefore ? starts[stream.index()] + 1 : stream.begin();
    }
}
