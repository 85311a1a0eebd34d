package dev.grapevine.lease;

import org.jspecify.annotations.Nullable;

/** Signals that this member cannot tell whether a lease is free, as in a partition. The work did not start. */
public final class LeaseUnavailableException extends LeaseException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     * @param cause the failure of the last attempt, or null
     */
    public LeaseUnavailableException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
