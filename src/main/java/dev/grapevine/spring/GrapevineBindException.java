package dev.grapevine.spring;

/** Thrown during application startup if the node cannot bind its port or load its stored state. */
public final class GrapevineBindException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception that wraps the node's error.
     *
     * @param cause the error, whose message names the address or the file
     */
    public GrapevineBindException(Throwable cause) {
        super("Grapevine could not start: " + cause.getMessage(), cause);
    }
}
