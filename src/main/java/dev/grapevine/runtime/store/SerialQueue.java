package dev.grapevine.runtime.store;

import java.util.concurrent.atomic.AtomicReference;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Runs asynchronous calls one after another in subscription order, to reduce contention. It does not guarantee mutual
 * exclusion: cancelling a waiting call starts the next one immediately.
 */
final class SerialQueue {

    private final AtomicReference<Mono<Void>> last = new AtomicReference<>(Mono.empty());

    /**
     * Subscribes to the call after the previous one has terminated. It must not terminate on the subscribing thread.
     */
    <T> Mono<T> enqueue(Mono<T> call) {
        return Mono.defer(() -> {
            Sinks.Empty<Void> done = Sinks.empty();
            Mono<Void> previous = last.getAndSet(done.asMono());
            return previous.then(call).doFinally(signal -> done.tryEmitEmpty());
        });
    }
}
