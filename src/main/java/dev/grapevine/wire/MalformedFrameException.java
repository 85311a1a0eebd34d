package dev.grapevine.wire;

import org.jspecify.annotations.Nullable;

/**
 * Signals input that violates the wire format, which closes the sender's link. It has no stack trace: only the input
 * matters, and a hostile sender must not be able to make failures expensive.
 *
 * @hidden
 */
public final class MalformedFrameException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    MalformedFrameException(String message) {
        this(message, null);
    }

    MalformedFrameException(String message, @Nullable Throwable cause) {
        super(message, cause, false, false);
    }
}
