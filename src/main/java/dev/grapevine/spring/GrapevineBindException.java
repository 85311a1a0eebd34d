package dev.grapevine.spring;

/** Thrown during application startup if the node lacks valid credentials, or cannot bind its port or load its state. */
final class GrapevineBindException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    GrapevineBindException(Throwable cause) {
        super("Grapevine could not start: " + cause.getMessage(), cause);
    }
}
