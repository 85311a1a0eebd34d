package dev.grapevine.queue;

import java.time.Instant;
import java.util.Optional;

/**
 * The {@linkplain WorkQueue#enqueue(Object) enqueued} jobs of one queue in the whole cluster, according to this member's
 * replica. Each job is in exactly one of the four counts. Immutable.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface QueueStats {

    /** {@return the name of the queue} */
    String queue();

    /** {@return the number of jobs that are due: waiting for a worker or for their key, or running} */
    long waiting();

    /** {@return the number of jobs whose delay has not passed} */
    long delayed();

    /** {@return the number of jobs that are in the backoff after a failed attempt} */
    long retrying();

    /** {@return the number of stored dead letters} */
    long dead();

    /** {@return the heap that all these jobs take, as counted against the {@linkplain QueueOptions#withCapacityBytes capacity}} */
    long bytes();

    /** {@return when the oldest waiting job became due, or empty if none is waiting} */
    Optional<Instant> waitingSince();
}
