package dev.grapevine.runtime.support;

/** Creates the error for calls that fail because the node has stopped. */
public final class StoppedErrors {

    public static final String MESSAGE = "The node has stopped";

    private StoppedErrors() {}

    public static IllegalStateException create() {
        return new IllegalStateException(MESSAGE);
    }
}
