package dev.grapevine.protocol.topics.replay;

/**
 * Relates a publisher's monotonic clock to the local one. A reading was taken between a query and its answer, which
 * bounds the offset from both sides (Cristian, "Probabilistic clock synchronization", 1989). The estimate is the middle
 * of what all readings allow.
 */
final class PublisherClock {

    /** Two publishers whose offsets are known to within this range are ordered to within it. */
    private static final long PRECISE_NANOS = 4_000_000;

    private static final int MAX_READINGS = 4;

    private long lowest;
    private long highest;
    private int readings;

    void read(long nanos, long askedAt, long answeredAt) {
        long low = askedAt - nanos;
        long high = answeredAt - nanos;
        boolean isFirst = readings++ == 0;
        lowest = isFirst || low - lowest > 0 ? low : lowest;
        highest = isFirst || high - highest < 0 ? high : highest;
    }

    /** Returns whether another reading is worth its round trip. */
    boolean isVague() {
        return highest - lowest > PRECISE_NANOS && readings < MAX_READINGS;
    }

    long toLocal(long nanos) {
        return nanos + lowest + (highest - lowest) / 2;
    }
}
