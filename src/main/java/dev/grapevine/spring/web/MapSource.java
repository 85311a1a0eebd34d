package dev.grapevine.spring.web;

import dev.grapevine.replicated.MapEvent;
import dev.grapevine.spring.web.StreamEvent.Kind;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import reactor.core.Exceptions;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Streams a map: a snapshot and then the changes. A client learns of a removal only if it shows the entry. */
final class MapSource<K, V, T> implements BrowserStream.Source<T> {

    /** Removals within this time share one new snapshot. */
    private static final Duration SNAPSHOT_DELAY = Duration.ofSeconds(1);

    private final Flux<MapEvent<K, V>> watch;
    private final SourceHost host;

    /** The filters and mappers. */
    private final Function<MapEntry<K, V>, @Nullable T> select;

    /** Only the mappers, for removals; null if the stream has neither filters nor mappers. */
    private final @Nullable Function<MapEntry<K, V>, T> convert;

    private MapSource(
            Flux<MapEvent<K, V>> watch,
            SourceHost host,
            Function<MapEntry<K, V>, @Nullable T> select,
            @Nullable Function<MapEntry<K, V>, T> convert) {
        this.watch = watch;
        this.host = host;
        this.select = select;
        this.convert = convert;
    }

    static <K, V> MapSource<K, V, MapEntry<K, V>> of(Flux<MapEvent<K, V>> watch, SourceHost host) {
        return new MapSource<>(watch, host, entry -> entry, null);
    }

    @Override
    public boolean hasCursor() {
        return false;
    }

    @Override
    public <U> MapSource<K, V, U> select(Function<T, @Nullable U> next, Function<T, U> mapper) {
        Function<MapEntry<K, V>, @Nullable U> both = entry -> {
            T selected = select.apply(entry);
            return selected == null ? null : next.apply(selected);
        };
        return new MapSource<>(watch, host, both, entry -> mapper.apply(removal(entry)));
    }

    @SuppressWarnings("unchecked") // without a mapper, T is the entry
    private T removal(MapEntry<K, V> entry) {
        return convert == null ? (T) entry : convert.apply(entry);
    }

    @Override
    public <R> Flux<StreamEvent<R>> open(@Nullable String cursor, int recent, Function<T, @Nullable R> last) {
        return host.admission().admit(registry -> Flux.deferContextual(context -> {
                    // The client may be busy with another stream of its connection.
                    StreamMerger merger = context.getOrDefault(StreamMerger.class, null);
                    AtomicLong taken = merger == null ? new AtomicLong() : merger.taken();
                    return Flux.<StreamEvent<R>>merge(1, snapshots(last), heartbeats(taken))
                            .doOnNext(event -> taken.incrementAndGet());
                })
                .onErrorComplete(Exceptions::isOverflow)
                .takeUntilOther(registry.onClose()));
    }

    private <R> Flux<StreamEvent<R>> snapshots(Function<T, @Nullable R> last) {
        Sinks.Empty<Void> stopped = Sinks.empty();
        return Flux.defer(() -> {
                    Page<R> page = new Page<>(last);
                    return watch.doOnComplete(stopped::tryEmitEmpty)
                            .takeUntilOther(page.outdated.asMono().then(Mono.delay(SNAPSHOT_DELAY, host.scheduler())))
                            .concatMapIterable(page::apply, 1)
                            .startWith(Mono.just(MapSource.<R>signal(Kind.SNAPSHOT)));
                })
                .repeat()
                .takeUntilOther(stopped.asMono());
    }

    /** Overflows if the client takes no event between two ticks. That ends its stream, which would otherwise hold each changed key. */
    private <R> Flux<StreamEvent<R>> heartbeats(AtomicLong taken) {
        AtomicLong before = new AtomicLong(-1);
        return Flux.interval(host.heartbeat(), host.scheduler())
                .<StreamEvent<R>>map(tick -> {
                    long now = taken.get();
                    if (before.getAndSet(now) == now) {
                        throw Exceptions.failWithOverflow();
                    }
                    return signal(Kind.HEARTBEAT);
                })
                .onBackpressureDrop();
    }

    private static <R> StreamEvent<R> signal(Kind kind) {
        return new StreamEvent<>(kind, null, null);
    }

    /** What one client has received since its last snapshot. */
    private final class Page<R> {
        private final Function<T, @Nullable R> last;
        private final Sinks.Empty<Void> outdated = Sinks.empty();

        /** For each key that the client shows, the key under which it was sent, if it was sent as an entry. */
        private final Map<Object, @Nullable Object> shown = new HashMap<>();

        Page(Function<T, @Nullable R> last) {
            this.last = last;
        }

        List<StreamEvent<R>> apply(MapEvent<K, V> event) {
            if (!(event instanceof MapEvent.Changed<K, V> changed)) {
                return List.of(signal(Kind.SYNCED));
            }
            K key = changed.change().key();
            try {
                return message(update(new MapEntry<>(key, changed.change().value())));
            } catch (Throwable error) { // also a LinkageError, or a checked exception of Kotlin
                host.counts().failed(error);
                host.counts().reset(ResetReason.GAP);
                List<StreamEvent<R>> events = new ArrayList<>(message(hide(key)));
                events.add(signal(Kind.RESET));
                return events;
            }
        }

        private List<StreamEvent<R>> message(@Nullable T value) {
            R sent = value == null ? null : last.apply(value);
            return sent == null ? List.of() : List.of(new StreamEvent<>(Kind.MESSAGE, null, sent));
        }

        /** Returns the removal of an entry, if the client shows it. */
        private @Nullable T hide(K key) {
            Object identity = identity(key);
            return shown.containsKey(identity) ? remove(key, shown.remove(identity)) : null;
        }

        private Object identity(K key) {
            return key instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : key;
        }

        private @Nullable T update(MapEntry<K, V> entry) {
            if (convert == null) {
                return select.apply(entry);
            }
            T value = entry.value() == null ? null : select.apply(entry);
            if (value == null) {
                return hide(entry.key());
            }
            shown.put(identity(entry.key()), value instanceof MapEntry<?, ?> sent ? sent.key() : null);
            return value;
        }

        @SuppressWarnings("unchecked") // the mappers made an entry of this key before
        private @Nullable T remove(K key, @Nullable Object sentKey) {
            try {
                return removal(new MapEntry<>(key, null));
            } catch (Throwable needsValue) {
                if (sentKey != null) {
                    return (T) new MapEntry<>(sentKey, null);
                }
                Sinks.EmitResult unused = outdated.tryEmitEmpty();
                return null;
            }
        }
    }
}
