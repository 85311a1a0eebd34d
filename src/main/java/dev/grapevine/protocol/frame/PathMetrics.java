package dev.grapevine.protocol.frame;

/**
 * The metrics of the path that a message has taken from its publisher: hop count and latency.
 *
 * @param hops the number of members that have forwarded the message, from 0 at the publisher to {@value #MAX_HOPS}
 * @param micros the total one-way latency of the links as measured by probes, in microseconds; at most
 *     {@value #MAX_MICROS}
 * @hidden
 */
public record PathMetrics(int hops, int micros) {

    /** The value at which the hop count saturates. */
    public static final int MAX_HOPS = 255;

    /** The value at which the latency saturates: one minute. */
    public static final int MAX_MICROS = 60_000_000;

    /** The empty path, for messages at their publisher. */
    public static final PathMetrics NONE = new PathMetrics(0, 0);

    /**
     * Returns this path extended by one link.
     *
     * @param linkMicros the one-way latency of the link in microseconds, not negative
     */
    public PathMetrics on(int linkMicros) {
        return new PathMetrics(Math.min(hops + 1, MAX_HOPS), (int) Math.min((long) micros + linkMicros, MAX_MICROS));
    }
}
