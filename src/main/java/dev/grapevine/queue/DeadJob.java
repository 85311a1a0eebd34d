package dev.grapevine.queue;

import dev.grapevine.header.Headers;
import java.time.Instant;

/**
 * The stored dead letter of an {@linkplain WorkQueue#enqueue(Object) enqueued} job.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <T> the job type
 */
public interface DeadJob<T> {

    /** {@return the name of the queue} */
    String queue();

    /** {@return the id, for {@link WorkQueue#retry} and {@link WorkQueue#drop}} */
    String id();

    /**
     * Decodes the job.
     *
     * @return the job
     * @throws IllegalArgumentException if this member's codec cannot decode it
     */
    T value();

    /** {@return the headers of the job} */
    Headers headers();

    /** {@return the number of attempts} */
    int attempts();

    /** {@return the description of the last failure; for a handler's error, the simple class names and messages of it and its root cause} */
    String error();

    /** {@return when the job was enqueued, or last run again with {@link WorkQueue#retry}} */
    Instant enqueuedAt();

    /** {@return when the job was given up} */
    Instant failedAt();
}
