package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.crdt.CounterState;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Input.Confirm.What;
import dev.grapevine.replicated.MapChange;
import dev.grapevine.replicated.MapEvent;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.replicated.UnreadableEntryException;
import dev.grapevine.runtime.ingress.PendingWrite;
import dev.grapevine.runtime.ingress.WriteIngress;
import dev.grapevine.runtime.ingress.WriteScope;
import dev.grapevine.runtime.support.ValueEncoder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.retry.Retry;

/**
 * The local handle of a replicated map. Reads are served by the {@link StoreView}, and writes are submitted to the
 * core. The other data types are built on this class.
 *
 * @param <K> the key type
 * @param <V> the value type
 */
public final class MapView<K, V> implements ReplicatedMap<K, V> {

    /** Signals that a key changed after {@code update} had read it, so that the update is retried. */
    private static final class KeyChangedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        KeyChangedException() {
            super("The key has changed", null, false, false);
        }
    }

    /** The options that are views, because {@link MapOptions} is a record and cannot gain components. */
    private enum Mode {
        READ_YOUR_WRITES,
        STRICT_READS
    }

    private static final Duration VISIBILITY_TIMEOUT = Duration.ofMillis(250);

    private final StoreType type;
    private final StoreContext store;
    private final Codec<K> keys;
    private final Codec<K> canonicalKeys;
    private final Codec<V> content;
    private final MapOptions<V> options;

    /** The codec of stored values: {@link #content}, with a type header unless this is a plain map. */
    private final Codec<V> values;

    private final ValueDecoder<V> decoder;
    private final MapQuota quota;
    private final GrowthGuard growth;
    private final Set<Mode> modes;
    private final WriteSequencer sequencer;

    public MapView(StoreType type, StoreContext store, Codec<K> keys, Codec<V> content, MapOptions<V> options) {
        this(type, store, keys, content, options, Set.of(), new WriteSequencer());
    }

    private MapView(
            StoreType type,
            StoreContext store,
            Codec<K> keys,
            Codec<V> content,
            MapOptions<V> options,
            Set<Mode> modes,
            WriteSequencer sequencer) {
        this.type = type;
        this.store = store;
        this.keys = keys;
        this.canonicalKeys = keys.forKeys();
        this.content = content;
        this.options = options;
        this.values = type == StoreType.MAP ? content : typedCodec(options.timeToLive());
        this.decoder = new ValueDecoder<>(name(), values, options.conflicts(), store.observer(), store.failures());
        this.quota = new MapQuota(name(), options.maxEntries(), options.maxBytes());
        this.growth = new GrowthGuard(name(), type, store.budget());
        this.modes = modes;
        this.sequencer = sequencer;
    }

    private Codec<V> typedCodec(@Nullable Duration timeToLive) {
        if (timeToLive != null && timeToLive.compareTo(Duration.ofMillis(TypedValue.LONGEST)) > 0) {
            throw new IllegalArgumentException("timeToLive must be at most " + TypedValue.LONGEST + " ms, but was "
                    + timeToLive + ". Omit it for entries that never expire");
        }
        return new TypedCodec<>(type, timeToLive == null ? TypedValue.FOR_EVER : timeToLive.toMillis(), content);
    }

    /** Returns a handle of the same map with other options. They apply only to that handle, on this member. */
    public MapView<K, V> with(MapOptions<V> other) {
        return other.equals(options) ? this : new MapView<>(type, store, keys, content, other, modes, sequencer);
    }

    @Override
    public String name() {
        return TypedValue.name(store.name());
    }

    public StoreType type() {
        return type;
    }

    public String format() {
        return format(keys, content);
    }

    /** Describes the key and value codecs, which must match wherever this node opens the map. */
    public static String format(Codec<?> keys, Codec<?> values) {
        return keys.name() + " -> " + values.name();
    }

    @Override
    public @Nullable V get(K key) {
        Siblings siblings = lookup(encodeKey(key));
        return siblings == null ? null : decoder.visibleValue(siblings, onUnreadable(key));
    }

    private Consumer<Throwable> onUnreadable(K key) {
        if (!modes.contains(Mode.STRICT_READS)) {
            return ValueDecoder.LENIENT;
        }
        return cause -> {
            throw new UnreadableEntryException(
                    "A value of map '" + name() + "' cannot be decoded as " + content.name()
                            + ". A newer version of the application may have written it",
                    key,
                    cause);
        };
    }

    private @Nullable Siblings lookup(Bytes key) {
        return unexpired(store.view().get(key));
    }

    /** Filters out expired values that the core has not hidden yet. That takes seconds if a million expire together. */
    private @Nullable Siblings unexpired(@Nullable Siblings siblings) {
        if (siblings == null || type != StoreType.EXPIRING_MAP) {
            return siblings;
        }
        long now = wallMillis();
        return options.conflicts().isTold() || siblings.winner().lasting(now) != null ? siblings.lasting(now) : null;
    }

    long wallMillis() {
        return store.wallMillis().getAsLong();
    }

    @Override
    public boolean containsKey(K key) {
        return lookup(encodeKey(key)) != null;
    }

    @Override
    public int size() {
        return store.view().entries().size();
    }

    @Override
    public List<V> siblings(K key) {
        Siblings siblings = lookup(encodeKey(key));
        return siblings == null ? List.of() : decoder.all(siblings, onUnreadable(key));
    }

    @Override
    public Map<K, V> snapshot() {
        return read(Bytes.EMPTY);
    }

    @Override
    public Map<K, V> startingWith(K prefix) {
        return read(encode(keys, prefix));
    }

    private Map<K, V> read(Bytes prefix) {
        Map<K, V> result = new LinkedHashMap<>();
        Iterator<Map.Entry<Bytes, Siblings>> entries = store.view().entries().iterator(prefix);
        while (entries.hasNext()) {
            Map.Entry<Bytes, Siblings> entry = entries.next();
            if (!entry.getKey().startsWith(prefix)) {
                break;
            }
            K key = decoder.decode(keys, entry.getKey());
            Siblings siblings = unexpired(entry.getValue());
            V value = key == null || siblings == null ? null : decoder.visibleValue(siblings, onUnreadable(key));
            if (key != null && value != null) {
                result.put(key, value);
            }
        }
        return result;
    }

    @Override
    public Mono<Void> put(K key, V value) {
        return put(key, value, values);
    }

    @Override
    public Mono<Void> put(K key, V value, Duration timeToLive) {
        return Mono.defer(() -> {
            checkExpiring();
            return put(key, value, typedCodec(options.withTimeToLive(timeToLive).timeToLive()));
        });
    }

    @Override
    public Mono<Boolean> putIfAbsent(K key, V value) {
        return visible(Mono.defer(() -> {
            Bytes encoded = encodeKey(key);
            Input.Write write = write(encoded, encode(values, value));
            checkStoreLimit();
            return decideAndGet(encoded, PendingWrite.of(write).length(), (entries, written) -> {
                boolean isAbsent = unexpired(entries.get(encoded)) == null;
                written.accept(isAbsent);
                return isAbsent ? withinBudget(entries, resolve(entries, write)) : List.of();
            });
        }));
    }

    @Override
    public Mono<Void> putAll(Flux<? extends Map.Entry<? extends K, ? extends V>> entries) {
        // The source may block, so it is subscribed to after its turn.
        return visible(Mono.defer(() -> afterSync(null, 0, false, Mono::empty)
                .then(store.ingress().writeAll(puts(entries, sequencer.writeCheck(name()))))));
    }

    @Override
    public Mono<Void> putAll(Map<? extends K, ? extends V> entries) {
        return bulk(entries.keySet(), false, puts(Flux.fromIterable(entries.entrySet()), key -> {}));
    }

    private Flux<PendingWrite> puts(
            Flux<? extends Map.Entry<? extends K, ? extends V>> entries, Consumer<Bytes> check) {
        return entries.map(entry -> {
            Input.Write write = prepare(entry.getKey(), entry.getValue());
            check.accept(write.key());
            return pending(write);
        });
    }

    @Override
    public Mono<Void> removeAll(Collection<? extends K> keys) {
        Flux<PendingWrite> removals = Flux.fromIterable(keys).map(key -> pending(write(encodeKey(key), null)));
        return bulk(keys, true, removals);
    }

    private Mono<Void> bulk(Collection<? extends K> keys, boolean needsState, Flux<PendingWrite> writes) {
        return visible(Mono.defer(() -> {
            AtomicBoolean hasMore = new AtomicBoolean(true);
            Mono<Void> session = store.ingress().writeAll(writes.doOnComplete(() -> hasMore.set(false)));
            Mono<Void> call = Mono.defer(() -> afterSync(null, 0, needsState, () -> session));
            if (!store.ingress().isBound()) {
                return call;
            }
            Set<Bytes> encoded = new HashSet<>();
            try {
                keys.forEach(key -> encoded.add(encodeKey(key)));
            } catch (RuntimeException invalid) {
                // The call fails when it reaches this key, after writing the earlier ones.
            }
            encoded.forEach(sequencer.writeCheck(name()));
            if (encoded.stream().anyMatch(sequencer::isPending)) {
                joinEarly();
            }
            return sequencer.writeAll(encoded, hasMore::get, call);
        }));
    }

    /** Starts a write after the caller's earlier ones. Before the bind it cannot wait: its caller may start the node. */
    private Mono<Void> inTurn(@Nullable Bytes key, int length, boolean needsState, Supplier<Mono<Void>> write) {
        if (key != null) {
            sequencer.writeCheck(name()).accept(key);
        }
        if (key == null || !sequencer.isPending(key) || !store.ingress().isBound()) {
            return afterSync(key, length, needsState, write);
        }
        joinEarly(); // an update from before the bind waits for the join
        return sequencer.write(key, length, Mono.defer(() -> afterSync(key, length, needsState, write)));
    }

    /** Extends a write until the other healthy members have applied it, if this handle asks for that. */
    private <T> Mono<T> visible(Mono<T> write) {
        if (!modes.contains(Mode.READ_YOUR_WRITES)) {
            return write;
        }
        // The wait fails only before the bind or after a stop, neither of which undoes the write.
        Mono<Void> wait = Mono.defer(() -> await(Replicas.to(1), VISIBILITY_TIMEOUT, What.VISIBLE))
                .onErrorComplete(IllegalStateException.class);
        return write.singleOptional().flatMap(result -> wait.then(Mono.justOrEmpty(result)));
    }

    /** See {@link WriteIngress#inTurn}. */
    private Mono<Void> afterSync(@Nullable Bytes key, int length, boolean needsState, Supplier<Mono<Void>> write) {
        return store.ingress().inTurn(new WriteScope(store.name(), key, length, needsState && awaitsSync()), write);
    }

    private void joinEarly() {
        if (awaitsSync()) {
            store.ingress().joinEarly();
        }
    }

    /** A member writes only its own presence entries, and the library's stores have their own rules for starting. */
    private boolean awaitsSync() {
        return type != StoreType.PRESENCE && !name().startsWith("grapevine.");
    }

    private void checkExpiring() {
        if (type != StoreType.EXPIRING_MAP) {
            throw new IllegalStateException(
                    "Map '" + name() + "' was opened without a time to live. Open it with MapOptions.withTimeToLive");
        }
    }

    private Mono<Void> put(K key, V value, Codec<V> codec) {
        return visible(Mono.defer(() -> submit(checked(encodeKey(key), encode(codec, value)))));
    }

    @Override
    public Mono<Void> remove(K key) {
        return visible(Mono.defer(() -> submit(checked(encodeKey(key), null))));
    }

    @Override
    public Mono<Void> put(K key, V value, Replicas replicas, Duration timeout) {
        return visible(Mono.defer(() -> confirm(prepare(key, value), replicas, timeout)));
    }

    @Override
    public Mono<Boolean> touch(K key) {
        return visible(Mono.defer(() -> {
            checkExpiring();
            Bytes encoded = encodeKey(key);
            return decideAndGet(encoded, encoded.length(), (entries, found) -> {
                Siblings siblings = unexpired(entries.get(encoded));
                found.accept(siblings != null);
                return siblings == null ? List.of() : withinBudget(entries, renewals(encoded, siblings));
            });
        }));
    }

    private List<Input.Write> renewals(Bytes key, Siblings siblings) {
        Bytes stored = store.view().encodings(key).get(0);
        List<Input.Write> renewals = new ArrayList<>(1);
        for (Sibling sibling : options.conflicts().isTold() ? siblings.latestFirst() : List.of(siblings.winner())) {
            Bytes written = TypedValue.read(sibling.value()).content();
            Bytes value = new TypedValue(type.number(), false, timeToLive(sibling), written).toBytes();
            renewals.add(0, write(stored, TypedValue.renewal(value))); // the winner stays the latest
        }
        return renewals;
    }

    /** Returns the entry's own TTL, or the map's default if it was written without one. */
    private long timeToLive(Sibling entry) {
        long own = TypedValue.timeToLive(entry.value());
        Duration fallback = options.timeToLive();
        return own == TypedValue.FOR_EVER && fallback != null ? fallback.toMillis() : own;
    }

    Bytes encodeKey(K key) {
        Bytes canonical = encode(canonicalKeys, key);
        if (canonicalKeys.equals(keys) || entries().get(canonical) != null) {
            return canonical;
        }
        // A set in a field of type Collection or Object decodes as a list, so its 0.2.0 entry keeps the order it was
        // written in.
        Bytes asWritten = encode(keys, key);
        return entries().get(asWritten) == null ? canonical : asWritten;
    }

    /** Encodes an entry and checks it against all limits. */
    Input.Write prepare(K key, V value) {
        return checked(encodeKey(key), encode(values, value));
    }

    private Input.Write checked(Bytes key, @Nullable Bytes value) {
        if (value != null) {
            checkLimits(key, value);
        }
        return write(key, value);
    }

    private Mono<Void> submit(Input.Write write) {
        return inTurn(write.key(), PendingWrite.of(write).length(), write.value() == null, () -> submitNow(write));
    }

    private Mono<Void> submitNow(Input.Write write) {
        PendingWrite pending = pending(write);
        return pending.input() instanceof Input.Update update
                ? apply(pending.length(), update.decision())
                : store.ingress().write(store.name(), write.key(), write.value());
    }

    /** Makes a write conditional if a quota or a merged store must be consulted when it is applied. */
    private PendingWrite pending(Input.Write write) {
        PendingWrite plain = PendingWrite.of(write);
        return quota.isLimited() || store.view().isMerged()
                ? PendingWrite.of(store.name(), plain.length(), resolving(write))
                : plain;
    }

    private ConditionalWrite resolving(Input.Write write) {
        return conditionalWrite(null, entries -> withinBudget(entries, resolve(entries, write)));
    }

    /** A confirmed write reads from its replicas, within its own timeout, so it only waits for earlier writes. */
    private Mono<Void> confirm(Input.Write write, Replicas replicas, Duration timeout) {
        return inTurn(write.key(), PendingWrite.of(write).length(), false, () -> confirmNow(write, replicas, timeout));
    }

    private Mono<Void> confirmNow(Input.Write write, Replicas replicas, Duration timeout) {
        ConditionalWrite conditional = resolving(write);
        return store.ingress()
                .write(
                        store.name(),
                        write.key(),
                        write.value(),
                        store.confirmations().confirmedWrite(store.name(), replicas, timeout, conditional))
                .doOnError(NotConfirmedException.class, error -> conditional.throwIfFailed())
                .then(Mono.fromRunnable(conditional::throwIfFailed));
    }

    /**
     * Rechecks the quota, which in-flight calls may have used up, and returns a write for every encoding of the key.
     * Runs on the event loop.
     */
    List<Input.Write> resolve(SortedTree<Siblings> entries, Input.Write write) {
        Bytes value = write.value();
        if (value != null) {
            quota.check(entries, write.key(), value);
        }
        List<Input.Write> writes = new ArrayList<>(1);
        for (Bytes stored : store.view().encodings(write.key())) {
            writes.add(write(stored, writes.isEmpty() ? value : null));
        }
        return writes;
    }

    private void checkLimits(Bytes key, Bytes value) {
        checkStoreLimit();
        quota.check(store.view().entries(), key, value);
        growth.check(store.view().entries(), key, value);
    }

    /** Returns writes that were computed on the event loop, or fails if one grows the state beyond its budget. */
    List<Input.Write> withinBudget(SortedTree<Siblings> entries, List<Input.Write> writes) {
        writes.forEach(write -> growth.check(entries, write.key(), write.value()));
        return writes;
    }

    /** Fails if writing to this store would exceed the limit of non-empty stores. */
    void checkStoreLimit() {
        int maxStores = store.ingress().maxStores();
        if (!store.view().isWithinStoreLimit(maxStores)) {
            throw new IllegalStateException("Cannot write to '" + name() + "': the limit of " + maxStores
                    + " non-empty maps is reached (maxStores, grapevine.maps.max-maps)."
                    + " For many short-lived counters, use counters()");
        }
    }

    @Override
    public Mono<Void> remove(K key, Replicas replicas, Duration timeout) {
        return visible(Mono.defer(() -> confirm(checked(encodeKey(key), null), replicas, timeout)));
    }

    @Override
    public Mono<V> update(K key, Function<@Nullable V, @Nullable V> change) {
        UpdateScope assembler = UpdateScope.current(); // its function may subscribe on another thread
        return visible(Mono.defer(() -> {
            Bytes encoded = encodeKey(key);
            UpdateScope outer = UpdateScope.current() == null ? assembler : UpdateScope.current();
            NestedUpdate nesting =
                    outer == null ? null : new NestedUpdate(outer, name(), sequencer, encoded, store.ingress()::delay);
            Mono<Void> ready = Mono.defer(() -> {
                joinEarly();
                return afterSync(encoded, 0, true, Mono::empty);
            });
            joinEarly(); // also ahead of the queue, where an update from before the bind waits for the join
            // The disk is awaited outside the queue, so that concurrent updates share a sync.
            return sequencer
                    .update(
                            encoded,
                            nesting,
                            scope -> store.ingress().bound().then(ready).then(attempts(key, encoded, scope, change)))
                    .singleOptional()
                    .flatMap(result -> store.ingress().synced(store.name()).then(Mono.justOrEmpty(result)));
        }));
    }

    private Mono<V> attempts(K key, Bytes encoded, UpdateScope scope, Function<@Nullable V, @Nullable V> change) {
        AtomicBoolean isRetry = new AtomicBoolean();
        Mono<V> attempt = Mono.defer(() -> {
            Siblings siblings = entries().get(encoded);
            boolean isFirst = !isRetry.getAndSet(true);
            try {
                return attempt(key, encoded, siblings, current -> scope.apply(change, current));
            } catch (RuntimeException failure) {
                // The first read can precede the caller's earlier writes, so it must be validated too.
                Mono<Void> validated = Mono.defer(
                        () -> isFirst ? compareAndSet(encoded, siblings, 0, entries -> List.of()) : Mono.empty());
                return validated
                        .onErrorComplete(error -> !(error instanceof KeyChangedException))
                        .then(Mono.error(failure));
            }
        });
        return Mono.defer(() -> sequencer.attempt(scope, store.ingress()::bound, attempt))
                .retryWhen(Retry.indefinitely().filter(KeyChangedException.class::isInstance));
    }

    private Mono<V> attempt(
            K userKey, Bytes key, @Nullable Siblings siblings, Function<@Nullable V, @Nullable V> change) {
        Siblings unexpired = unexpired(siblings);
        V current = unexpired == null ? null : decoder.visibleValue(unexpired, onUnreadable(userKey));
        if (unexpired != null && current == null) {
            throw new UnreadableEntryException(
                    "Cannot update map '" + name() + "': the current value cannot be decoded as " + content.name()
                            + " and was left unchanged. Use put(key, value) to replace it",
                    userKey,
                    null);
        }

        Siblings expiring = type == StoreType.EXPIRING_MAP ? unexpired : null;
        Codec<V> codec = expiring == null ? values : new TypedCodec<>(type, timeToLive(expiring.winner()), content);
        // Re-encoded, because another version of the codec may have written the stored bytes.
        Bytes unchanged = expiring == null || current == null ? null : encode(codec, current);
        V next = applyChange(current, change);
        Bytes value = next == null ? null : encode(codec, next);
        Input.Write write = checked(key, value);
        Mono<Void> written = compareAndSet(key, siblings, PendingWrite.of(write).length(), entries -> {
            if (siblings == null && value == null && !store.isReady().getAsBoolean()) {
                return List.of(); // as a removal, it would be repeated on a value that the function has not seen
            }
            if (expiring == null
                    && siblings instanceof Sibling held
                    && Objects.equals(held.value(), value)
                    && !store.view().isMerged()) {
                return List.of(); // rewriting a stale value would make it win over newer ones
            }
            return withinBudget(
                    entries,
                    expiring instanceof Sibling only && Objects.equals(unchanged, value)
                            ? renewals(key, only)
                            : resolve(entries, write));
        });
        return written.then(Mono.justOrEmpty(next));
    }

    /** Applies a decision if the key still holds the expected writes, and fails with {@link KeyChangedException} if not. */
    private Mono<Void> compareAndSet(
            Bytes key,
            @Nullable Siblings expected,
            int length,
            Function<SortedTree<Siblings>, List<Input.Write>> decision) {
        ConditionalWrite conditional = conditionalWrite(key, entries -> {
            if (!hasSameWrites(entries.get(key), expected)) {
                throw new KeyChangedException();
            }
            return decision.apply(entries);
        });
        return sequencer
                .track(length, store.ingress().updateUnsynced(store.name(), length, conditional))
                .then(Mono.fromRunnable(conditional::throwIfFailed));
    }

    /**
     * Applies the user's function and wraps the errors that Reactor rethrows as fatal, as {@link ValueEncoder} does.
     * Otherwise this update and the later ones of its key would never complete.
     */
    private @Nullable V applyChange(@Nullable V current, Function<@Nullable V, @Nullable V> change) {
        try {
            return change.apply(current);
        } catch (StackOverflowError | LinkageError error) {
            throw new IllegalStateException("The update function of map '" + name() + "' failed: " + error, error);
        }
    }

    /** Returns whether two versions of a key hold the same writes, compared by dot. */
    private static boolean hasSameWrites(@Nullable Siblings one, @Nullable Siblings other) {
        return one == other || (one != null && other != null && one.sameDots(other));
    }

    /**
     * Computes writes from the current entries and applies them, with no other local write in between.
     *
     * @param length the estimated size of key and value in bytes
     * @param needsState whether the decision depends on the writes of other members
     * @param decision computes the writes. It runs on the event loop and must be fast. If it throws, the call fails
     */
    Mono<Void> decide(int length, boolean needsState, Function<SortedTree<Siblings>, List<Input.Write>> decision) {
        return decide(null, length, needsState, decision);
    }

    private Mono<Void> decide(
            @Nullable Bytes reads,
            int length,
            boolean needsState,
            Function<SortedTree<Siblings>, List<Input.Write>> decision) {
        return Mono.defer(() -> {
            if (needsState) {
                joinEarly();
            }
            return inTurn(reads, length, needsState, () -> apply(length, conditionalWrite(reads, decision)));
        });
    }

    private Mono<Void> apply(int length, Input.Update.Decision decision) {
        return store.ingress().update(store.name(), length, decision).then(Mono.fromRunnable(decision::throwIfFailed));
    }

    /** Like {@link #decide}, for a decision that also yields a result. It therefore waits until the node is bound. */
    <R> Mono<R> decideAndGet(
            @Nullable Bytes reads,
            int length,
            BiFunction<SortedTree<Siblings>, Consumer<R>, List<Input.Write>> decision) {
        return Mono.defer(() -> {
            AtomicReference<R> result = new AtomicReference<>();
            Mono<Void> call = decide(reads, length, true, entries -> decision.apply(entries, result::set));
            return (store.ingress().isBound() ? call : store.ingress().bound().then(call))
                    .then(Mono.fromSupplier(result::get));
        });
    }

    /** Applies writes that the library itself initiates, see {@link WriteIngress#maintain}. */
    Mono<Void> maintain(Function<SortedTree<Siblings>, List<Input.Write>> decision) {
        return store.ingress().maintain(store.name(), conditionalWrite(null, decision));
    }

    Scheduler delivery() {
        return store.delivery();
    }

    private ConditionalWrite conditionalWrite(
            @Nullable Bytes reads, Function<SortedTree<Siblings>, List<Input.Write>> decision) {
        return new ConditionalWrite(
                stored -> decision.apply(store.view().isMerged() ? entries() : stored), decoder::warn, reads);
    }

    /**
     * Creates the core's input for a write.
     *
     * @throws IllegalArgumentException if the entry exceeds the maximum size
     */
    Input.Write write(Bytes key, @Nullable Bytes value) {
        return store.ingress().withinLimit(new Input.Write(store.name(), key, value));
    }

    @Override
    public Mono<Void> caughtUp(Replicas replicas, Duration timeout) {
        return Mono.defer(() -> await(replicas, timeout, What.CAUGHT_UP));
    }

    @Override
    public Mono<Void> awaitConverged(Duration timeout) {
        return Mono.defer(() -> await(Replicas.all(), timeout, What.CONVERGED));
    }

    private Mono<Void> await(Replicas replicas, Duration timeout, What condition) {
        return store.ingress().onEventLoop(store.confirmations().await(store.name(), replicas, timeout, condition));
    }

    @Override
    public ReplicatedMap<K, V> majorityOnly() {
        return new MapView<>(type, store.majorityOnly(), keys, content, options, modes, sequencer);
    }

    @Override
    public ReplicatedMap<K, V> withReadYourWrites() {
        return with(Mode.READ_YOUR_WRITES);
    }

    @Override
    public ReplicatedMap<K, V> withStrictReads() {
        return with(Mode.STRICT_READS);
    }

    private MapView<K, V> with(Mode mode) {
        Set<Mode> more = EnumSet.of(mode);
        more.addAll(modes);
        return new MapView<>(type, store, keys, content, options, more, sequencer);
    }

    @Override
    public Flux<MapChange<K, V>> changes() {
        return read(store.view().changes(null, options.conflicts().isTold(), store.delivery()));
    }

    @Override
    public Flux<MapChange<K, V>> changes(K key) {
        return read(store.view().changes(encodeKey(key), options.conflicts().isTold(), store.delivery()));
    }

    /** Emits the existing keys, then additions and removals of keys, but not updates of their values. */
    Flux<MapChange<K, V>> keyChanges() {
        return read(
                store.view().changes(store.delivery()).filter(change -> change.isNew() || change.siblings() == null));
    }

    @Override
    public Flux<MapEvent<K, V>> watch() {
        return Flux.defer(
                () -> store.isReady().getAsBoolean() ? events() : store.ready().flatMapMany(ready -> events()));
    }

    @SuppressWarnings("ReferenceEquality") // a marker
    private Flux<MapEvent<K, V>> events() {
        return store.view()
                .snapshotThenChanges(options.conflicts().isTold(), store.delivery())
                .mapNotNull(change -> change == StoreView.Change.END_OF_SNAPSHOT
                        ? new MapEvent.SnapshotComplete<>()
                        : changed(read(change)));
    }

    private @Nullable MapEvent<K, V> changed(@Nullable MapChange<K, V> change) {
        return change == null ? null : new MapEvent.Changed<>(change);
    }

    @Override
    @Deprecated
    public Flux<Optional<MapChange<K, V>>> snapshotThenChanges() {
        return events().map(event ->
                event instanceof MapEvent.Changed<K, V> changed ? Optional.of(changed.change()) : Optional.empty());
    }

    private Flux<MapChange<K, V>> read(Flux<StoreView.Change> changes) {
        return changes.mapNotNull(this::read);
    }

    private @Nullable MapChange<K, V> read(StoreView.Change change) {
        K key = decoder.decode(keys, change.key());
        if (key == null) {
            return null;
        }
        Siblings siblings = change.siblings();
        try {
            V value = siblings == null ? null : decoder.visibleValue(siblings, onUnreadable(key));
            // Without strict reads, a known key with an undecodable value is emitted as removed.
            return value != null || !change.isNew()
                    ? new MapChange<>(key, value, change.writer(), otherSiblings(siblings))
                    : null;
        } catch (UnreadableEntryException skipped) {
            return null; // it was counted and logged, and an error would end the stream for all other keys
        }
    }

    private List<V> otherSiblings(@Nullable Siblings siblings) {
        if (siblings == null || siblings.all().size() == 1) {
            return List.of();
        }
        List<V> all = decoder.all(siblings);
        return all.isEmpty() ? all : all.subList(1, all.size());
    }

    /** Emits the current version of the store, then the latest version after each change. */
    Flux<SortedTree<Siblings>> versions() {
        return store.view().versions(store.delivery());
    }

    /** Returns the current version of the store. */
    SortedTree<Siblings> entries() {
        return store.view().entries();
    }

    /** Returns a recent version of the store, read as a counter. */
    CounterState counter(SortedTree<Siblings> version) {
        return store.view().counter().at(version);
    }

    int maxEntryBytes() {
        return store.ingress().maxEntryBytes();
    }

    ValueDecoder<V> decoder() {
        return decoder;
    }

    private <T> Bytes encode(Codec<T> codec, T value) {
        return ValueEncoder.encode(codec, value, "map", name());
    }
}
