package dev.grapevine.clock;

/**
 * An HLC timestamp: close to the wall clock and consistent with causality (Kulkarni et al., "Logical physical clocks",
 * 2014). Ordered by milliseconds, then by counter.
 *
 * @param millis the physical part, in milliseconds since 1970; not negative
 * @param counter the logical part, which orders events within a millisecond; 0 to 2^31-1
 */
public record HybridTimestamp(long millis, int counter) implements Comparable<HybridTimestamp> {

    /** A timestamp that precedes all that a clock issues. */
    public static final HybridTimestamp ZERO = new HybridTimestamp(0, 0);

    /**
     * Returns the later of two timestamps.
     *
     * @param other the timestamp to compare with this one
     * @return the later one
     */
    public HybridTimestamp max(HybridTimestamp other) {
        return compareTo(other) >= 0 ? this : other;
    }

    @Override
    public int compareTo(HybridTimestamp other) {
        int byMillis = Long.compare(millis, other.millis);
        return byMillis != 0 ? byMillis : Integer.compare(counter, other.counter);
    }

    @Override
    public String toString() {
        return millis + "." + counter;
    }
}
