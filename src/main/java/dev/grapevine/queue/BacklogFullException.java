package dev.grapevine.queue;

/**
 * Signals that a job was refused, because the queue is at its {@linkplain QueueOptions#withCapacityBytes capacity} or,
 * for {@code send}, the sender's {@linkplain QueueOptions#withBacklogBytes backlog} is full.
 */
public final class BacklogFullException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param message the name of the queue and its limit
     */
    public BacklogFullException(String message) {
        super(message);
    }
}
