package dev.grapevine.simulation;

/** The failure that a workload's handler was told to have. It has no stack trace, which would fill the log. */
final class PlannedFailure extends RuntimeException {

    private static final long serialVersionUID = 1;

    PlannedFailure() {
        super("planned", null, false, false);
    }
}
