package dev.grapevine.topic;

import static dev.grapevine.internal.Arguments.check;

import java.time.Duration;

/**
 * Buffering, acknowledgement and redelivery options for {@link Topic#acknowledgeable(AcknowledgeOptions)}.
 *
 * <p>A duration longer than about 146 years is treated as infinite.
 *
 * @param buffer the maximum number of messages buffered for this subscriber, 1 to 1,048,576, plus the same number of
 *     critical messages; default {@link #SHARED_BACKLOG}
 * @param overflow the strategy to apply when the buffer is full; default {@link Overflow#DROP_OLDEST}
 * @param maxUnacknowledged the maximum number of messages that are unacknowledged or awaiting redelivery, 1 to 65,536;
 *     default 256. Further messages wait in the buffer. A message larger than 48 KiB also waits while 128 MiB of such
 *     messages are unacknowledged, and holds back later messages of the same priority
 * @param timeout the acknowledgement timeout, after which a message counts as rejected; at least 1 ms, default 30 s
 * @param redeliveryDelay the delay between a rejection and the redelivery; may be zero, default 500 ms
 * @param maxAttempts the maximum number of delivery attempts per message; default 16
 * @param retention how long after its first delivery a message may still be redelivered; default 5 minutes
 * @deprecated use {@link SubscriberOptions}, whose defaults differ. Its methods have the same names, except that
 *     {@link SubscriberOptions#withBackoff}, {@link SubscriberOptions#withMaxAttempts} and
 *     {@link SubscriberOptions#withMaxRetryTime} replace the three arguments of {@link #withRedelivery}. For a fixed
 *     delay, pass it as both bounds of the backoff
 */
@Deprecated(since = "0.4.0")
public record AcknowledgeOptions(
        int buffer,
        Overflow overflow,
        int maxUnacknowledged,
        Duration timeout,
        Duration redeliveryDelay,
        int maxAttempts,
        Duration retention) {

    /**
     * The default {@link #buffer()}: messages wait in the node's shared backlog, which is bounded in bytes. The backlog
     * drops the oldest messages, so with another overflow strategy this value stands for {@value Topic#DEFAULT_BUFFER}
     * messages.
     */
    public static final int SHARED_BACKLOG = Integer.MAX_VALUE;

    /** The default options. */
    public static final AcknowledgeOptions DEFAULT = new AcknowledgeOptions(
            SHARED_BACKLOG,
            Overflow.DROP_OLDEST,
            256,
            Duration.ofSeconds(30),
            Duration.ofMillis(500),
            16,
            Duration.ofMinutes(5));

    private static final int MAX_UNACKNOWLEDGED = 65_536;

    /**
     * Validates the options. The buffer size is validated when the options are used.
     *
     * @throws IllegalArgumentException if a count or duration is out of range
     */
    public AcknowledgeOptions {
        if (buffer == SHARED_BACKLOG && overflow != Overflow.DROP_OLDEST) {
            buffer = Topic.DEFAULT_BUFFER;
        }
        check(
                maxUnacknowledged >= 1 && maxUnacknowledged <= MAX_UNACKNOWLEDGED,
                "maxUnacknowledged must be between 1 and " + MAX_UNACKNOWLEDGED,
                maxUnacknowledged);
        check(timeout.compareTo(Duration.ofMillis(1)) >= 0, "timeout must be at least 1 ms", timeout);
        check(!redeliveryDelay.isNegative(), "redeliveryDelay must not be negative", redeliveryDelay);
        check(maxAttempts >= 1, "maxAttempts must be at least 1", maxAttempts);
        check(!retention.isNegative(), "retention must not be negative", retention);
    }

    /**
     * Returns a copy with the given buffer size and overflow strategy.
     *
     * @param buffer see {@link #buffer()}
     * @param overflow see {@link #overflow()}
     * @return the modified copy
     */
    public AcknowledgeOptions withBuffer(int buffer, Overflow overflow) {
        return new AcknowledgeOptions(
                buffer, overflow, maxUnacknowledged, timeout, redeliveryDelay, maxAttempts, retention);
    }

    /**
     * Returns a copy with the given limit on unacknowledged messages.
     *
     * @param maxUnacknowledged see {@link #maxUnacknowledged()}
     * @return the modified copy
     */
    public AcknowledgeOptions withMaxUnacknowledged(int maxUnacknowledged) {
        return new AcknowledgeOptions(
                buffer, overflow, maxUnacknowledged, timeout, redeliveryDelay, maxAttempts, retention);
    }

    /**
     * Returns a copy with the given acknowledgement timeout.
     *
     * @param timeout see {@link #timeout()}
     * @return the modified copy
     */
    public AcknowledgeOptions withTimeout(Duration timeout) {
        return new AcknowledgeOptions(
                buffer, overflow, maxUnacknowledged, timeout, redeliveryDelay, maxAttempts, retention);
    }

    /**
     * Returns a copy with the given redelivery policy.
     *
     * @param redeliveryDelay see {@link #redeliveryDelay()}
     * @param maxAttempts see {@link #maxAttempts()}
     * @param retention see {@link #retention()}
     * @return the modified copy
     */
    public AcknowledgeOptions withRedelivery(Duration redeliveryDelay, int maxAttempts, Duration retention) {
        return new AcknowledgeOptions(
                buffer, overflow, maxUnacknowledged, timeout, redeliveryDelay, maxAttempts, retention);
    }
}
