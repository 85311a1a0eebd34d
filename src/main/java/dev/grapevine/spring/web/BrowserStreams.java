package dev.grapevine.spring.web;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codec;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.MapEvent;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.spring.support.ManagedNode;
import dev.grapevine.topic.Topic;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/**
 * Turns topics and maps into streams for browsers, which can reconnect to any instance.
 *
 * <pre>{@code
 * PriceController(BrowserStreams streams, Topic<Price> topic) {
 *     this.prices = streams.of(topic);
 * }
 *
 * @GetMapping("/prices")
 * Flux<ServerSentEvent<Price>> prices(ServerWebExchange exchange) {
 *     return prices.events(exchange);
 * }
 * }</pre>
 *
 * <p>Spring Boot provides this bean. See {@code docs/spring/browser-streams.md}.
 */
public final class BrowserStreams {

    private static final int MAX_KEY_FUNCTIONS = 8;

    private final Grapevine grapevine;
    private final boolean isMock;
    private final GrapevineStreamsProperties settings;
    private final Scheduler scheduler;
    private final StreamCounts counts;
    private final EventFormatter formatter;
    private final Map<FeedRegistry.Key, FeedRegistry.Source<?>> declared = new LinkedHashMap<>();
    private boolean hasStarted;
    private Disposable running = Disposables.disposed();
    /** Emits the feeds once the node is ready; empty once it has left. */
    private volatile Sinks.One<FeedRegistry> feeds = Sinks.one();

    /**
     * Creates an instance that serves clients once it is {@linkplain #start started}.
     *
     * @param grapevine the node
     * @param settings the settings
     * @param scheduler provides the wall clock and the timers, and runs the clients of topics. It is not disposed
     * @param json a codec that encodes values as the web server does, to find line breaks in raw JSON; null for none. A value that has any is sent as this codec wrote it. Under Spring Boot with WebFlux it is not used, and the server encodes all values
     */
    public BrowserStreams(
            Grapevine grapevine,
            GrapevineStreamsProperties settings,
            Scheduler scheduler,
            @Nullable Codec<Object> json) {
        this(new ManagedNode(grapevine), settings, scheduler, json);
    }

    BrowserStreams(
            ManagedNode node, GrapevineStreamsProperties settings, Scheduler scheduler, @Nullable Codec<Object> json) {
        this.formatter = new EventFormatter(settings.retry(), json);
        this.grapevine = node.grapevine();
        this.isMock = node.isMock();
        this.settings = settings;
        this.scheduler = scheduler;
        this.counts = new StreamCounts(() -> scheduler.now(TimeUnit.MILLISECONDS));
    }

    /**
     * Returns the stream of a topic.
     *
     * <p>Call this while the application starts, as in a constructor: the instance then buffers the topic even while it has no clients, and can take over those of another. A topic that is first named later is buffered from its first client until the retention has passed after its last.
     *
     * <p>The pages of such a topic may be reset when an instance leaves. For them, the tolerated clock skew is only the
     * time since the client disconnected.
     *
     * @param topic the topic; its subscriber options are ignored
     * @param <T> the value type
     * @return the stream, which any number of clients can share
     */
    public <T> BrowserStream<T> of(Topic<T> topic) {
        FeedRegistry.Source<T> source = new FeedRegistry.Source<>(topic, null);
        synchronized (this) {
            if (!hasStarted) {
                declare(source);
            }
        }
        return stream(source, null);
    }

