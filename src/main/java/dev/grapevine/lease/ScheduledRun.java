package dev.grapevine.lease;

import java.time.Instant;
import java.util.Optional;

/**
 * The run of a scheduled task for one planned time.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface ScheduledRun {

    /** The state of a run. */
    enum Status {
        /** The run has started, and its end is not known. */
        RUNNING,
        /** The task completed. */
        SUCCEEDED,
        /** The task signalled an error. */
        FAILED,
        /** The member crashed, stopped or lost the lease before it recorded a result. No further repeat follows. */
        INTERRUPTED
    }

    /** {@return the planned time} */
    Instant planned();

    /** {@return when the run started, by its member's clock} */
    Instant started();

    /** {@return when the run ended or was found to be over; empty while it runs, or if that was not recorded} */
    Optional<Instant> ended();

    /** {@return how many runs have failed since the last success, on any member, including this run if it has failed} */
    int failures();

    /** {@return the shortened error of the latest of the {@link #failures()}; empty if there is none, or it is unknown} */
    String lastError();

    /** {@return the name of the member that made the run} */
    String member();

    /** {@return the state} */
    Status status();

    /** {@return the number of planned times between the previous run and this one, counted up to 100,000} */
    long skipped();
}
