package dev.grapevine.spring.web;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.http.HttpHeaders;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A topic or map as browsers receive it. Instances are immutable and cheap, so derive one per request to filter for its user. Obtain one from {@link BrowserStreams}.
 *
 * <p>Resumed and recent messages come in the order in which a connected page would have received them. Messages that
 * the instance has to replay come in the order of publication. To filter by headers, stream {@code topic.envelopes()}.
 *
 * <p>The application's encoder or message converter writes the values, with the controller method's {@code JsonView}.
 * Line breaks arrive as line feeds.
 *
 * <p>A cursor has 15 characters, plus about 13 per publisher and 4 per member that joined within the retention. Beyond
 * 270 publishers, every reconnect is a reset.
 *
 * <p>Keys and filters are the only access control. A client that forges a cursor can read every buffered message that
 * they admit.
 *
 * <p>With shared sessions, a stream completes when the session of its request ends. It finds that session in the
 * Reactor context, so return the stream to Spring instead of subscribing to it yourself.
 *
 * <p>A crash can reset all pages at once, so delay an expensive reload by a random time.
 *
 * @param <T> the value type
 */
public final class BrowserStream<T> {

    /** Opens a client's stream. It applies {@code select} itself, so that no cursor is encoded for a dropped value. */
    interface Source<T> {
        <R> Flux<StreamEvent<R>> open(@Nullable String cursor, int recent, Function<T, @Nullable R> select);

        default boolean hasCursor() {
            return true;
        }

        /** Adds a filter or a mapper. {@code mapper} is the same step without filtering, for a map's removals. */
        default <U> Source<U> select(Function<T, @Nullable U> first, Function<T, U> mapper) {
            return new Source<>() {
                @Override
                public <R> Flux<StreamEvent<R>> open(
                        @Nullable String cursor, int recent, Function<U, @Nullable R> second) {
                    Function<T, @Nullable R> both = value -> {
                        U selected = first.apply(value);
                        return selected == null ? null : second.apply(selected);
                    };
                    return Source.this.open(cursor, recent, both);
                }
            };
        }
    }

    private static final Pattern NAME = Pattern.compile("[^\\s\\p{Cntrl}]{1,128}");
    private final Source<T> source;
    private final EventFormatter formatter;
    private final Scheduler timer;
    private final @Nullable String name;
    private final int recent;

    BrowserStream(Source<T> source, EventFormatter formatter, Scheduler timer, @Nullable String name, int recent) {
        this.source = source;
        this.formatter = formatter;
        this.timer = timer;
        this.name = name;
        this.recent = recent;
    }

    /**
     * Returns a stream of the values that match a predicate. It also applies to the messages that are replayed.
     *
     * <p>For a map, the predicate is not called for removals. A client receives a removal when an entry that it has seen is removed, expires or stops matching, and never for another key.
     *
     * <p>A filtered or converted map stream holds its client's keys, and compares them with {@code equals}. If a
     * function throws for a value, the entry is removed and a reset follows.
     *
     * @param predicate a function that does not block. If it throws, the client gets a reset in place of the value
     * @return the filtered stream
     */
    public BrowserStream<T> filter(Predicate<? super T> predicate) {
        Objects.requireNonNull(predicate, "predicate");
        return select(value -> predicate.test(value) ? value : null, value -> value);
    }

    /**
     * Returns a stream of converted values.
     *
     * <p>For a map, the mapper also converts removals, whose value is null. If it throws for one, the client receives a {@link MapEntry} without a value if the mapper makes entries, and otherwise a new snapshot.
     *
     * @param mapper a function like that of {@link #filter}; it must not return null
     * @param <R> the type of its results
     * @return the converted stream
     */
    public <R> BrowserStream<R> map(Function<? super T, ? extends R> mapper) {
        Objects.requireNonNull(mapper, "mapper");
        Function<T, R> checked = value -> Objects.requireNonNull(mapper.apply(value), "The mapper returned null");
        return select(checked, checked);
    }

    private <U> BrowserStream<U> select(Function<T, @Nullable U> step, Function<T, U> mapper) {
        return new BrowserStream<>(source.select(step, mapper), formatter, timer, name, recent);
    }

    /**
     * Returns a stream whose server-sent events are named, so that it can share a connection with others.
     *
     * <p>A merged stream resumes by its name. Give each stream its own name, and keep the name across deploys.
     *
     * @param event the name of the messages. It prefixes the other events except heartbeats, as in {@code chat-reset}
     * @return the named stream
     * @throws IllegalArgumentException unless the name has 1 to 128 characters and no white space
     */
    public BrowserStream<T> named(String event) {
        if (!NAME.matcher(event).matches()) {
            throw new IllegalArgumentException("An event name must have 1 to 128 characters and no white space");
        }
        return new BrowserStream<>(source, formatter, timer, event, recent);
    }

    /**
     * Returns a stream whose new clients first receive the latest messages that are still buffered. It has no effect on a client that resumes, or on a map.
     *
     * @param messages the maximum number of messages, counted after the keys and filters. Filters and mappers run twice for these
     * @return the stream
     * @throws IllegalArgumentException if the number is negative
     */
    public BrowserStream<T> withRecent(int messages) {
        if (messages < 0) {
            throw new IllegalArgumentException("messages must not be negative, but was " + messages);
        }
        return new BrowserStream<>(source, formatter, timer, name, messages);
    }