    /**
     * Returns the stream of a topic whose messages are each meant for one user, room or other key. A message costs work only for the clients of its key.
     *
     * <p>Call this once, while the application starts, and {@link KeyedBrowserStream#select} per request. The instance buffers the topic from then on, even while it has no clients.
     *
     * @param topic the topic; its subscriber options are ignored
     * @param keyOf returns the key of a value, or null if it is meant for no client. It must not block. If it or the codec throws, all clients get a reset, since the key is unknown
     * @param <T> the value type
     * @return the stream, from which each client selects its keys
     * @throws IllegalStateException if the topic already has eight other key functions, as it does if this is called per request
     */
    public synchronized <T> KeyedBrowserStream<T> keyed(Topic<T> topic, Function<? super T, @Nullable String> keyOf) {
        FeedRegistry.Source<T> source = new FeedRegistry.Source<>(topic, Objects.requireNonNull(keyOf, "keyOf"));
        declare(source);
        return new KeyedBrowserStream<>(keys -> stream(source, keys));
    }

    private void declare(FeedRegistry.Source<?> source) {
        if (isMock || Objects.isNull(source.topic().codec())) { // a mocked topic has no codec
            return;
        }
        FeedRegistry.Key key = source.key();
        if (key.keyOf() != null && !declared.containsKey(key) && keyFunctionsOf(key.topic()) >= MAX_KEY_FUNCTIONS) {
            throw new IllegalStateException(
                    "Topic '" + key.topic() + "' already has " + MAX_KEY_FUNCTIONS
                            + " key functions, each with its own buffer. Call keyed() once at startup, and select() per request");
        }
        if (declared.putIfAbsent(key, source) == null && hasStarted) {
            feeds.asMono().subscribe(registry -> registry.declare(source));
        }
    }

    private long keyFunctionsOf(String topic) {
        return declared.keySet().stream()
                .filter(key -> key.keyOf() != null && key.topic().equals(topic))
                .count();
    }

    private <T> BrowserStream<T> stream(FeedRegistry.Source<T> source, @Nullable Set<String> keys) {
        return new BrowserStream<>(new TopicSource<>(source, keys, host()), formatter, scheduler, null, 0);
    }

    /**
     * Returns the stream of a map: a snapshot on every connection, and then the changes.
     *
     * <p>A client that reads nothing for two heartbeats is disconnected. A value that this instance cannot decode is
     * treated as in the map's {@code watch()}. The client receives that value with its next snapshot from an instance
     * that can decode it.
     *
     * @param map the map
     * @param <K> the key type
     * @param <V> the value type
     * @return the stream, which any number of clients can share. A slow client receives only the latest value of a key
     */
    public <K, V> BrowserStream<MapEntry<K, V>> of(ReplicatedMap<K, V> map) {
        return stream(Flux.defer(() -> map.watch()));
    }

    /**
     * Returns the stream of one key of a map, like {@link #of(ReplicatedMap)}. Unlike with a filter, writes of other
     * keys cost its clients no work. Call this per request.
     *
     * @param map the map
     * @param key the key. It is the client's access control, so check one that comes from the request
     * @param <K> the key type
     * @param <V> the value type
     * @return the stream, whose snapshot is empty if the key is absent
     */
    public <K, V> BrowserStream<MapEntry<K, V>> ofKey(ReplicatedMap<K, V> map, K key) {
        return stream(map.watchKey(key));
    }

    /**
     * Returns the stream of the keys of a map that start with a prefix, like {@link #ofKey}.
     *
     * @param map the map
     * @param prefix the prefix, matched as by {@link ReplicatedMap#startingWith}. End it with a separator that the
     *     part before it cannot contain: {@code "ann"} also selects {@code "anna/cart"}
     * @param <K> the key type
     * @param <V> the value type
     * @return the stream, whose entries have their whole keys
     */
    public <K, V> BrowserStream<MapEntry<K, V>> ofPrefix(ReplicatedMap<K, V> map, K prefix) {
        return stream(map.watchStartingWith(prefix));
    }

    private <K, V> BrowserStream<MapEntry<K, V>> stream(Flux<MapEvent<K, V>> watch) {
        return new BrowserStream<>(MapSource.of(watch, host()), formatter, scheduler, null, 0);
    }

    private SourceHost host() {
        return new SourceHost(this::admit, settings.heartbeat(), scheduler, counts);
    }

