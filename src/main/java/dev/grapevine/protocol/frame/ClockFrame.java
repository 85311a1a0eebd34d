package dev.grapevine.protocol.frame;

import org.jspecify.annotations.NullMarked;

/**
 * The frames by which members compare their clocks. Wall-clock times are milliseconds since 1970.
 *
 * @hidden
 */
@NullMarked
public sealed interface ClockFrame extends Frame {

    @Override
    default int size() {
        return 32;
    }

    /**
     * Asks for the receiver's clocks.
     *
     * @param sentAt the sender's monotonic clock
     * @param systemMillis the sender's system clock
     */
    record Query(long sentAt, long systemMillis) implements ClockFrame {}

    /**
     * Answers a query.
     *
     * @param sentAt that of the query
     * @param systemMillis the sender's system clock
     * @param timeMillis the time that the sender uses
     * @param isEstablished whether that time has agreed with another member's system clock or established time
     */
    record Answer(long sentAt, long systemMillis, long timeMillis, boolean isEstablished) implements ClockFrame {}
}
