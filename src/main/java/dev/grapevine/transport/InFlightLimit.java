package dev.grapevine.transport;

/**
 * A delay-based congestion window: the number of bytes that may be in flight on a link, across all lanes. It is large
 * enough to keep the link busy, and small enough to keep latency low however deep the network's queues are.
 *
 * <p>This is the LEDBAT controller (RFC 6817, section 2.4.2). The queuing delay is the delay of the acknowledged bytes
 * minus the base delay, which is the recent minimum. The limit grows while the queuing delay is below the target and
 * shrinks while it is above, in proportion to the distance from the target and to the acknowledged bytes. Unlike
 * LEDBAT, it measures the round-trip delay, and shrinks the limit by at most half per window of bytes.
 */
final class InFlightLimit {

    /**
     * The target queuing delay. LEDBAT++ (draft-irtf-iccrg-ledbat-plus-plus) uses 60 ms, and RFC 6817 allows 100 ms.
     */
    static final long TARGET_NANOS = 60_000_000;

    /** A base delay is remembered for one to two of these periods. RFC 6817, section 4.2, uses 10 minutes. */
    static final long PERIOD_NANOS = 300_000_000_000L;

    /**
     * The minimum limit: twice what the peer can consume without acknowledging it, so that a link never stalls itself.
     */
    static final int MIN_BYTES = 2 * LaneScheduler.LANES * LaneScheduler.GRANT_BYTES;

    private final long maxBytes;
    private long limit;

    // The minimum delay of this period and the previous one. They expire so that a longer route is not mistaken for
    // queuing forever.
    private long minDelay = Long.MAX_VALUE;
    private long previousMinDelay = Long.MAX_VALUE;
    private long periodEnd;
    private boolean started;

    InFlightLimit(long maxBytes) {
        this.maxBytes = maxBytes;
        this.limit = MIN_BYTES;
    }

    long bytes() {
        return limit;
    }

    /**
     * Adjusts the limit after the peer has acknowledged bytes.
     *
     * @param bytes the number of bytes
     * @param delay the nanoseconds since they were sent
     * @param wasFull whether the limit was reached since they were sent; if not, the sample is no reason to raise it
     * @param now the current time in nanoseconds
     */
    void taken(long bytes, long delay, boolean wasFull, long now) {
        updateBaseDelay(delay, now);
        double offTarget = (double) (TARGET_NANOS - (delay - Math.min(minDelay, previousMinDelay))) / TARGET_NANOS;
        if (offTarget > 0 && !wasFull) {
            return;
        }
        double change = Math.max(-0.5, offTarget) * bytes;
        limit = Math.max(MIN_BYTES, Math.min(maxBytes, limit + (long) change));
    }

    private void updateBaseDelay(long delay, long now) {
        if (!started || now - periodEnd >= 0) {
            started = true;
            periodEnd = now + PERIOD_NANOS;
            previousMinDelay = minDelay;
            minDelay = Long.MAX_VALUE;
        }
        minDelay = Math.min(minDelay, delay);
    }
}
