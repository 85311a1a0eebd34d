package dev.grapevine.queue;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Member;
import java.time.Instant;
import java.util.Optional;

/**
 * An enqueued job, as {@link QueueAdmin} lists it. Immutable.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface JobInfo {

    /** The state of a job. */
    enum State {
        /** The job is due, and waits for a worker or for its key. */
        WAITING,
        /** The job is at a worker. For its first second or two, or beyond 1,024 per member, it is listed as waiting. */
        RUNNING,
        /** The job's delay has not passed. */
        DELAYED,
        /** The job is in the backoff after a failed attempt. */
        RETRYING,
        /** The job is a dead letter. */
        DEAD
    }

    /** {@return the id} */
    String id();

    /** {@return the number of attempts, including a running one} */
    int attempts();

    /** {@return the last failure, which is shortened unless the job is dead; empty if none is known} */
    String error();

    /** {@return when a running job reached its worker, when a dead one failed, and otherwise when the job is due} */
    Instant time();

    /** {@return the member that runs the job} */
    Optional<Member> worker();

    /** {@return the encoded job} */
    Bytes payload();
}
