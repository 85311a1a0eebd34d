package dev.grapevine.protocol.tuning;

/**
 * Estimates an upper bound of the round-trip time as the smoothed round trip plus four times its mean deviation, like
 * TCP's retransmission timeout (RFC 6298, section 2).
 */
final class RoundTrips {

    private double smoothed;
    private double deviation;
    private boolean any;

    void add(long nanos) {
        if (any) {
            deviation += (Math.abs(nanos - smoothed) - deviation) / 4;
            smoothed += (nanos - smoothed) / 8;
        } else {
            any = true;
            smoothed = nanos;
            deviation = nanos / 2.0;
        }
    }

    /** Returns the bound in nanoseconds, or 0 before the first sample. */
    long bound() {
        return (long) (smoothed + 4 * deviation);
    }
}
