package dev.grapevine.transport;

/**
 * A delay-based congestion window: the number of bytes that may be in flight on a link, across all lanes. It is large
 * enough to keep the link busy, and small enough to keep latency low however deep the network's queues are.
 *
 * <p>This is the LEDBAT controller (RFC 6817, section 2.4.2). The queuing delay is the delay of the acknowledged bytes
 * minus the base delay, which is the recent minimum. The limit grows while the queuing delay is below the target and
 * shrinks while it is above, in proportion to the distance from the target and to the acknowledged bytes. Unlike
 * LEDBAT, it measures the round-trip delay, and shrinks the limit by at most half per window of bytes.
 *
 * <p>A delay that stays high is either a queue or a longer route. As in BBR's ProbeRTT, the link is drained to tell
 * them apart. The base delay rises only then, because it would otherwise absorb the link's own queue again and again.
 *
 * <p>Nothing overtakes the minimum of 128 KiB: at 256 kbit/s, a burst delays quiet topics and calls by 10 to 50 s.
 * Links that saturate one bottleneck drain at different times, so their common queue can be about 100 ms longer.
 */
final class InFlightLimit {

    /**
     * The target queuing delay. LEDBAT++ (draft-irtf-iccrg-ledbat-plus-plus) uses 60 ms, and RFC 6817 allows 100 ms.
     */
    static final long TARGET_NANOS = 60_000_000;

    /** The minimum time for which the delay must stay high before the link is drained. */
    private static final long PERIOD_NANOS = 1_000_000_000L;

    /** The same in round trips. A drain idles the link for one of them. */
    private static final int PERIOD_ROUND_TRIPS = 40;

    /**
     * The minimum limit: twice what the peer can consume without acknowledging it, so that a link never stalls itself.
     */
    static final int MIN_BYTES = 2 * LaneScheduler.LANES * LaneScheduler.GRANT_BYTES;

    private final long maxBytes;
    private long limit;

    private long lowestDelay = Long.MAX_VALUE;
    private long baseDelay = Long.MAX_VALUE;

    /** The minimum delay of this period. It includes the drains of other links that share the bottleneck. */
    private long minDelay = Long.MAX_VALUE;

    /** The delay that the last drain has shown to be the queue of the minimum limit, as on a thin link; otherwise 0. */
    private long floorDelay;

    private long periodStart;
    private long drainedAt;
    private Phase phase = Phase.SENDING;

    private enum Phase {
        SENDING,
        DRAINING,
        MEASURING
    }

    InFlightLimit(long maxBytes) {
        this.maxBytes = maxBytes;
        this.limit = MIN_BYTES;
    }

    long bytes() {
        return limit;
    }

    /** Returns whether the link should send nothing until it has {@link #drained}. */
    boolean isDraining() {
        return phase == Phase.DRAINING;
    }

    void drained(long now) {
        phase = Phase.MEASURING;
        drainedAt = now;
    }

    /**
     * Adjusts the limit after the peer has acknowledged bytes.
     *
     * @param bytes the number of bytes
     * @param delay the nanoseconds since they were sent
     * @param wasFull whether the limit was reached since they were sent; if not, the sample is no reason to raise it
     */
    void taken(long bytes, long delay, boolean wasFull) {
        baseDelay = Math.min(baseDelay, delay);
        double offTarget = (double) (TARGET_NANOS - (delay - baseDelay)) / TARGET_NANOS;
        if (offTarget > 0 && !wasFull) {
            return;
        }
        double change = Math.max(-0.5, offTarget) * bytes;
        limit = Math.max(MIN_BYTES, Math.min(maxBytes, limit + (long) change));
        if (limit > 2L * MIN_BYTES) {
            floorDelay = 0;
        }
    }

    /** Takes the delay of the newest batch in an acknowledgement. The older ones have also waited for that batch. */
    void roundTrip(long delay, long now) {
        lowestDelay = Math.min(lowestDelay, delay);
        minDelay = Math.min(minDelay, delay);
        if (phase == Phase.SENDING) {
            if (isExpected(delay)) {
                startPeriod(now);
            } else if (now - periodStart >= Math.max(PERIOD_NANOS, PERIOD_ROUND_TRIPS * baseDelay)) {
                phase = Phase.DRAINING;
                floorDelay = 0;
            }
        } else if (phase == Phase.DRAINING) {
            floorDelay = limit == MIN_BYTES ? delay : 0;
        } else if (now - delay - drainedAt >= 0) {
            baseDelay = minDelay;
            floorDelay = floorDelay - delay > TARGET_NANOS ? floorDelay : 0;
            startPeriod(now);
        }
    }

    /** Returns whether a drain would show nothing new: the queue is short, on target for the best route, or known. */
    private boolean isExpected(long delay) {
        if (delay - baseDelay <= TARGET_NANOS / 2) {
            return true;
        }
        return limit > 2L * MIN_BYTES
                ? delay - lowestDelay <= TARGET_NANOS
                : Math.abs(delay - floorDelay) <= TARGET_NANOS / 2;
    }

    private void startPeriod(long now) {
        phase = Phase.SENDING;
        periodStart = now;
        minDelay = Long.MAX_VALUE;
    }
}
