package dev.grapevine.request;

/** How a request or a job ended, as reported to observers. */
public enum CallOutcome {
    /** The handler completed. */
    SUCCESS,
    /** No handler ran; see {@link NoResponderException}. */
    NO_RESPONDER,
    /** The handler or a codec failed; see {@link RemoteFailureException}. */
    REMOTE_FAILURE,
    /** A handler may have run; see {@link OutcomeUnknownException}. */
    UNKNOWN,
    /** The caller cancelled its subscription. */
    CANCELLED
}
