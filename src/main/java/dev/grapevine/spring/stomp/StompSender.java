package dev.grapevine.spring.stomp;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.spring.stomp.StompCounts.Outcome;
import dev.grapevine.topic.Topic;
import java.util.concurrent.atomic.AtomicLong;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Publishes in order. Spring's channels have no backpressure, so messages queue here until the node takes them. */
final class StompSender {

    private static final long MAX_BYTES = 64 << 20;
    private static final int HEAP_BYTES_PER_MESSAGE = 128;

    private final StompCounts counts;
    private final AtomicLong bytes = new AtomicLong();
    private final Sinks.Many<Mono<Void>> queue = Sinks.many().unicast().onBackpressureBuffer();
    private final Sinks.Empty<Void> released = Sinks.empty();

    StompSender(StompCounts counts) {
        this.counts = counts;
        released.asMono().thenMany(queue.asFlux()).concatMap(step -> step).subscribe();
    }

    /** Ends the wait of the messages that were sent during startup. */
    void release() {
        released.tryEmitEmpty();
    }

    synchronized void send(Topic<Bytes> topic, Bytes message) {
        long size = (long) message.length() + HEAP_BYTES_PER_MESSAGE;
        if (bytes.get() + size > MAX_BYTES) {
            refused("more than 64 MiB would be waiting");
            return;
        }
        bytes.addAndGet(size);
        queue.tryEmitNext(Mono.defer(() -> topic.publish(message)
                .doOnTerminate(() -> bytes.addAndGet(-size))
                .doOnSuccess(done -> counts.add(Outcome.SENT, 1))
                .doOnError(this::refused)
                .onErrorComplete()));
    }

    void refused(Object cause) {
        counts.problem(Outcome.NOT_SENT, 1, "A STOMP message reached only this instance", cause);
    }

    /** Completes when the node has accepted or refused every message that is queued now. */
    synchronized Mono<Void> flush() {
        Sinks.Empty<Void> flushed = Sinks.empty();
        queue.tryEmitNext(Mono.fromRunnable(flushed::tryEmitEmpty));
        release();
        return flushed.asMono();
    }
}
