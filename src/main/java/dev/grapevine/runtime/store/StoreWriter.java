package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.Trait;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.ingress.PendingWrite;
import dev.grapevine.runtime.ingress.WriteIngress;
import dev.grapevine.runtime.ingress.WriteScope;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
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
import reactor.util.retry.Retry;

/**
 * Submits the encoded writes of one handle to the core. It enforces the limits, and orders each write after its caller's
 * earlier ones and, if it depends on other members' writes, after the initial sync.
 */
final class StoreWriter {

    /** The read-modify-write of an update. */
    interface Change<V> {
        Mono<V> attempt(UpdateScope scope, @Nullable Siblings current);
    }

    /** Signals that a key changed after {@code update} had read it, so that the update is retried. */
    private static final class KeyChangedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        KeyChangedException() {
            super("The key has changed", null, false, false);
        }
    }

    private final String name;
    private final StoreType type;
    private final StoreContext store;
    private final MapQuota quota;
    private final GrowthGuard growth;
    private final WriteSequencer sequencer;
    private final Consumer<String> log;

    StoreWriter(
            StoreType type, StoreContext store, MapOptions<?> options, WriteSequencer sequencer, Consumer<String> log) {
        this.name = TypedValue.name(store.name());
        this.type = type;
        this.store = store;
        this.quota = new MapQuota(name, options.maxEntries(), options.maxBytes());
        this.growth = new GrowthGuard(name, type, store.budget());
        this.sequencer = sequencer;
        this.log = log;
    }

    /**
     * Creates the core's input for a write.
     *
     * @throws IllegalArgumentException if the entry exceeds the maximum size
     */
    Input.Write write(Bytes key, @Nullable Bytes value) {
        return store.ingress().withinLimit(new Input.Write(store.name(), key, value));
    }

    Input.Write checked(Bytes key, @Nullable Bytes value) {
        if (value != null) {
            checkStoreLimit();
            quota.check(store.view().entries(), key, value);
            growth.check(store.view().entries(), key, value);
        }
        return write(key, value);
    }

    /** Fails if writing to this store would exceed the limit of non-empty stores. */
    void checkStoreLimit() {
        int maxStores = store.ingress().maxStores();
        if (!store.view().isWithinStoreLimit(maxStores)) {
            throw new IllegalStateException("Cannot write to '" + name + "': the limit of " + maxStores
                    + " non-empty maps is reached (maxStores, grapevine.maps.max-maps)."
                    + " For many short-lived counters, use counters()");
        }
    }

    /** Returns writes that were computed on the event loop, or fails if one grows the state beyond its budget. */
    List<Input.Write> withinBudget(SortedTree<Siblings> entries, List<Input.Write> writes) {
        writes.forEach(write -> growth.check(entries, write.key(), write.value()));
        return writes;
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

    Mono<Void> submit(Input.Write write) {
        return inTurn(write.key(), PendingWrite.of(write).length(), write.value() == null, () -> submitNow(write));
    }

    private Mono<Void> submitNow(Input.Write write) {
        PendingWrite pending = pending(write);
        return pending.input() instanceof Input.Update update
                ? apply(pending.length(), update.decision())
                : store.ingress().write(store.name(), write.key(), write.value());
    }

    /** Makes a write conditional if a quota or a merged store must be consulted when it is applied. */
    PendingWrite pending(Input.Write write) {
        PendingWrite plain = PendingWrite.of(write);
        return quota.isLimited() || store.view().isMerged()
                ? PendingWrite.of(store.name(), plain.length(), resolving(write))
                : plain;
    }

    private ConditionalWrite resolving(Input.Write write) {
        return conditionalWrite(null, entries -> withinBudget(entries, resolve(entries, write)));
    }

    /** A confirmed write reads from its replicas, within its own timeout, so it only waits for earlier writes. */
    Mono<Void> confirm(Input.Write write, Replicas replicas, Duration timeout) {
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

    /** Applies writes whose keys are known in advance. */
    <K> Mono<Void> writeAll(
            Collection<K> keys, Function<K, Bytes> encoder, boolean needsState, Flux<PendingWrite> writes) {
        AtomicBoolean hasMore = new AtomicBoolean(true);
        Mono<Void> session = store.ingress().writeAll(writes.doOnComplete(() -> hasMore.set(false)));
        Mono<Void> call = Mono.defer(() -> afterSync(null, 0, needsState, () -> session));
        if (!store.ingress().isBound()) {
            return call;
        }
        Set<Bytes> encoded = new HashSet<>();
        try {
            keys.forEach(key -> encoded.add(encoder.apply(key)));
        } catch (RuntimeException invalid) {
            // The call fails when it reaches this key, after writing the earlier ones.
        }
        encoded.forEach(sequencer.writeCheck(name));
        if (encoded.stream().anyMatch(sequencer::isPending)) {
            joinEarly();
        }
        return sequencer.writeAll(encoded, hasMore::get, call);
    }

    /** Applies the writes of a source, which must pass each key to the given check. */
    Mono<Void> writeStream(Function<Consumer<Bytes>, Flux<PendingWrite>> source) {
        // The source may block, so it is subscribed to after its turn.
        return afterSync(null, 0, false, Mono::empty)
                .then(store.ingress().writeAll(source.apply(sequencer.writeCheck(name))));
    }

    /** Reads a key and runs a change, in the key's turn, until the change's {@link #compareAndSet} succeeds. */
    <V> Mono<V> update(Bytes key, @Nullable UpdateScope assembler, Change<V> change) {
        UpdateScope outer = UpdateScope.current() == null ? assembler : UpdateScope.current();
        NestedUpdate nesting =
                outer == null ? null : new NestedUpdate(outer, name, sequencer, key, store.ingress()::delay);
        Mono<Void> ready = Mono.defer(() -> {
            joinEarly();
            return afterSync(key, 0, true, Mono::empty);
        });
        joinEarly(); // also ahead of the queue, where an update from before the bind waits for the join
        // The disk is awaited outside the queue, so that concurrent updates share a sync.
        return sequencer
                .update(
                        key,
                        nesting,
                        scope -> store.ingress().bound().then(ready).then(attempts(key, scope, change)))
                .singleOptional()
                .flatMap(result -> store.ingress().synced(store.name()).then(Mono.justOrEmpty(result)));
    }

    private <V> Mono<V> attempts(Bytes key, UpdateScope scope, Change<V> change) {
        AtomicBoolean isRetry = new AtomicBoolean();
        Mono<V> attempt = Mono.defer(() -> {
            Siblings siblings = store.view().entries().get(key);
            boolean isFirst = !isRetry.getAndSet(true);
            try {
                return change.attempt(scope, siblings);
            } catch (RuntimeException failure) {
                // The first read can precede the caller's earlier writes, so it must be validated too.
                Mono<Void> validated = Mono.defer(
                        () -> isFirst ? compareAndSet(key, siblings, 0, entries -> List.of()) : Mono.empty());
                return validated
                        .onErrorComplete(error -> !(error instanceof KeyChangedException))
                        .then(Mono.error(failure));
            }
        });
        return Mono.defer(() -> sequencer.attempt(scope, store.ingress()::bound, attempt))
                .retryWhen(Retry.indefinitely().filter(KeyChangedException.class::isInstance));
    }

    /** Applies a decision if the key still holds the expected writes, and fails with {@link KeyChangedException} if not. */
    Mono<Void> compareAndSet(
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

    private Mono<Void> apply(int length, Input.Update.Decision decision) {
        return store.ingress().update(store.name(), length, decision).then(Mono.fromRunnable(decision::throwIfFailed));
    }

    private ConditionalWrite conditionalWrite(
            @Nullable Bytes reads, Function<SortedTree<Siblings>, List<Input.Write>> decision) {
        return new ConditionalWrite(
                stored -> decision.apply(store.view().isMerged() ? store.view().entries() : stored), log, reads);
    }

    /** Starts a write after the caller's earlier ones. Before the bind it cannot wait: its caller may start the node. */
    private Mono<Void> inTurn(@Nullable Bytes key, int length, boolean needsState, Supplier<Mono<Void>> write) {
        if (key != null) {
            sequencer.writeCheck(name).accept(key);
        }
        if (key == null || !sequencer.isPending(key) || !store.ingress().isBound()) {
            return afterSync(key, length, needsState, write);
        }
        joinEarly(); // an update from before the bind waits for the join
        return sequencer.write(key, length, Mono.defer(() -> afterSync(key, length, needsState, write)));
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
        return type != StoreType.PRESENCE && !Trait.INTERNAL.appliesToStore(name);
    }

    int maxEntryBytes() {
        return store.ingress().maxEntryBytes();
    }
}
