package dev.grapevine.queue;

/**
 * The error with which a handler reports that another attempt cannot succeed. A job becomes a dead letter immediately,
 * and a topic's message is given up.
 */
public class NonRetryableException extends RuntimeException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param message the reason, which the sender receives
     */
    public NonRetryableException(String message) {
        super(message);
    }

    /**
     * Creates the exception with a cause.
     *
     * @param message the reason, which the sender receives
     * @param cause the cause, which the worker logs, and the dead letter of an enqueued job names
     */
    public NonRetryableException(String message, Throwable cause) {
        super(message, cause);
    }
}
