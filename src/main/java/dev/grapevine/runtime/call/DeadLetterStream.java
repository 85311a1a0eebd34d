package dev.grapevine.runtime.call;

import dev.grapevine.queue.QueueOptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;

/** A hot stream of the jobs that a member gives up, whose subscribers a stopping node waits for. Thread-safe. */
final class DeadLetterStream<E> {

    private static final int MIN_BUFFER = 8_192;

    private final DeadLetterDelivery delivery;
    private final Sinks.Many<E> sink = Sinks.many().multicast().directBestEffort();

    DeadLetterStream(DeadLetterDelivery delivery) {
        this.delivery = delivery;
    }

    /** Runs no subscriber's code, so it may be called on the event loop. */
    synchronized void emit(E letter) {
        sink.tryEmitNext(letter);
    }

    synchronized void complete() {
        sink.tryEmitComplete();
    }

    /** Returns the stream, which fails if its subscriber falls behind by more jobs than fit in {@code bytes}. */
    Flux<E> flux(long bytes) {
        long fitting = Math.min(Integer.MAX_VALUE - 1, bytes / QueueOptions.JOB_OVERHEAD_BYTES);
        return delivery.deliver(sink.asFlux(), (int) Math.max(MIN_BUFFER, fitting));
    }
}