    /**
     * Streams server-sent events for a WebFlux request. It resumes from the {@code Last-Event-ID} header, or else from the {@code lastEventId} query parameter, and tells proxies not to buffer the response.
     *
     * @param exchange the request
     * @return the events, as for {@link #events(String)}
     */
    public Flux<ServerSentEvent<T>> events(ServerWebExchange exchange) {
        try {
            HttpHeaders response = exchange.getResponse().getHeaders();
            response.set("X-Accel-Buffering", "no");
            response.setCacheControl("no-store, no-transform");
        } catch (UnsupportedOperationException committed) {
            // The stream joins a response that is in flight.
        }
        ServerHttpRequest request = exchange.getRequest();
        String header = request.getHeaders().getFirst("Last-Event-ID");
        String id = header != null ? header : request.getQueryParams().getFirst("lastEventId");
        return format(openMerged(id, () -> ids(exchange)))
                .doOnComplete(() -> StalledResponseCloser.closeSoon(exchange.getResponse(), timer));
    }

    static ConnectionIds ids(ServerWebExchange exchange) {
        return (ConnectionIds) exchange.getAttributes()
                .computeIfAbsent(ConnectionIds.class.getName(), key -> ConnectionIds.ofConnection());
    }

    /**
     * Streams server-sent events. The first carries a random {@code retry}.
     *
     * <p>Only messages have a value. A browser ignores events without data, so the data of all others is the string {@code "null"}, whatever {@code T} is. Use {@link #map} to convert values, not {@code Flux.map}.
     *
     * @param lastEventId the id of the last event that the client received, or null for a new client
     * @return the events. They complete when the instance leaves the cluster or has too many clients, so that the browser reconnects
     */
    public Flux<ServerSentEvent<T>> events(@Nullable String lastEventId) {
        return format(openMerged(lastEventId, ConnectionIds::new));
    }

    private Flux<ServerSentEvent<T>> format(Flux<StreamEvent<T>> events) {
        return formatter
                .format(events, name)
                .switchIfEmpty(Mono.fromSupplier(formatter::leaving))
                .onErrorResume(RejectedExecutionException.class, full -> Mono.just(formatter.refusal()));
    }

    /**
     * Streams server-sent events like {@link #events(ServerWebExchange)}, together with other events on the same connection.
     *
     * @param exchange the request
     * @param others the events of other topics and maps, with their ids unchanged, and events of your own without an id
     * @return the merged events, whose ids cover all topics. They complete with this stream, or when one of the others is refused
     */
    public Flux<ServerSentEvent<?>> events(ServerWebExchange exchange, Publisher<? extends ServerSentEvent<?>> others) {
        return merge(List.of(Flux.from(events(exchange))), others, () -> ids(exchange), timer);
    }

    static Flux<ServerSentEvent<?>> merge(
            List<Flux<ServerSentEvent<?>>> streams,
            Publisher<? extends ServerSentEvent<?>> others,
            Supplier<ConnectionIds> ids,
            Scheduler timer) {
        return StreamMerger.merge(streams, others, ids, timer, ServerSentEvent::id, EventFormatter::withId)
                .takeUntil(EventFormatter::isRefusal);
    }

    /**
     * Returns the position at which a new client would start, for a page that is rendered on the server. Load the page's state <em>after</em> this has completed, and let the page connect with the cursor: it then receives every message that the state may lack.
     *
     * @return a URL-safe cursor that any instance accepts. It is empty text for a map, which starts with a snapshot anyway. If this instance is leaving or full, it is one that causes a reset
     */
    public Mono<String> cursor() {
        return resume(null)
                .next()
                .map(first -> Objects.requireNonNullElse(first.cursor(), ""))
                .onErrorComplete(RejectedExecutionException.class)
                .defaultIfEmpty(Cursor.UNREADABLE);
    }

    /**
     * Streams the events for another protocol, such as WebSocket.
     *
     * @param cursor the {@linkplain StreamEvent#cursor() cursor} of the last event that the client received, or null for a new client. Any other text gives a reset
     * @return the events. They complete when the instance leaves the cluster, and fail with {@link RejectedExecutionException} if it has too many clients
     */
    public Flux<StreamEvent<T>> resume(@Nullable String cursor) {
        return Flux.defer(() -> open(cursor, new ConnectionIds(), null));
    }

    /** Opens the stream as a part of the enclosing merge, if there is one. */
    Flux<StreamEvent<T>> openMerged(@Nullable String id, Supplier<ConnectionIds> ids) {
        return Flux.deferContextual(context -> {
            StreamMerger merger = context.getOrDefault(StreamMerger.class, null);
            return open(id, merger == null ? ConnectionIds.of(context, ids) : merger.ids(), merger);
        });
    }

    private Flux<StreamEvent<T>> open(@Nullable String id, ConnectionIds ids, @Nullable StreamMerger merger) {
        if (!hasCursor()) {
            return source.<T>open(null, recent, value -> value);
        }
        return Flux.using(
                () -> ids.claim(name, id),
                tag -> {
                    String cursor = ConnectionIds.cursorOf(tag, id);
                    Flux<StreamEvent<T>> events = source.<T>open(cursor, recent, value -> value);
                    if (cursor != null && !ids.knowsAllStreams()) {
                        String part = ConnectionIds.tagOf(id) == null ? null : tag;
                        events = SharedCursorGuard.watch(new SharedCursorGuard.Claim(this, ids, part, cursor), events);
                    }
                    return (merger == null ? events : merger.add(tag, cursor, events))
                            .map(event -> merger != null || ids.isShared()
                                    ? new StreamEvent<>(event.kind(), tag + event.cursor(), event.value())
                                    : event);
                },
                ids::release);
    }

    boolean hasCursor() {
        return source.hasCursor();
    }

    @Nullable String name() {
        return name;
    }
}
