package dev.grapevine.topic;

import static dev.grapevine.internal.Arguments.check;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * Options for the subscriptions of a topic: {@code topic.with(SubscriberOptions.defaults().withStart(Start.RETAINED))}.
 *
 * <p>Instances are immutable. A duration longer than about 146 years is treated as infinite. See {@code docs/reference/topics.md#subscriber-options}
 * for a table of all options and their defaults.
 */
public final class SubscriberOptions {

    /**
     * The default {@link #buffer()}: messages wait in the node's shared backlog, which is bounded in bytes. The backlog
     * drops the oldest messages, so with another overflow strategy this value stands for {@value Topic#DEFAULT_BUFFER}
     * messages.
     */
    public static final int SHARED_BACKLOG = Integer.MAX_VALUE;

    private static final int MAX_BUFFER = 1 << 20;
    private static final int MAX_UNACKNOWLEDGED = 65_536;
    private static final int DEFAULT_ATTEMPTS = 10;
    private static final Duration UNLIMITED = ChronoUnit.FOREVER.getDuration();
    private static final SubscriberOptions DEFAULTS = new SubscriberOptions(new Values());

    /** Changed only before the options that hold them are constructed. */
    private static final class Values implements Cloneable {
        Start start = Start.NOW;

        @Nullable Scheduler scheduler;

        @Nullable UndecodableHandler undecodable;

        @Nullable Duration stallTimeout;

        boolean ownMessages = true;
        int buffer = SHARED_BACKLOG;
        Overflow overflow = Overflow.DROP_OLDEST;
        int maxUnacknowledged = 1;
        Duration timeout = Duration.ofSeconds(30);
        Duration minBackoff = Duration.ofMillis(200);
        Duration maxBackoff = Duration.ofSeconds(10);

        // Null until chosen, so that the default of one limit does not override the other.
        @Nullable Integer maxAttempts;

        @Nullable Duration maxRetryTime;

        Values copy() {
            try {
                return (Values) clone();
            } catch (CloneNotSupportedException impossible) {
                throw new AssertionError(impossible);
            }
        }
    }

    private final Values values;

    private SubscriberOptions(Values values) {
        this.values = values;
    }

    /** {@return the default options} */
    public static SubscriberOptions defaults() {
        return DEFAULTS;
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
        check(!stallTimeout.isNegative() && !stallTimeout.isZero(), "stallTimeout must be positive", stallTimeout);
        return with(copy -> copy.stallTimeout = stallTimeout);
    }

    /**
     * Returns a copy that includes or excludes the messages of the subscriber's own node. Excluded messages take no
     * buffer space.
     *
     * @param ownMessages false to receive only what other members publish
     * @return the modified copy
     */
    public SubscriberOptions withOwnMessages(boolean ownMessages) {
        return with(copy -> copy.ownMessages = ownMessages);
    }

    /**
     * Returns a copy with the given start position.
     *
     * @param start see {@link #start()}
     * @return the modified copy
     */
    public SubscriberOptions withStart(Start start) {
        return with(copy -> copy.start = start);
    }

    /**
     * Returns a copy with the given scheduler.
     *
     * @param scheduler see {@link #scheduler()}
     * @return the modified copy
     */
    public SubscriberOptions withScheduler(@Nullable Scheduler scheduler) {
        return with(copy -> copy.scheduler = scheduler);
    }

    /**
     * Returns a copy with the given callback for messages that the codec fails to decode.
     *
     * @param undecodable see {@link #undecodable()}
     * @return the modified copy
     */
    public SubscriberOptions withUndecodable(@Nullable UndecodableHandler undecodable) {
        return with(copy -> copy.undecodable = undecodable);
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
        check(
                (buffer >= 1 && buffer <= MAX_BUFFER) || buffer == SHARED_BACKLOG,
                "buffer must be between 1 and " + MAX_BUFFER + " messages",
                buffer);
        return with(copy -> {
            copy.buffer = buffer == SHARED_BACKLOG && overflow != Overflow.DROP_OLDEST ? Topic.DEFAULT_BUFFER : buffer;
            copy.overflow = overflow;
        });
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
        check(
                maxUnacknowledged >= 1 && maxUnacknowledged <= MAX_UNACKNOWLEDGED,
                "maxUnacknowledged must be between 1 and " + MAX_UNACKNOWLEDGED,
                maxUnacknowledged);
        return with(copy -> copy.maxUnacknowledged = maxUnacknowledged);
    }

    /**
     * Returns a copy with the given timeout for handlers and acknowledgements.
     *
     * @param timeout how long a handler or an acknowledgement may take before the attempt counts as failed; at least
     *     1 ms, default 30 s
     * @return the modified copy
     */
    public SubscriberOptions withTimeout(Duration timeout) {
        check(timeout.compareTo(Duration.ofMillis(1)) >= 0, "timeout must be at least 1 ms", timeout);
        return with(copy -> copy.timeout = timeout);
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
        check(maxAttempts >= 1, "maxAttempts must be at least 1", maxAttempts);
        return with(copy -> copy.maxAttempts = maxAttempts);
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
        check(!min.isNegative(), "The minimum backoff must not be negative", min);
        check(max.compareTo(min) >= 0, "The maximum backoff must be at least the minimum of " + min, max);
        if (min.isZero() && !max.isZero()) {
            throw new IllegalArgumentException("A minimum backoff of zero never doubles to the maximum of " + max
                    + "; pass a positive minimum, or zero for both");
        }
        return with(copy -> {
            copy.minBackoff = min;
            copy.maxBackoff = max;
        });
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
        check(!maxRetryTime.isNegative(), "maxRetryTime must not be negative", maxRetryTime);
        return with(copy -> copy.maxRetryTime = maxRetryTime);
    }

    /** {@return the start position; default {@link Start#NOW}} */
    public Start start() {
        return values.start;
    }

    /** {@return the scheduler that {@linkplain Topic#deliverOn calls the subscriber}, or null for the delivery threads} */
    public @Nullable Scheduler scheduler() {
        return values.scheduler;
    }

    /** {@return the callback for messages that the codec fails to decode, or null to log them} */
    public @Nullable UndecodableHandler undecodable() {
        return values.undecodable;
    }

    /** {@return the stall timeout of {@linkplain #withBackpressure backpressure}, or null without backpressure} */
    public @Nullable Duration stallTimeout() {
        return values.stallTimeout;
    }

    /** {@return whether the subscriber receives what its own node publishes; default true} */
    public boolean ownMessages() {
        return values.ownMessages;
    }

    /** {@return the size of the subscriber's buffer in messages, or {@link #SHARED_BACKLOG}} */
    public int buffer() {
        return values.buffer;
    }

    /** {@return the strategy to apply when the buffer is full; default {@link Overflow#DROP_OLDEST}} */
    public Overflow overflow() {
        return values.overflow;
    }

    /** {@return the maximum number of messages that are being handled or awaiting redelivery} */
    public int maxUnacknowledged() {
        return values.maxUnacknowledged;
    }

    /** {@return the timeout of one attempt} */
    public Duration timeout() {
        return values.timeout;
    }

    /** {@return the number of attempts after which a message is given up} */
    public int maxAttempts() {
        return Objects.requireNonNullElse(
                values.maxAttempts, values.maxRetryTime == null ? DEFAULT_ATTEMPTS : Integer.MAX_VALUE);
    }

    /** {@return the shortest delay before a retry} */
    public Duration minBackoff() {
        return values.minBackoff;
    }

    /** {@return the longest delay before a retry} */
    public Duration maxBackoff() {
        return values.maxBackoff;
    }

    /** {@return the time after its first delivery within which a message may be retried} */
    public Duration maxRetryTime() {
        return Objects.requireNonNullElse(values.maxRetryTime, UNLIMITED);
    }

    private SubscriberOptions with(Consumer<Values> change) {
        Values copy = values.copy();
        change.accept(copy);
        return new SubscriberOptions(copy);
    }
}
