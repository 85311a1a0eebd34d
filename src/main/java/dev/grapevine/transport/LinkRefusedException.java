package dev.grapevine.transport;

import dev.grapevine.protocol.step.DialFailure;

/** Signals that a link to an address could not be established. */
public final class LinkRefusedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** The kind of failure. */
    private final DialFailure failure;

    /**
     * Creates the exception.
     *
     * @param failure the kind of failure
     * @param message a human-readable description that names the address
     * @param cause the cause, or null
     */
    public LinkRefusedException(
            DialFailure failure, String message, @org.jspecify.annotations.Nullable Throwable cause) {
        super(message, cause);
        this.failure = failure;
    }

    /**
     * Returns the kind of failure.
     *
     * @return the reason why the link could not be established
     */
    public DialFailure failure() {
        return failure;
    }
}
