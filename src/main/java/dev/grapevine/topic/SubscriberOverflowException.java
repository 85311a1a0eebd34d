package dev.grapevine.topic;

/** Terminates a subscription with the {@link Overflow#ERROR} strategy when its buffer overflows. */
public final class SubscriberOverflowException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param topic the topic name
     * @param buffer the buffer capacity in messages; the buffer holds fewer if they are large
     */
    public SubscriberOverflowException(String topic, int buffer) {
        super("A subscriber of topic '" + topic + "' was too slow: its buffer of " + buffer
                + " messages is full. Use a larger buffer, another overflow strategy or backpressure");
    }
}
