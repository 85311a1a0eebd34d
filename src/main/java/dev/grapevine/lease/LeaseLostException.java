package dev.grapevine.lease;

import org.jspecify.annotations.Nullable;

/** Signals that a lease ended before its work did. The work was cancelled, and may have taken effect in part or in full. */
public final class LeaseLostException extends LeaseException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     * @param cause the failure of the last renewal, or null
     */
    public LeaseLostException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
