package dev.grapevine.transport;

import java.time.Duration;

/**
 * The size limits and timeouts of a node's links. See {@code docs/reference/tuning.md#links}.
 *
 * @param maxFrameBytes the maximum size of an inbound wire frame, in bytes; default 1 MiB. A larger frame closes the
 *     link before any memory is allocated for it. The limit must be at least twice {@code maxEntryBytes}. It must also
 *     reach twice {@code maxPayloadBytes} or 96 KiB, whichever is less.
 *     The largest value is {@link #LARGEST_FRAME_BYTES}
 * @param maxBatchBytes the maximum number of bytes batched into one wire frame, unless a single frame is larger;
 *     default 64 KiB. From 1 KiB to half of {@code maxFrameBytes}
 * @param framesInFlight the number of unconsumed wire frames that a peer may send per lane; default 32
 * @param maxBytesInFlight the maximum number of bytes in flight to a peer across all lanes, and so per round trip;
 *     default 2 MiB. The effective limit drops while the network adds delay, so that network queues do not defeat
 *     priorities. At least 128 KiB
 * @param weights the bandwidth shares of the lanes on a saturated link
 * @param maxConnections the maximum number of member connections, inbound and outbound; default 512. Further
 *     connections are refused
 * @param maxHandshakes the maximum number of inbound connections that have not completed the handshake; default 256. At
 *     the limit, a new connection evicts the oldest
 * @param handshakeTimeout how long a handshake may take before the connection is closed; default 5 s
 * @param keepAliveInterval how often links are checked for silence; default 2 s. An idle link carries a keep-alive at
 *     every second check
 * @param silenceTimeout how long a peer may be silent before its link is closed; default 15 s
 */
public record LinkLimits(
        int maxFrameBytes,
        int maxBatchBytes,
        int framesInFlight,
        int maxBytesInFlight,
        LaneWeights weights,
        int maxConnections,
        int maxHandshakes,
        Duration handshakeTimeout,
        Duration keepAliveInterval,
        Duration silenceTimeout) {

    /** The largest frame that RSocket can carry, in bytes: 16 MiB minus 64 bytes for its header. */
    public static final int LARGEST_FRAME_BYTES = (1 << 24) - 64;

    private static final LinkLimits DEFAULT = new LinkLimits(
            1 << 20,
            64 << 10,
            32,
            2 << 20,
            LaneWeights.defaults(),
            512,
            256,
            Duration.ofSeconds(5),
            Duration.ofSeconds(2),
            Duration.ofSeconds(15));

    /**
     * Validates the limits.
     *
     * @throws IllegalArgumentException if a limit is not positive, {@code maxBytesInFlight} is below 128 KiB,
     *     {@code maxBatchBytes} is below 1 KiB or above half a frame, {@code maxFrameBytes} exceeds
     *     {@link #LARGEST_FRAME_BYTES}, or {@code silenceTimeout} does not exceed {@code keepAliveInterval}
     */
    public LinkLimits {
        if (maxFrameBytes > LARGEST_FRAME_BYTES || maxBatchBytes > maxFrameBytes / 2 || maxBatchBytes < 1024) {
            throw new IllegalArgumentException("maxFrameBytes must be at most " + LARGEST_FRAME_BYTES
                    + " and maxBatchBytes must be between 1024 and maxFrameBytes / 2, but they were " + maxFrameBytes
                    + " and " + maxBatchBytes);
        }
        if (maxBytesInFlight < InFlightLimit.MIN_BYTES) {
            throw new IllegalArgumentException(
                    "maxBytesInFlight must be at least " + InFlightLimit.MIN_BYTES + ", but was " + maxBytesInFlight);
        }
        if (framesInFlight < 1 || maxConnections < 1 || maxHandshakes < 1) {
            throw new IllegalArgumentException(
                    "framesInFlight, maxConnections and maxHandshakes must be at least 1, but were " + framesInFlight
                            + ", " + maxConnections + " and " + maxHandshakes);
        }
        if (handshakeTimeout.isNegative()
                || handshakeTimeout.isZero()
                || keepAliveInterval.isNegative()
                || keepAliveInterval.isZero()
                || silenceTimeout.compareTo(keepAliveInterval) <= 0) {
            throw new IllegalArgumentException(
                    "handshakeTimeout and keepAliveInterval must be positive and silenceTimeout must exceed keepAliveInterval,"
                            + " but they were " + handshakeTimeout + ", " + keepAliveInterval + " and "
                            + silenceTimeout);
        }
    }

    /** {@return the default limits} */
    public static LinkLimits defaults() {
        return DEFAULT;
    }

    /**
     * Returns a copy with the given {@link #maxConnections()}.
     *
     * @param maxConnections the new limit
     * @return the modified copy
     */
    public LinkLimits withMaxConnections(int maxConnections) {
        return new LinkLimits(
                maxFrameBytes,
                maxBatchBytes,
                framesInFlight,
                maxBytesInFlight,
                weights,
                maxConnections,
                maxHandshakes,
                handshakeTimeout,
                keepAliveInterval,
                silenceTimeout);
    }
}
