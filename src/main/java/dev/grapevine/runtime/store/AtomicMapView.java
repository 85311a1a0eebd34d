package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.HeapWeights;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.protocol.atomic.AtomicCall.Operation;
import dev.grapevine.protocol.atomic.AtomicCall.Result;
import dev.grapevine.protocol.atomic.AtomicCore;
import dev.grapevine.protocol.atomic.AtomicValue;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.StateFullException;
import dev.grapevine.replicated.UnreadableEntryException;
import dev.grapevine.runtime.ingress.StateBudget;
import dev.grapevine.runtime.support.ValueEncoder;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** A handle of an atomic map. It turns each call into an {@link Operation} on encoded values, and enforces the limits. */
@NullMarked
public final class AtomicMapView<K, V> implements AtomicMap<K, V> {

    /** Has the cluster decide an operation. */
    public interface Submitter {
        /**
         * Returns the call, which fails if the operation throws.
         *
         * @param length the bytes of the values that the operation holds
         */
        Mono<Result> submit(Bytes key, int length, boolean mayBlock, Operation operation);
    }

    private final MapView<Bytes, V> map;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final AtomicMapOptions options;
    private final Submitter submitter;

    public AtomicMapView(
            MapView<Bytes, V> map, Codec<K> keys, Codec<V> values, AtomicMapOptions options, Submitter submitter) {
        this.map = map;
        this.keys = keys.forKeys();
        this.values = values;
        this.options = Objects.requireNonNull(options, "options");
        this.submitter = submitter;
    }

    @Override
    public Mono<V> get(K key) {
        return call(key, false, Operation.READ).mapNotNull(result -> decode(key, result.found()));
    }

    @Override
    public Mono<Void> put(K key, V value) {
        return store(key, value, null, true).then();
    }

    @Override
    public Mono<Void> put(K key, V value, Duration timeToLive) {
        return store(key, value, checked(timeToLive), true).then();
    }

    @Override
    public Mono<V> putIfAbsent(K key, V value) {
        return store(key, value, null, false).mapNotNull(result -> decode(key, result.found()));
    }

    @Override
    public Mono<V> putIfAbsent(K key, V value, Duration timeToLive) {
        return store(key, value, checked(timeToLive), false).mapNotNull(result -> decode(key, result.found()));
    }

    private Mono<Result> store(K key, V value, @Nullable Duration timeToLive, boolean replaces) {
        return Mono.defer(() -> {
            Bytes id = encode(keys, key);
            Bytes bytes = encode(values, value);
            map.writer().checkStoreLimit();
            Operation write = (current, now) -> replaces || current.bytes() == null
                    ? withinLimits(id, current, new AtomicValue(bytes, expiry(timeToLive, now)))
                    : null;
            return submitter.submit(withinSize(id, 0), bytes.length(), false, write);
        });
    }

    @Override
    public Mono<Boolean> compareAndSet(K key, @Nullable V expected, @Nullable V value) {
        return swap(key, expected, value, null);
    }

    @Override
    public Mono<Boolean> compareAndSet(K key, @Nullable V expected, @Nullable V value, Duration timeToLive) {
        return swap(key, expected, value, checked(timeToLive));
    }

    private Mono<Boolean> swap(K key, @Nullable V expected, @Nullable V value, @Nullable Duration timeToLive) {
        return Mono.defer(() -> {
            Bytes id = encode(keys, key);
            Bytes wanted = expected == null ? null : encode(values, expected);
            Bytes bytes = value == null ? null : encode(values, value);
            map.writer().checkStoreLimit();
            Operation swap = (current, now) -> {
                Bytes stored = current.bytes();
                if (Objects.equals(stored, wanted)) { // so it has no unknown fields
                    return successor(id, current, bytes, timeToLive, now);
                }
                return decode(key, current) != null
                                && expected != null
                                && values.matches(Objects.requireNonNull(stored), expected)
                        ? successor(id, current, encodeUpdate(current, value), timeToLive, now)
                        : null;
            };
            int length = (wanted == null ? 0 : wanted.length()) + (bytes == null ? 0 : bytes.length());
            return submitter.submit(withinSize(id, 0), length, true, swap).map(result -> result.written() != null);
        });
    }

