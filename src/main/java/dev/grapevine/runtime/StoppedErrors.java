package dev.grapevine.runtime;

/** What calls end with that come too late. */
final class StoppedErrors {

    static final String MESSAGE = "The node has stopped";

    private StoppedErrors() {}

    static IllegalStateException create() {
        return new IllegalStateException(MESSAGE);
    }
}
