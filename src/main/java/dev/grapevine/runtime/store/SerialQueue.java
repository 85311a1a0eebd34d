package dev.grapevine.runtime.store;

import java.util.concurrent.atomic.AtomicReference;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/**
 * Lets calls wait for each other, in the order in which they came. That keeps them from getting in each other's way; it is no lock: who
 * cancels while it waits lets the next one go on.
 */
final class SerialQueue {

    private final AtomicReference<Mono<Void>> last = new AtomicReference<>(Mono.empty());

    /** The call, which must not end on the thread on which it is subscribed to, begun when the one before it is over. */
    <T> Mono<T> enqueue(Mono<T> call) {
        return Mono.defer(() -> {
            Sinks.Empty<Void> done = Sinks.empty();
            Mono<Void> previous = last.getAndSet(done.asMono());
            return previous.then(call).doFinally(signal -> done.tryEmitEmpty());
        });
    }
}
