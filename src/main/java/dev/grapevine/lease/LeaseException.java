package dev.grapevine.lease;

import org.jspecify.annotations.Nullable;

/** The supertype of the failures to acquire or keep a lease. */
public abstract class LeaseException extends RuntimeException {

    private static final long serialVersionUID = 1;

    LeaseException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
