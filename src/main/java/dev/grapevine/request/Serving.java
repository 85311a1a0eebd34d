package dev.grapevine.request;

import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/**
 * The registration of a responder or worker on this node. Thread-safe.
 *
 * <p>Applications should not implement this interface: later releases may add methods to it.
 */
public interface Serving extends Disposable {

    /** The maximum concurrency of a handler. */
    int MAX_CONCURRENCY = 65_536;

    /**
     * Stops accepting requests or jobs and lets the running ones finish. Those that have not started go to other
     * members. The name can be served again as soon as the returned {@code Mono} is subscribed to.
     *
     * @return a {@code Mono} that completes when the last handler has finished or the node has stopped
     */
    Mono<Void> drain();

    /**
     * Stops accepting requests or jobs and cancels the running ones. Their requests fail with
     * {@link OutcomeUnknownException}, and their jobs are retried.
     */
    @Override
    void dispose();
}
