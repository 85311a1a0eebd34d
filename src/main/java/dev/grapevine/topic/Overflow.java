package dev.grapevine.topic;

/** The strategy to apply when a subscriber's buffer is full. */
public enum Overflow {
    /** Drops the oldest buffered message and reports it as a {@link Gap}. */
    DROP_OLDEST,
    /** Drops the incoming message and reports it as a {@link Gap}. */
    DROP_NEWEST,
    /** Delivers the buffered messages, then fails the subscription with a {@link SubscriberOverflowException}. */
    ERROR
}
