package dev.grapevine.queue;

import dev.grapevine.header.Headers;
import dev.grapevine.membership.Member;

/**
 * A job as its handler receives it.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 *
 * @param <T> the job type
 */
public interface Job<T> {

    /** {@return the decoded job} */
    T value();

    /** {@return the member that sent this attempt; for an enqueued job, that may be another than the one that enqueued it} */
    Member sender();

    /** {@return the headers that the sender set, which are the same for every attempt} */
    Headers headers();

    /** {@return a number that increases with each job of the sender, and with each attempt of an enqueued one} */
    long sequence();

    /** {@return the number of this attempt, starting at 1} */
    int attempt();

    /**
     * Returns whether this attempt has been cancelled: by its sender, at its timeout, or because this worker is stopping.
     * A handler that blocks should check this between its steps and return early; its thread is interrupted 10 s later.
     *
     * @return true if the result of this attempt will be ignored
     */
    boolean isCancelled();

    /** {@return an id that is the same for every attempt, for use as an idempotency key; the one that {@code enqueue} emitted} */
    String id();
}
