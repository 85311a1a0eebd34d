package dev.grapevine.runtime.support;

/** What calls end with that come too late. */
public final class StoppedErrors {

    public static final String MESSAGE = "The node has stopped";

    private StoppedErrors() {}

    public static IllegalStateException create() {
        return new IllegalStateException(MESSAGE);
    }
}
