package dev.grapevine.topic;

import java.time.Duration;

/**
 * These options say how many messages a subscriber may leave unanswered, and when a message is given again.
 *
 * <p>{@link Topic#acknowledgeable(AcknowledgeOptions)} takes them. A time longer than some 146 years means for ever.
 *
 * @param buffer how many messages may wait for this subscriber, 1 to 1,048,576, and as many critical ones besides; default
 *     {@link #SHARED_BACKLOG}
 * @param overflow what happens when the buffer is full; default {@link Overflow#DROP_OLDEST}
 * @param maxUnacknowledged how many messages may be unanswered or wait to be given again, 1 to 65,536, default 256. Further ones
 *     wait in the buffer. So do messages longer than 48 KiB while 128 MiB of these are unanswered, and all behind them of the
 *     same priority
 * @param timeout how long an answer may take before the message counts as rejected, at least 1 ms; default 30 s
 * @param redeliveryDelay how long after a rejection a message is given again; may be zero; default 500 ms
 * @param maxAttempts how often a message is given before it is given up; default 16
 * @param retention how long after it was first given a message is given again at the latest; default 5 minutes
 */
public record AcknowledgeOptions(
        int buffer,
        Overflow overflow,
        int maxUnacknowledged,
        Duration timeout,
        Duration redeliveryDelay,
        int maxAttempts,
        Duration retention) {

    /**
     * The default {@link #buffer()}: messages wait in the node's shared backlog, which is bounded in bytes. The backlog drops the oldest
     * messages, so with another overflow strategy this value stands for {@value Topic#DEFAULT_BUFFER} messages.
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
     * Checks the bounds; that of the buffer is checked when it is used.
     *
     * @throws IllegalArgumentException if a number or time is out of them
     */
    public AcknowledgeOptions {
        if (buffer == SHARED_BACKLOG && overflow != Overflow.DROP_OLDEST) {
            buffer = Topic.DEFAULT_BUFFER;
        }
        check(
                maxUnacknowledged >= 1 && maxUnacknowledged <= MAX_UNACKNOWLEDGED,
                "maxUnacknowledged",
                maxUnacknowledged);
        check(timeout.compareTo(Duration.ofMillis(1)) >= 0, "timeout", timeout);
        check(!redeliveryDelay.isNegative(), "redeliveryDelay", redeliveryDelay);
        check(maxAttempts >= 1, "maxAttempts", maxAttempts);
        check(!retention.isNegative(), "retention", retention);
    }

    private static void check(boolean holds, String name, Object value) {
        if (!holds) {
            throw new IllegalArgumentException(name + " cannot be " + value);
        }
    }

    /**
     * Returns these options with another buffer and overflow strategy.
     *
     * @param buffer see {@link #buffer()}
     * @param overflow see {@link #overflow()}
     * @return a changed copy
     */
    public AcknowledgeOptions withBuffer(int buffer, Overflow overflow) {
        return new AcknowledgeOptions(
                buffer, overflow, maxUnacknowledged, timeout, redeliveryDelay, maxAttempts, retention);
    }

    /**
     * Returns these options with another {@link #maxUnacknowledged()}.
     *
     * @param maxUnacknowledged the value to use
     * @return a changed copy
     */
    public AcknowledgeOptions withMaxUnacknowledged(int maxUnacknowledged) {
        return new AcknowledgeOptions(
                buffer, overflow, maxUnacknowledged, timeout, redeliveryDelay, maxAttempts, retention);
    }

    /**
     * Returns these options with another {@link #timeout()}.
     *
     * @param timeout the value to use
     * @return a changed copy
     */
    public AcknowledgeOptions withTimeout(Duration timeout) {
        return new AcknowledgeOptions(
                buffer, overflow, maxUnacknowledged, timeout, redeliveryDelay, maxAttempts, retention);
    }

    /**
     * Returns these options with other rules for giving a message again.
     *
     * @param redeliveryDelay see {@link #redeliveryDelay()}
     * @param maxAttempts see {@link #maxAttempts()}
     * @param retention see {@link #retention()}
     * @return a changed copy
     */
    public AcknowledgeOptions withRedelivery(Duration redeliveryDelay, int maxAttempts, Duration retention) {
        return new AcknowledgeOptions(
                buffer, overflow, maxUnacknowledged, timeout, redeliveryDelay, maxAttempts, retention);
    }
}
