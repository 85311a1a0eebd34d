package dev.grapevine.spring.event;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.spring.event.EventCounts.Outcome;
import dev.grapevine.spring.support.EvictingCall;
import dev.grapevine.topic.Topic;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.util.context.ContextView;

/**
 * Publishes events in order. {@code publishEvent} cannot apply backpressure, so events queue here until the node is
 * ready and while a loop outruns it.
 */
final class EventSender {

    /** Half of what a node accepts, which leaves the rest to the application's own calls. */
    private static final int MAX_IN_FLIGHT = 32_768;

    /** Bounds queued and in-flight events together. */
    private static final long MAX_BYTES = 64 << 20;

    /** The approximate heap size of an event beyond its payload. */
    private static final int EVENT_OVERHEAD = 128;

    /** An event with the trace in which it was published, since any thread may send it, and the evictions that it awaits. */
    private record Queued(
            EventFrame event, ContextView trace, @Nullable Mono<Void> evictions) {}

    private final EventCounts counts;
    private final SharedCaches caches;
    private final Deque<Queued> queue = new ArrayDeque<>();
    private @Nullable Topic<Bytes> topic;
    private long bytes;
    private int inFlight;
    private boolean draining;

    /** Whether the first event of the queue awaits its evictions. */
    private boolean holding;

    private Sinks.@Nullable Empty<Void> flushed;

    EventSender(EventCounts counts, SharedCaches caches) {
        this.caches = caches;
        this.counts = counts;
    }

    /** Sets the topic to publish to; null holds events back. */
    synchronized void publishTo(@Nullable Topic<Bytes> target) {
        topic = target;
        drain();
    }

    synchronized void send(EventFrame event, ContextView trace) {
        if (bytes + size(event) > MAX_BYTES) {
            counts.problem(Outcome.NOT_SENT, 1, "An event was not sent: 64 MiB of events are already waiting", null);
            return;
        }
        bytes += size(event);
        queue.add(new Queued(event, trace, EvictingCall.awaitCurrent()));
        drain();
    }

    /** Completes when the node has accepted or refused every event. */
    synchronized Mono<Void> flush() {
        if (inFlight == 0 && !holding) {
            return Mono.empty();
        }
        if (flushed == null) {
            flushed = Sinks.empty();
        }
        return flushed.asMono();
    }

    private void drain() {
        if (draining) {
            return; // a call completed synchronously
        }
        draining = true;
        try {
            while (topic != null && !holding && inFlight < MAX_IN_FLIGHT && !queue.isEmpty()) {
                Queued next = queue.remove();
                if (next.evictions() == null) {
                    publish(topic, next);
                } else {
                    holding = true;
                    queue.addFirst(new Queued(next.event(), next.trace(), null));
                    next.evictions()
                            .onErrorComplete()
                            .doOnTerminate(this::release)
                            .subscribe();
                }
            }
        } finally {
            draining = false;
        }
    }

    private synchronized void release() {
        holding = false;
        drain();
    }

    private void publish(Topic<Bytes> target, Queued queued) {
        EventFrame event = queued.event();
        String name = event.name();
        long size = size(event);
        inFlight++;
        // Marked here, since the node may not have been bound when the event was queued. A later mark covers more.
        Mono<Void> call = Mono.defer(
                () -> target.publish(event.after(caches.evictionMark()).encode()));
        (queued.trace().isEmpty() ? call : call.contextWrite(queued.trace()))
                .doFinally(end -> completed(size))
                .subscribe(
                        nothing -> {},
                        failure -> counts.problem(Outcome.NOT_SENT, 1, "An event '" + name + "' was not sent", failure),
                        () -> counts.add(Outcome.SENT));
    }

    private synchronized void completed(long size) {
        inFlight--;
        bytes -= size;
        drain();
        Sinks.Empty<Void> waiting = flushed;
        if (bytes == 0 && waiting != null) {
            flushed = null;
            waiting.tryEmitEmpty();
        }
    }

    private static long size(EventFrame event) {
        return (long) event.payload().length() + EVENT_OVERHEAD;
    }
}
