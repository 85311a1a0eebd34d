package dev.grapevine.protocol.step;

/**
 * The time at which a protocol input is processed.
 *
 * @hidden
 * @param nanos the monotonic time in nanoseconds, from an arbitrary origin; used for deadlines
 * @param wallMillis the wall-clock time in milliseconds since 1970; used only for HLC timestamps
 */
public record Time(long nanos, long wallMillis) {}
