package dev.grapevine.topic;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * Options for the subscriptions of a topic: {@code topic.with(SubscriberOptions.defaults().withStart(Start.RETAINED))}.
 *
 * <p>A duration longer than about 146 years is treated as infinite. See {@code docs/reference/topics.md#subscriber-options}
 * for a table of all options and their defaults.
 *
 * @param start the start position; default {@link Start#NOW}
 * @param scheduler the scheduler that calls the subscriber, see {@link Topic#deliverOn}; null (the default) for the
 *     node's delivery threads
 * @param undecodable the callback for messages that the codec fails to decode; null (the default) to log them
 * @param acknowledge holds the buffer and the retry limits; use the methods of this type, such as {@link #buffer()} and
 *     {@link #withMaxAttempts}, to read and change them
 * @param maxRedeliveryDelay the same as {@link #maxBackoff()}
 * @param stallTimeout see {@link #withBackpressure}; null (the default) for no backpressure
 * @param ownMessages whether the subscriber receives what its own node publishes; default true
 */
@SuppressWarnings("deprecation") // a released record keeps its components
public record SubscriberOptions(
        Start start,
        @Nullable Scheduler scheduler,
        @Nullable UndecodableHandler undecodable,
        AcknowledgeOptions acknowledge,
        Duration maxRedeliveryDelay,
        @Nullable Duration stallTimeout,
        boolean ownMessages) {

    /**
     * The default {@link #buffer()}: messages wait in the node's shared backlog, which is bounded in bytes. The backlog
     * drops the oldest messages, so with another overflow strategy this value stands for {@value Topic#DEFAULT_BUFFER}
     * messages.
     */
    public static final int SHARED_BACKLOG = AcknowledgeOptions.SHARED_BACKLOG;

    private static final int MAX_BUFFER = 1 << 20;

    /**
     * The default options, but with a {@linkplain #withMaxRetryTime retry time} of 5 minutes.
     *
     * @deprecated use {@link #defaults()}
     */
    @Deprecated(since = "0.4.0")
    public static final SubscriberOptions DEFAULT = new SubscriberOptions(
            Start.NOW,
            null,
            null,
            AcknowledgeOptions.DEFAULT
                    .withMaxUnacknowledged(1)
                    .withRedelivery(Duration.ofMillis(200), 10, AcknowledgeOptions.DEFAULT.retention()),
            Duration.ofSeconds(10));

    private static final Duration UNLIMITED = ChronoUnit.FOREVER.getDuration();

    /**
     * The retry time while the user has chosen neither it nor the attempts, so that a default does not override the limit
     * that is chosen. A released record cannot take a component for this.
     */
    private static final Duration NO_LIMIT_CHOSEN = UNLIMITED.minusNanos(1);

    private static final SubscriberOptions DEFAULTS = DEFAULT.withMaxRetryTime(NO_LIMIT_CHOSEN);

    /**
     * Validates the options.
     *
     * @throws IllegalArgumentException if the buffer size, a redelivery delay or the stall timeout is out of range
     */
    public SubscriberOptions {
        if (acknowledge.buffer() < 1 || (acknowledge.buffer() > MAX_BUFFER && acknowledge.buffer() != SHARED_BACKLOG)) {
            throw new IllegalArgumentException(
                    "buffer must be between 1 and " + MAX_BUFFER + " messages, but was " + acknowledge.buffer());
        }
        if (maxRedeliveryDelay.compareTo(acknowledge.redeliveryDelay()) < 0) {
            throw new IllegalArgumentException("maxRedeliveryDelay must be at least redeliveryDelay ("
                    + acknowledge.redeliveryDelay() + "), but was " + maxRedeliveryDelay);
        }
        if (stallTimeout != null && (stallTimeout.isNegative() || stallTimeout.isZero())) {
            throw new IllegalArgumentException("stallTimeout must be positive, but was " + stallTimeout);
        }
    }

    /** {@return the default options} */
    public static SubscriberOptions defaults() {
        return DEFAULTS;
    }

    /**
     * Creates options without backpressure that include the node's own messages.
     *
     * @param start see {@link #start()}
     * @param scheduler see {@link #scheduler()}
     * @param undecodable see {@link #undecodable()}
     * @param acknowledge see {@link #acknowledge()}
     * @param maxRedeliveryDelay see {@link #maxRedeliveryDelay()}
     */
    public SubscriberOptions(
            Start start,
            @Nullable Scheduler scheduler,
            @Nullable UndecodableHandler undecodable,
            AcknowledgeOptions acknowledge,
            Duration maxRedeliveryDelay) {
        this(start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, null, true);
    }

    /**
     * Returns a copy with end-to-end backpressure, which slows every publisher of the topic to this subscriber's rate.
     * {@link Topic#publishAll} requests less from its source and {@link Topic#publish} completes later.
     *
     * <p>Backpressure takes precedence over {@link #withBuffer}. It does not reach publishers
     * that would need more links than {@code maxConnections}; that is logged once. See {@code docs/guide/backpressure.md}.
     *
     * <p>Publishers run about a second, and at least 16 KiB, ahead of the slowest subscriber. They are released when
     * the subscriber cancels, its stopping node has consumed the backlog, or its process is known to have ended. For a
     * paused or unreachable member, they wait for the stall timeout (1 s to 1 hour), even after its removal. Allow 15 s
     * for reconnecting after a partition. When a stalled subscriber resumes, publishers run at half its rate until it
     * has caught up.
     *
     * <p>A subscriber may publish to its own topic without waiting for itself. It must subscribe to the call on the
     * delivering thread, return it from {@code handle}, {@code concatMap} or {@code flatMap}, or use the subscription
     * as the source of {@code publishAll}. If it blocks on the call from another thread, it waits until the stall
     * timeout. So does a cycle through two topics with backpressure.
     *
     * <p>The stall timeout must cover the retries of {@code handle}, and the time to work off the prefetch of an
     * operator such as {@code publishOn}.
     *
     * @param stallTimeout how long the subscriber may take no message while publishers wait for it. After that they are
     *     released until it resumes, and what the node's backlog cannot hold meanwhile becomes a {@link Gap}
     * @return the modified copy
     * @throws IllegalArgumentException if the timeout is not positive
     */
    public SubscriberOptions withBackpressure(Duration stallTimeout) {
        Objects.requireNonNull(stallTimeout, "stallTimeout");
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns a copy that includes or excludes the messages of the subscriber's own node. Excluded messages take no
     * buffer space.
     *
     * @param ownMessages false to receive only what other members publish
     * @return the modified copy
     */
    public SubscriberOptions withOwnMessages(boolean ownMessages) {
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns a copy with the given start position.
     *
     * @param start see {@link #start()}
     * @return the modified copy
     */
    public SubscriberOptions withStart(Start start) {
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns a copy with the given scheduler.
     *
     * @param scheduler see {@link #scheduler()}
     * @return the modified copy
     */
    public SubscriberOptions withScheduler(@Nullable Scheduler scheduler) {
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns a copy with the given callback for messages that the codec fails to decode.
     *
     * @param undecodable see {@link #undecodable()}
     * @return the modified copy
     */
    public SubscriberOptions withUndecodable(@Nullable UndecodableHandler undecodable) {
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns a copy with a dedicated buffer per subscriber, which replaces the node's shared backlog and does not
     * count towards its budget.
     *
     * <p>A dropping buffer of up to 16 messages is never extended, so {@code withBuffer(1, Overflow.DROP_OLDEST)} keeps
     * only the latest message. A larger buffer, or one with {@link Overflow#ERROR}, is extended for a burst: a
     * subscriber that is at most half a second behind receives all of it.
     *
     * @param buffer the maximum number of buffered messages, 1 to 1,048,576, plus the same number of critical messages.
     *     Messages larger than 48 KiB are also limited to 128 MiB in total
     * @param overflow the strategy to apply when the buffer is full
     * @return the modified copy
     */
    public SubscriberOptions withBuffer(int buffer, Overflow overflow) {
        return with(acknowledge.withBuffer(buffer, overflow), maxRedeliveryDelay);
    }

    /**
     * Returns a copy with the given limit on concurrently handled messages.
     *
     * @param maxUnacknowledged the maximum number of messages that are being handled or awaiting redelivery, 1 to
     *     65,536; default 1. Above 1, later messages overtake failed ones, so order is not preserved. A message larger
     *     than 48 KiB also waits while 128 MiB of such messages are unacknowledged, and holds back later messages of the
     *     same priority
     * @return the modified copy
     */
    public SubscriberOptions withMaxUnacknowledged(int maxUnacknowledged) {
        return with(acknowledge.withMaxUnacknowledged(maxUnacknowledged), maxRedeliveryDelay);
    }

    /**
     * Returns a copy with the given timeout for handlers and acknowledgements.
     *
     * @param timeout how long a handler or an acknowledgement may take before the attempt counts as failed; at least
     *     1 ms, default 30 s
     * @return the modified copy
     */
    public SubscriberOptions withTimeout(Duration timeout) {
        return with(acknowledge.withTimeout(timeout), maxRedeliveryDelay);
    }

    /**
     * Returns a copy with the number of attempts after which a message is given up, unless a
     * {@linkplain #withMaxRetryTime retry time} is set and ends first.
     *
     * @param maxAttempts at least 1, including the first attempt; default 10, or unlimited if a retry time is set
     * @return the modified copy
     * @throws IllegalArgumentException if the number is out of range
     */
    public SubscriberOptions withMaxAttempts(int maxAttempts) {
        return with(acknowledge.withRedelivery(minBackoff(), maxAttempts, maxRetryTime()), maxRedeliveryDelay);
    }

    /**
     * Returns a copy with the delay before a retry. The delay after the n-th failure is chosen at random between
     * {@code min} and 2ⁿ times {@code min}, so that members do not retry in lockstep. A delay that is not zero
     * ends at the node's next tick.
     *
     * @param min the shortest delay; default 200 ms
     * @param max the limit of the doubling; default 10 s. Pass {@code min} for a fixed delay, which may be zero
     * @return the modified copy
     * @throws IllegalArgumentException if {@code min} is negative, exceeds {@code max}, or is zero while {@code max} is not
     */
    public SubscriberOptions withBackoff(Duration min, Duration max) {
        if (min.isNegative()) {
            throw new IllegalArgumentException("The minimum backoff must not be negative, but was " + min);
        }
        if (max.compareTo(min) < 0) {
            throw new IllegalArgumentException(
                    "The maximum backoff must be at least the minimum of " + min + ", but was " + max);
        }
        if (min.isZero() && !max.isZero()) {
            throw new IllegalArgumentException("A minimum backoff of zero never doubles to the maximum of " + max
                    + "; pass a positive minimum, or zero for both");
        }
        return with(acknowledge.withRedelivery(min, maxAttempts(), acknowledge.retention()), max);
    }

    /**
     * Returns a copy with the time after its first delivery within which a message may be retried. A message whose next
     * attempt would be due later is given up. The time replaces the default of 10 attempts; if
     * {@link #withMaxAttempts} is called too, the limit that is reached first applies.
     *
     * @param maxRetryTime zero or more; unlimited by default
     * @return the modified copy
     * @throws IllegalArgumentException if the time is negative
     */
    public SubscriberOptions withMaxRetryTime(Duration maxRetryTime) {
        if (maxRetryTime.isNegative()) {
            throw new IllegalArgumentException("maxRetryTime must not be negative, but was " + maxRetryTime);
        }
        int attempts = isLimitChosen() ? maxAttempts() : Integer.MAX_VALUE;
        return with(acknowledge.withRedelivery(minBackoff(), attempts, maxRetryTime), maxRedeliveryDelay);
    }

    /**
     * Returns a copy with the given redelivery policy.
     *
     * @param redeliveryDelay the minimum delay before a redelivery; may be zero
     * @param maxRedeliveryDelay see {@link #maxRedeliveryDelay()}; pass {@code redeliveryDelay} for a fixed delay
     * @param maxAttempts the maximum number of delivery attempts per message
     * @return the modified copy
     * @deprecated use {@link #withBackoff} and {@link #withMaxAttempts}
     */
    @Deprecated(since = "0.4.0")
    public SubscriberOptions withRedelivery(Duration redeliveryDelay, Duration maxRedeliveryDelay, int maxAttempts) {
        return with(acknowledge.withRedelivery(redeliveryDelay, maxAttempts, maxRetryTime()), maxRedeliveryDelay);
    }

    /**
     * Returns a copy with the given acknowledgement options and a fixed redelivery delay, without backoff.
     *
     * @param acknowledge see {@link #acknowledge()}
     * @return the modified copy
     * @deprecated use the methods that {@link AcknowledgeOptions} names
     */
    @Deprecated(since = "0.4.0")
    public SubscriberOptions withAcknowledge(AcknowledgeOptions acknowledge) {
        return with(acknowledge, acknowledge.redeliveryDelay());
    }

    /** {@return the size of the subscriber's buffer in messages, or {@link #SHARED_BACKLOG}} */
    public int buffer() {
        return acknowledge.buffer();
    }

    /** {@return the strategy to apply when the buffer is full; default {@link Overflow#DROP_OLDEST}} */
    public Overflow overflow() {
        return acknowledge.overflow();
    }

    /** {@return the maximum number of messages that are being handled or awaiting redelivery} */
    public int maxUnacknowledged() {
        return acknowledge.maxUnacknowledged();
    }

    /** {@return the timeout of one attempt} */
    public Duration timeout() {
        return acknowledge.timeout();
    }

    /** {@return the number of attempts after which a message is given up} */
    public int maxAttempts() {
        return acknowledge.maxAttempts();
    }

    /** {@return the shortest delay before a retry} */
    public Duration minBackoff() {
        return acknowledge.redeliveryDelay();
    }

    /** {@return the longest delay before a retry} */
    public Duration maxBackoff() {
        return maxRedeliveryDelay;
    }

    /** {@return the time after its first delivery within which a message may be retried} */
    public Duration maxRetryTime() {
        return isLimitChosen() ? acknowledge.retention() : UNLIMITED;
    }

    private boolean isLimitChosen() {
        return !acknowledge.retention().equals(NO_LIMIT_CHOSEN);
    }

    private SubscriberOptions with(AcknowledgeOptions other, Duration longest) {
        return new SubscriberOptions(start, scheduler, undecodable, other, longest, stallTimeout, ownMessages);
    }
}
