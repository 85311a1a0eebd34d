package dev.grapevine.replicated;

import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Signals that the cluster did not decide a call on an {@link AtomicMap}, for example without a majority.
 *
 * @since 0.9.0
 */
@NullMarked
public final class AtomicCallException extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** Whether the call may have changed its key. */
    private final boolean mayHaveTakenEffect;

    /**
     * Creates the exception.
     *
     * @param message the detail message
     * @param mayHaveTakenEffect whether the call may have changed its key
     * @param cause the failure of the confirmation, if any
     */
    public AtomicCallException(String message, boolean mayHaveTakenEffect, @Nullable Throwable cause) {
        super(message, cause);
        this.mayHaveTakenEffect = mayHaveTakenEffect;
    }

    /**
     * Returns whether the call may have changed its key, or may still do so until the next call on the key succeeds.
     *
     * @return false if the call had no effect and never will, so that it is safe to repeat
     */
    public boolean mayHaveTakenEffect() {
        return mayHaveTakenEffect;
    }
}
