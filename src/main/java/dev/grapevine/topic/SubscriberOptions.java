package dev.grapevine.topic;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;

/**
 * These options say how a topic serves its subscribers: {@code topic.with(SubscriberOptions.DEFAULT.withStart(Start.RETAINED))}.
 *
 * <p>The table in {@code docs/topics.md#other-ways-to-subscribe} has all of them with their defaults.
 *
 * @param start with which messages a subscription begins; default {@link Start#NOW}
 * @param scheduler calls the subscriber, see {@link Topic#deliverOn}; null, the default, for the node's delivery threads
 * @param undecodable is told of each message that the codec cannot read; null, the default, to log it
 * @param acknowledge the buffer of every subscriber, and the rules for {@link Topic#handle} and {@link Topic#acknowledgeable()}.
 *     By default they get one message at a time, up to 10 times, the second time after 200 ms
 * @param maxRedeliveryDelay the longest pause before a message is given again; default 10 s. The pause after the n-th failure is
 *     random, between the shortest pause and 2ⁿ times that, so that members do not try in step
 * @param stallTimeout see {@link #withBackpressure}; null, the default, for no backpressure
 * @param ownMessages whether the subscriber receives what its own node publishes; default true
 */
public record SubscriberOptions(
        Start start,
        @Nullable Scheduler scheduler,
        @Nullable UndecodableHandler undecodable,
        AcknowledgeOptions acknowledge,
        Duration maxRedeliveryDelay,
        @Nullable Duration stallTimeout,
        boolean ownMessages) {

    private static final int MAX_BUFFER = 1 << 20;

    /** The default options. */
    public static final SubscriberOptions DEFAULT = new SubscriberOptions(
            Start.NOW,
            null,
            null,
            AcknowledgeOptions.DEFAULT
                    .withMaxUnacknowledged(1)
                    .withRedelivery(Duration.ofMillis(200), 10, AcknowledgeOptions.DEFAULT.retention()),
            Duration.ofSeconds(10));

    /**
     * Checks the bounds.
     *
     * @throws IllegalArgumentException if the buffer, a pause or the stall timeout is out of them
     */
    public SubscriberOptions {
        if (acknowledge.buffer() < 1
                || (acknowledge.buffer() > MAX_BUFFER && acknowledge.buffer() != AcknowledgeOptions.SHARED_BACKLOG)) {
            throw new IllegalArgumentException(
                    "A buffer has 1 to " + MAX_BUFFER + " messages, not " + acknowledge.buffer());
        }
        if (maxRedeliveryDelay.compareTo(acknowledge.redeliveryDelay()) < 0) {
            throw new IllegalArgumentException("The longest pause, " + maxRedeliveryDelay
                    + ", is shorter than the shortest, " + acknowledge.redeliveryDelay());
        }
        if (stallTimeout != null && (stallTimeout.isNegative() || stallTimeout.isZero())) {
            throw new IllegalArgumentException("stallTimeout must be positive, but is " + stallTimeout);
        }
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
     * Returns these options with end-to-end backpressure: every publisher of the topic runs at this subscriber's pace.
     * {@link Topic#publishAll} requests less from its source and {@link Topic#publish} completes later.
     *
     * <p>Backpressure takes precedence over {@link #withBuffer}. It does not reach publishers of release 0.2.0, or remote publishers in
     * partial-view mode; that is logged once. See {@code docs/backpressure.md}.
     *
     * @param stallTimeout how long the subscriber may take no message while publishers wait for it. After that they are released until it
     *     resumes, and what the node's backlog cannot hold meanwhile becomes a {@link Gap}
     * @return a changed copy
     * @throws IllegalArgumentException if the timeout is not positive
     */
    public SubscriberOptions withBackpressure(Duration stallTimeout) {
        Objects.requireNonNull(stallTimeout, "stallTimeout");
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns these options with or without the messages of the subscriber's own node. Excluded messages take no buffer space.
     *
     * @param ownMessages false to receive only what other members publish
     * @return a changed copy
     */
    public SubscriberOptions withOwnMessages(boolean ownMessages) {
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns these options with another start.
     *
     * @param start see {@link #start()}
     * @return a changed copy
     */
    public SubscriberOptions withStart(Start start) {
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns these options with another scheduler.
     *
     * @param scheduler see {@link #scheduler()}
     * @return a changed copy
     */
    public SubscriberOptions withScheduler(@Nullable Scheduler scheduler) {
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns these options with another hook for messages that the codec cannot read.
     *
     * @param undecodable see {@link #undecodable()}
     * @return a changed copy
     */
    public SubscriberOptions withUndecodable(@Nullable UndecodableHandler undecodable) {
        return new SubscriberOptions(
                start, scheduler, undecodable, acknowledge, maxRedeliveryDelay, stallTimeout, ownMessages);
    }

    /**
     * Returns these options with a buffer of the subscriber's own, in place of the node's shared backlog and outside its budget.
     *
     * @param buffer how many messages may wait for the subscriber, 1 to 1,048,576, and as many critical ones besides
     * @param overflow what happens when the buffer is full
     * @return a changed copy
     */
    public SubscriberOptions withBuffer(int buffer, Overflow overflow) {
        return with(acknowledge.withBuffer(buffer, overflow), maxRedeliveryDelay);
    }

    /**
     * Returns these options with another number of messages that are handled at a time.
     *
     * @param maxUnacknowledged how many messages are handled, or wait to be handled again, at a time. With more than one,
     *     messages pass those that failed, and their order is lost
     * @return a changed copy
     */
    public SubscriberOptions withMaxUnacknowledged(int maxUnacknowledged) {
        return with(acknowledge.withMaxUnacknowledged(maxUnacknowledged), maxRedeliveryDelay);
    }

    /**
     * Returns these options with another time limit for handlers and answers.
     *
     * @param timeout how long a handler or an answer may take before it counts as failed
     * @return a changed copy
     */
    public SubscriberOptions withTimeout(Duration timeout) {
        return with(acknowledge.withTimeout(timeout), maxRedeliveryDelay);
    }

    /**
     * Returns these options with other rules for giving a message again.
     *
     * @param redeliveryDelay the shortest pause before a message is given again; may be zero
     * @param maxRedeliveryDelay see {@link #maxRedeliveryDelay()}; the same for pauses that do not grow
     * @param maxAttempts how often a message is given before it is given up
     * @return a changed copy
     */
    public SubscriberOptions withRedelivery(Duration redeliveryDelay, Duration maxRedeliveryDelay, int maxAttempts) {
        return with(
                acknowledge.withRedelivery(redeliveryDelay, maxAttempts, acknowledge.retention()), maxRedeliveryDelay);
    }

    /**
     * Returns these options with other {@link #acknowledge()} options, whose pauses do not grow.
     *
     * @param acknowledge see {@link #acknowledge()}
     * @return a changed copy
     */
    public SubscriberOptions withAcknowledge(AcknowledgeOptions acknowledge) {
        return with(acknowledge, acknowledge.redeliveryDelay());
    }

    private SubscriberOptions with(AcknowledgeOptions other, Duration longest) {
        return new SubscriberOptions(start, scheduler, undecodable, other, longest, stallTimeout, ownMessages);
    }
}
