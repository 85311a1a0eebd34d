package dev.grapevine.queue;

import java.time.Instant;
import java.util.Optional;

/**
 * The {@linkplain WorkQueue#enqueue(Object) enqueued} jobs of one queue in the whole cluster, according to this member's
 * replica. Each job is in exactly one of the counts of waiting, delayed, retrying and dead jobs. Immutable.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface QueueStats {

    /** {@return the name of the queue} */
    String queue();

    /** {@return the number of jobs that are due: waiting for a worker or for their key, or running} */
    long waiting();

    /**
     * Returns how many of the {@linkplain #waiting() waiting} jobs are at a worker; the rest have not started. Each
     * present member reports its number once a second.
     *
     * @return the number of running jobs, at most {@link #waiting()}
     */
    long running();

    /** {@return the number of jobs whose delay has not passed} */
    long delayed();

    /** {@return the number of jobs that are in the backoff after a failed attempt} */
    long retrying();

    /** {@return how many of the waiting and retrying jobs have failed three times or more} */
    long failing();

    /** {@return the number of stored dead letters} */
    long dead();

    /** {@return the heap that all these jobs take, as counted against the {@linkplain QueueOptions#withCapacityBytes capacity}} */
    long bytes();

    /** {@return when the oldest waiting job became due, or empty if none is waiting} */
    Optional<Instant> waitingSince();
}
