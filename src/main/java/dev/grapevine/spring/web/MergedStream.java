package dev.grapevine.spring.web;

import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * Several topics and maps on one connection, with one cursor for all of them. Obtain one from
 * {@link BrowserStreams#merge}.
 *
 * <p>A stream that a deployment adds starts with a reset on open pages, while the other streams resume. A stream that
 * is subscribed late is covered by the cursor from then on. Each topic and map counts as a client. The topics share the
 * maximum length of one cursor, and a topic that does not fit is reset at the next reconnect.
 *
 * <p>{@code Flux.merge} alone cannot combine event ids, so every reconnect would cause resets. The results of
 * {@code resume} may be merged that way if the client keeps a cursor for each.
 */
public final class MergedStream {

    /**
     * A {@link StreamEvent} with the name of its stream.
     *
     * @param stream the {@linkplain BrowserStream#named name} of the stream, or null if it has none
     * @param kind the meaning of the event
     * @param cursor the position of all topics after this event; null for an event of a map. It is URL-safe
     * @param value the value of a message; otherwise null
     */
    public record Event(
            @Nullable String stream,
            StreamEvent.Kind kind,
            @Nullable String cursor,
            @Nullable Object value) {}

    private final List<BrowserStream<?>> streams;
    private final Scheduler timer;

    MergedStream(List<BrowserStream<?>> streams, Scheduler timer) {
        this.streams = streams;
        this.timer = timer;
    }

    /**
     * Streams server-sent events for a WebFlux request, like {@link BrowserStream#events(ServerWebExchange)}.
     *
     * @param exchange the request
     * @return the events. They complete when one of the streams completes or is refused
     */
    public Flux<ServerSentEvent<?>> events(ServerWebExchange exchange) {
        return events(stream -> Flux.from(stream.events(exchange)), () -> BrowserStream.ids(exchange));
    }

    /**
     * Streams server-sent events like {@link BrowserStream#events(String)}.
     *
     * @param lastEventId the id of the last event that the client received, or null for a new client
     * @return the events. They complete when one of the streams completes or is refused
     */
    public Flux<ServerSentEvent<?>> events(@Nullable String lastEventId) {
        return events(stream -> Flux.from(stream.events(lastEventId)), ConnectionIds::new);
    }

    private Flux<ServerSentEvent<?>> events(
            Function<BrowserStream<?>, Flux<ServerSentEvent<?>>> open, Supplier<ConnectionIds> ids) {
        return BrowserStream.merge(streams.stream().map(open).toList(), Flux.empty(), ids, timer);
    }

    /**
     * Streams the events for another protocol, such as WebSocket.
     *
     * @param cursor the last cursor that the client received, or null for a new client
     * @return the events. They complete when one of the streams does, and fail with {@link RejectedExecutionException} if the instance has too many clients
     */
    public Flux<Event> resume(@Nullable String cursor) {
        return StreamMerger.merge(
                streams.stream().map(stream -> resume(stream, cursor)).toList(),
                Flux.empty(),
                ConnectionIds::new,
                timer,
                Event::cursor,
                (event, id) -> new Event(event.stream(), event.kind(), id, event.value()));
    }

    private static Flux<Event> resume(BrowserStream<?> stream, @Nullable String cursor) {
        return stream.openMerged(cursor, ConnectionIds::new)
                .map(event -> new Event(stream.name(), event.kind(), event.cursor(), event.value()));
    }

    /**
     * Returns the position at which a new client would start, like {@link BrowserStream#cursor()}. It also fits a connection on which {@link BrowserStream#events(ServerWebExchange, org.reactivestreams.Publisher)} merges the same streams.
     *
     * @return a URL-safe cursor for all topics; empty text if there are only maps
     */
    public Mono<String> cursor() {
        List<BrowserStream<?>> topics =
                streams.stream().filter(BrowserStream::hasCursor).toList();
        return new MergedStream(topics, timer)
                .resume(null)
                .mapNotNull(Event::cursor)
                .next()
                .onErrorComplete(RejectedExecutionException.class)
                .defaultIfEmpty(topics.isEmpty() ? "" : Cursor.UNREADABLE);
    }
}
