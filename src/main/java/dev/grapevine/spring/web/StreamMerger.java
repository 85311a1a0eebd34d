package dev.grapevine.spring.web;

import dev.grapevine.spring.web.StreamEvent.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * Merges the streams of one connection, and gives each event of a topic an id that covers all topics. The id is
 * composed after the merge, since only there is the order that of the wire. Topics find their merger in the Reactor
 * context, so they may be nested in the application's own operators.
 */
final class StreamMerger {

    /** The time for the other topics' last heartbeats when the instance leaves. Without them a client may be reset. */
    private static final Duration LINGER = Duration.ofSeconds(1);

    private final ConnectionIds ids;
    private final Scheduler timer;

    /** By tag, the position after the events that have passed the merge; empty while it is unknown. */
    private final Map<String, String> cursors = new LinkedHashMap<>();

    /** What the first id has to wait for: topics without a first event, and merges that are still subscribing. */
    private final Set<Object> starting = new HashSet<>();

    private final Sinks.Empty<Void> started = Sinks.empty();
    private final AtomicLong taken = new AtomicLong();
    private boolean isEnding;

    private StreamMerger(ConnectionIds ids, Scheduler timer) {
        this.ids = ids;
        this.timer = timer;
    }

    /** Merges streams and other events, until one of the streams completes. */
    static <E> Flux<E> merge(
            List<Flux<E>> streams,
            Publisher<? extends E> others,
            Supplier<ConnectionIds> ids,
            Scheduler timer,
            Function<E, @Nullable String> idOf,
            BiFunction<E, String, E> withId) {
        return Flux.deferContextual(context -> {
            if (context.hasKey(StreamMerger.class)) { // the enclosing merge composes the ids
                return context.get(StreamMerger.class).interleave(streams, others);
            }
            StreamMerger merger = new StreamMerger(ConnectionIds.of(context, ids), timer);
            return merger.interleave(streams, others)
                    .map(event -> {
                        merger.taken.incrementAndGet();
                        String id = merger.advance(idOf.apply(event));
                        return id == null ? event : withId.apply(event, id);
                    })
                    .contextWrite(inner -> inner.put(StreamMerger.class, merger));
        });
    }

    private <E> Flux<E> interleave(List<Flux<E>> streams, Publisher<? extends E> others) {
        Sinks.Empty<Void> completed = Sinks.empty();
        Mono<Long> end = completed.asMono().then(Mono.defer(this::linger));
        List<Publisher<? extends E>> sources = new ArrayList<>();
        streams.forEach(stream ->
                sources.add(stream.doOnComplete(completed::tryEmitEmpty).takeUntilOther(end)));
        sources.add(Flux.from(others).takeUntilOther(end));
        Object subscribing = new Object();
        expect(subscribing);
        sources.add(Mono.fromRunnable(() -> arrive(subscribing)));
        return Flux.fromIterable(sources).flatMap(source -> source, sources.size(), 1);
    }

    private synchronized Mono<Long> linger() {
        isEnding = true;
        return cursors.size() > 1 || ids.hasOpenStreams()
                ? Mono.delay(LINGER, timer).onErrorComplete(RejectedExecutionException.class)
                : Mono.empty();
    }

    ConnectionIds ids() {
        return ids;
    }

    /** Returns a count that grows while the client reads any stream of the connection. */
    AtomicLong taken() {
        return taken;
    }

    /** Adds a topic, and holds its events back until the start of every topic is known. */
    <T> Flux<StreamEvent<T>> add(String tag, @Nullable String cursor, Flux<StreamEvent<T>> events) {
        expect(tag);
        put(tag, cursor == null ? "" : cursor);
        return events.switchOnFirst((signal, all) -> {
                    // Any other event has to reach the client before an id may cover it.
                    StreamEvent<T> first = signal.get();
                    if (cursor == null && first != null && first.kind() == Kind.HEARTBEAT && first.cursor() != null) {
                        put(tag, first.cursor());
                    }
                    arrive(tag);
                    return started.asMono().thenMany(all);
                })
                .doOnCancel(() -> {
                    remove(tag);
                    arrive(tag);
                });
    }

    private synchronized void put(String tag, String cursor) {
        cursors.put(tag, cursor);
    }

    private synchronized void remove(String tag) {
        if (!isEnding) { // otherwise the events that are still queued need it
            cursors.remove(tag);
        }
    }

    private synchronized void expect(Object participant) {
        starting.add(participant);
    }

    private void arrive(Object participant) {
        boolean isLast;
        synchronized (this) {
            isLast = starting.remove(participant) && starting.isEmpty();
        }
        if (isLast) {
            Sinks.EmitResult unused = started.tryEmitEmpty();
        }
    }

    /** Takes the id of one topic's event and returns that of the connection, or null for any other event. */
    private synchronized @Nullable String advance(@Nullable String id) {
        String tag = ConnectionIds.tagOf(id);
        if (id == null || tag == null) {
            return null;
        }
        String cursor = id.substring(tag.length());
        cursors.replace(tag, cursor);
        return ids.isShared() ? ConnectionIds.join(cursors) : cursor;
    }
}
