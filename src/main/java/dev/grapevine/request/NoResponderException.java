package dev.grapevine.request;

/**
 * Signals that no handler ran, because no responder exists, none is reachable, or none had capacity in time. It is
 * always safe to repeat the call.
 */
public final class NoResponderException extends RequestException {

    private static final long serialVersionUID = 1;

    /**
     * Creates the exception.
     *
     * @param message the name of the service and the reason
     */
    public NoResponderException(String message) {
        super(message, null);
    }
}
