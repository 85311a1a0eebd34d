package dev.grapevine.lease;

/**
 * Signals that a lease was still held at the end of the wait. The work did not start.
 *
 * <p>A crashed holder counts until its lease expires. A new member measures that time from its own start.
 */
public final class LeaseHeldException extends LeaseException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     */
    public LeaseHeldException(String message) {
        super(message, null);
    }
}
