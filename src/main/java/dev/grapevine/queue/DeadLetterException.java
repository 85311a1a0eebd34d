package dev.grapevine.queue;

/** Signals that a job was given up. The cause is the {@linkplain DeadLetter#error() failure of its last attempt}. */
public final class DeadLetterException extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** The job; not serialized. */
    private final transient DeadLetter<?> deadLetter;

    /**
     * Creates the exception.
     *
     * @param deadLetter the job and its error
     */
    public DeadLetterException(DeadLetter<?> deadLetter) {
        super(
                "Gave up a job of queue '" + deadLetter.queue() + "' after " + deadLetter.attempts()
                        + (deadLetter.attempts() == 1 ? " attempt: " : " attempts: ")
                        + deadLetter.error().getMessage(),
                deadLetter.error());
        this.deadLetter = deadLetter;
    }

    /** {@return the job and its error} */
    public DeadLetter<?> deadLetter() {
        return deadLetter;
    }
}
