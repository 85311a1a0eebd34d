package dev.grapevine.vertx;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.ReplicatedMap;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.shareddata.AsyncMap;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A Vert.x map on a replicated map. It holds bytes, so a peer's value is deserialized only when it is asked for. */
final class ReplicatedAsyncMap<K, V> implements AsyncMap<K, V> {

    /** Only a map that has a time to live accepts one per entry. */
    private static final long NO_TTL = ChronoUnit.MILLENNIA.getDuration().toMillis();

    /**
     * The outcome of a write.
     *
     * @param previous the value that the write found, or null
     * @param isApplied whether its condition held
     */
    private record Outcome(@Nullable Bytes previous, boolean isApplied) {}

    private final Vertx vertx;
    private final String name;
    private final ReplicatedMap<Bytes, Bytes> map;
    private final MapWriter writer;
    private final ValueSerializer serializer =
            new ValueSerializer(Thread.currentThread().getContextClassLoader());

    ReplicatedAsyncMap(Vertx vertx, Grapevine grapevine, String name, MapWriter writer) {
        this.vertx = vertx;
        this.name = name;
        this.writer = writer;
        MapOptions<Bytes> options = MapOptions.<Bytes>defaults().withTimeToLive(Duration.ofMillis(NO_TTL));
        this.map = grapevine
                .map("vertx.map." + name, Codecs.bytes(), Codecs.bytes(), options)
                .withLenientReads();
    }

    @Override
    public Future<V> get(K key) {
        return future(Mono.fromCallable(() -> map.get(serializer.serializeKey(key))))
                .map(this::deserialize);
    }

    @Override
    public Future<Void> put(K key, V value) {
        return put(key, value, NO_TTL);
    }

    @Override
    public Future<Void> put(K key, V value, long ttl) {
        return write(key, value, ttl, current -> true).mapEmpty();
    }

    @Override
    public Future<V> remove(K key) {
        return write(key, null, NO_TTL, current -> true).map(this::previous);
    }

    @Override
    public Future<V> putIfAbsent(K key, V value) {
        return putIfAbsent(key, value, NO_TTL);
    }

    @Override
    public Future<V> putIfAbsent(K key, V value, long ttl) {
        return writeIf(key, value, ttl, Optional::isEmpty).map(this::previous);
    }

    @Override
    public Future<V> replace(K key, V value) {
        return replace(key, value, NO_TTL);
    }

    @Override
    public Future<V> replace(K key, V value, long ttl) {
        return writeIf(key, value, ttl, Optional::isPresent).map(this::previous);
    }

    @Override
    public Future<Boolean> replaceIfPresent(K key, V expected, V value) {
        return replaceIfPresent(key, expected, value, NO_TTL);
    }

    @Override
    public Future<Boolean> replaceIfPresent(K key, V expected, V value, long ttl) {
        return writeIf(key, value, ttl, holds(expected)).map(Outcome::isApplied);
    }

    @Override
    public Future<Boolean> removeIfPresent(K key, V expected) {
        return writeIf(key, null, NO_TTL, holds(expected)).map(Outcome::isApplied);
    }

    @Override
    public Future<Void> clear() {
        return scan(entries -> List.copyOf(entries.keySet()))
                .compose(keys -> future(map.removeAll(keys).then(writer.replicated(map))));
    }

    @Override
    public Future<Integer> size() {
        return future(Mono.fromCallable(map::size));
    }

    @Override
    public Future<Set<K>> keys() {
        return scan(entries -> {
            Set<K> keys = new LinkedHashSet<>();
            entries.keySet().forEach(key -> keys.add(deserialize(key)));
            return keys;
        });
    }

    @Override
    public Future<List<V>> values() {
        return scan(entries -> {
            List<V> values = new ArrayList<>();
            entries.values().forEach(value -> values.add(deserialize(value)));
            return values;
        });
    }

    @Override
    public Future<Map<K, V>> entries() {
        return scan(entries -> {
            Map<K, V> copy = new LinkedHashMap<>();
            entries.forEach((key, value) -> copy.put(deserialize(key), deserialize(value)));
            return copy;
        });
    }

    /** Reads all entries on a worker thread, because a large map would hold up the event loop. */
    private <T> Future<T> scan(Function<Map<Bytes, Bytes>, T> reader) {
        return vertx.executeBlocking(() -> reader.apply(map.snapshot()), false);
    }

    private Predicate<Optional<Bytes>> holds(V expected) {
        return current -> current.isPresent() && serializer.matches(current.get(), expected);
    }

    private Future<Outcome> writeIf(K key, @Nullable V value, long ttl, Predicate<Optional<Bytes>> condition) {
        writer.warnOfConditionalWrite(name);
        return write(key, value, ttl, condition);
    }

    /** Puts a value, or removes the key if it is null. The caller may modify both as soon as this returns. */
    private Future<Outcome> write(K key, @Nullable V value, long ttl, Predicate<Optional<Bytes>> condition) {
        return future(Mono.defer(() -> {
            Bytes keyBytes = serializer.serializeKey(key);
            Mono<Void> write = value == null
                    ? map.remove(keyBytes)
                    : map.put(keyBytes, serializer.serialize(value), Duration.ofMillis(Math.min(ttl, NO_TTL)));
            Mono<Outcome> conditional = Mono.defer(() -> {
                Bytes current = map.get(keyBytes);
                return condition.test(Optional.ofNullable(current))
                        ? write.thenReturn(new Outcome(current, true))
                        : Mono.just(new Outcome(current, false));
            });
            return writer.inOrder(keyBytes, conditional)
                    .delayUntil(outcome -> outcome.isApplied ? writer.replicated(map) : Mono.empty());
        }));
    }

    private @Nullable V previous(Outcome outcome) {
        return deserialize(outcome.previous);
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // Vert.x maps are untyped at run time
    private <T> @Nullable T deserialize(@Nullable Bytes bytes) {
        return bytes == null ? null : (T) serializer.deserialize(bytes);
    }

    private <T> Future<T> future(Mono<T> operation) {
        return Future.fromCompletionStage(operation.toFuture(), vertx.getOrCreateContext());
    }
}
