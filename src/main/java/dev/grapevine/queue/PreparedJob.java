package dev.grapevine.queue;

import reactor.core.publisher.Mono;

/**
 * A job that has been {@linkplain WorkQueue#prepare encoded and checked}, but not enqueued. Thread-safe.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface PreparedJob {

    /** {@return the id that the job will have} */
    String id();

    /** {@return the heap that the job takes, as counted against the queue's capacity} */
    long bytes();

    /**
     * Enqueues the job on subscription, even if the queue has become full since it was prepared. Subscribing again
     * changes nothing while the job exists.
     *
     * @return a {@code Mono}, as for {@link WorkQueue#enqueue(Object)}
     */
    Mono<String> enqueue();
}
