package dev.grapevine.protocol.step;

/**
 * The time at which a protocol input is processed.
 *
 * @hidden
 * @param nanos the monotonic time in nanoseconds, from an arbitrary origin; used for deadlines
 * @param wallMillis the wall-clock time in milliseconds since 1970, which is corrected if the system clock is wrong
 * @param systemMillis the uncorrected system clock, which reveals a suspended machine
 */
public record Time(long nanos, long wallMillis, long systemMillis) {

    /** Creates a time without a correction. */
    public Time(long nanos, long wallMillis) {
        this(nanos, wallMillis, wallMillis);
    }

    /** Returns by how many milliseconds the wall-clock time has moved since an earlier time, beyond those that have passed. */
    public long jumpSince(Time earlier) {
        return wallMillis - earlier.wallMillis - (nanos - earlier.nanos) / 1_000_000;
    }
}