    private @Nullable Bytes encodeUpdate(AtomicValue current, @Nullable V next) {
        return next == null ? null : ValueEncoder.encode(values, current.bytes(), next, "map", map.name());
    }

    @Override
    public Mono<V> update(K key, Function<@Nullable V, @Nullable V> function) {
        return change(key, function, null);
    }

    @Override
    public Mono<V> update(K key, Function<@Nullable V, @Nullable V> function, Duration timeToLive) {
        return change(key, function, checked(timeToLive));
    }

    private Mono<V> change(K key, Function<@Nullable V, @Nullable V> function, @Nullable Duration timeToLive) {
        Objects.requireNonNull(function, "function");
        return Mono.defer(() -> {
                    Bytes id = encode(keys, key);
                    map.writer().checkStoreLimit();
                    return submitter.submit(withinSize(id, 0), 0, true, (current, now) -> {
                        V next = function.apply(decode(key, current));
                        AtomicValue written = successor(id, current, encodeUpdate(current, next), timeToLive, now);
                        decode(key, written); // a value that cannot be emitted must not take effect
                        return written;
                    });
                })
                .mapNotNull(result -> decode(key, Objects.requireNonNull(result.written())));
    }

    @Override
    public Mono<Boolean> remove(K key) {
        return call(key, false, (current, now) -> current.bytes() == null ? null : AtomicValue.ABSENT)
                .map(result -> result.written() != null);
    }

    @Override
    public Mono<V> getAndRemove(K key) {
        return call(key, true, (current, now) -> decode(key, current) == null ? null : AtomicValue.ABSENT)
                .mapNotNull(result -> decode(key, result.found()));
    }

    private Mono<Result> call(K key, boolean mayBlock, Operation operation) {
        return Mono.defer(() -> submitter.submit(withinSize(encode(keys, key), 0), 0, mayBlock, operation));
    }

    private AtomicValue successor(
            Bytes key, AtomicValue current, @Nullable Bytes bytes, @Nullable Duration timeToLive, long now) {
        long expiresAt = timeToLive == null && current.bytes() != null ? current.expiresAt() : expiry(timeToLive, now);
        return bytes == null ? AtomicValue.ABSENT : withinLimits(key, current, new AtomicValue(bytes, expiresAt));
    }

    private Duration checked(Duration timeToLive) {
        return options.withTimeToLive(timeToLive).timeToLive().orElseThrow();
    }

    private long expiry(@Nullable Duration own, long now) {
        Duration timeToLive = own == null ? options.timeToLive().orElse(null) : own;
        return timeToLive == null ? AtomicValue.NEVER : now + timeToLive.toMillis();
    }

    private AtomicValue withinLimits(Bytes key, AtomicValue current, AtomicValue next) {
        withinSize(key, next.length());
        StateBudget budget = map.store().budget();
        long growth = current.bytes() == null
                ? HeapWeights.entry(key.length(), next.length() + AtomicCore.OVERHEAD_BYTES)
                : next.length() - current.length();
        if (growth > 0 && !budget.fits(growth)) {
            throw new StateFullException("Cannot write to '" + name() + "': " + budget.refuse());
        }
        return next;
    }

    private Bytes withinSize(Bytes key, int valueLength) {
        int limit = map.writer().maxEntryBytes() - AtomicCore.OVERHEAD_BYTES;
        if (key.length() + valueLength > limit) {
            throw new IllegalArgumentException("An entry of '" + name() + "' has " + (key.length() + valueLength)
                    + " bytes, but the limit is " + limit + " (maxEntryBytes, grapevine.maps.max-entry, less "
                    + AtomicCore.OVERHEAD_BYTES + ")");
        }
        return key;
    }

    private @Nullable V decode(K key, AtomicValue value) {
        Bytes bytes = value.bytes();
        return bytes == null
                ? null
                : map.decoder().decode(values, bytes, cause -> {
                    throw new UnreadableEntryException(
                            "A value of atomic map '" + name() + "' cannot be decoded as " + values.name()
                                    + " and was left unchanged. Use put or remove to replace it",
                            Objects.requireNonNull(key),
                            cause);
                });
    }

    private <T> Bytes encode(Codec<T> codec, T value) {
        return ValueEncoder.encode(codec, value, "map", map.name());
    }

    private String name() {
        return LogSanitizer.sanitize(map.name());
    }
}
