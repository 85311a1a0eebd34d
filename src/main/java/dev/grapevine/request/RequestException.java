package dev.grapevine.request;

import org.jspecify.annotations.Nullable;

/** The failure of a request, or of an attempt to run a job. The subtype tells whether a handler ran. */
public abstract sealed class RequestException extends RuntimeException
        permits NoResponderException, RemoteFailureException, OutcomeUnknownException {

    private static final long serialVersionUID = 1;

    RequestException(String message, @Nullable Throwable cause) {
        super(message, cause, true, false); // the stack of the thread that signals a failure says nothing about it
    }
}