    /**
     * Merges streams, so that they share one connection and resume from one cursor.
     *
     * @param streams the streams, each with a {@linkplain BrowserStream#named name} of its own. The name finds a stream's position in the cursor, and a stream without a position there starts with a reset
     * @return the merged stream
     */
    public MergedStream merge(BrowserStream<?>... streams) {
        return new MergedStream(List.of(streams), scheduler);
    }

    /** Opens a client's stream once the node is ready, unless the limit is reached. It ends with the client's session. */
    private <R> Flux<R> admit(Function<FeedRegistry, Flux<R>> open) {
        return Flux.deferContextual(context -> {
                    ConnectionLimit.Slot slot = context.getOrDefault(ConnectionLimit.Slot.class, null);
                    if (counts.clients.incrementAndGet() > settings.maxClients()) {
                        return refuse(settings.maxClients(), "grapevine.streams.max-clients", slot);
                    }
                    if (slot != null && !slot.acquire()) {
                        return refuse(slot.limit(), ConnectionLimit.PROPERTY, slot);
                    }
                    Mono<Void> sessionEnd = SessionEnd.from(context);
                    return feeds.asMono().flatMapMany(registry -> {
                        StalledResponseCloser.closeAfter(registry.onClose().or(sessionEnd), context, scheduler);
                        return open.apply(registry).takeUntilOther(sessionEnd);
                    });
                })
                .doFinally(signal -> counts.clients.decrementAndGet());
    }

    private <R> Flux<R> refuse(int limit, String property, ConnectionLimit.@Nullable Slot slot) {
        counts.refused(limit, property);
        if (slot != null) {
            slot.refuse();
        }
        return Flux.error(new RejectedExecutionException(
                "This instance already serves " + limit + " browser streams (" + property + ")"));
    }

    /** Serves clients from the node's initial sync until it leaves. Spring Boot calls this. */
    public synchronized void start() {
        if (!running.isDisposed() || isMock) {
            return;
        }
        if (hasStarted) {
            feeds = Sinks.one();
        }
        hasStarted = true;
        Sinks.One<FeedRegistry> opened = feeds;
        FeedRegistry registry = new FeedRegistry(grapevine, settings, scheduler, counts);
        List<FeedRegistry.Source<?>> sources = List.copyOf(declared.values());
        registry.start(sources);
        running = grapevine
                .ready()
                .doOnSuccess(ready -> {
                    registry.open(sources);
                    Sinks.EmitResult unused = opened.tryEmitValue(registry);
                })
                .onErrorResume(IllegalStateException.class, stopped -> Mono.empty())
                .then(Mono.never())
                .takeUntilOther(grapevine.joinState().filter(JoinState.LEFT::equals))
                .doFinally(signal -> {
                    registry.close();
                    Sinks.EmitResult unused = opened.tryEmitEmpty();
                })
                .subscribe();
    }

    /**
     * Waits until the topics that were named at startup have their history. A deployment must not stop the last old instance earlier, since this one copies its buffers. Spring Boot delays the application's readiness for this.
     *
     * <p>Readiness waits for up to 60 s, and a copy that takes more than 30 s is abandoned with a warning. Copies
     * appear in the request meters as the service {@code grapevine.streams}.
     *
     * @return a {@code Mono} that completes then, or when the streams have stopped. Subscribe after {@link #start}, or it completes immediately
     */
    public Mono<Void> ready() {
        return Mono.defer(this::registry).flatMap(FeedRegistry::ready);
    }

    private synchronized Mono<FeedRegistry> registry() {
        return running.isDisposed() ? Mono.empty() : feeds.asMono();
    }

    /** Completes all streams, which also happens when the node leaves. Spring Boot calls this. */
    public synchronized void stop() {
        running.dispose();
    }

    void leaveLineBreaksToEncoder() {
        formatter.leaveLineBreaksToEncoder();
    }

    StreamCounts counts() {
        return counts;
    }
}
