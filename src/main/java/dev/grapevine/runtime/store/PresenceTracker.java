package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.publisher.Sinks;

/** Keeps presence entries for as long as they have subscriptions at this node. Thread-safe. */
public final class PresenceTracker {

    private static final int BATCH_SIZE = 256;

    private record Registration(Input.Write entry, MonoSink<Void> sink) {}

    /** The subscriptions of one store. */
    private static final class TrackedStore {
        /** The subscriptions of each key, in subscription order. */
        private final Map<Bytes, TreeMap<Long, Registration>> registrations = new HashMap<>();

        /** Keys whose entry may be out of date. */
        private final Set<Bytes> dirty = new LinkedHashSet<>();

        private boolean isBatchInFlight;
    }

    private final Map<String, TrackedStore> stores = new HashMap<>();

    /** The pending batches, at most one per store. */
    private final Sinks.Many<Mono<Void>> batches = Sinks.many().unicast().onBackpressureBuffer();

    private long lastId;
    private boolean completed;

    synchronized Mono<Void> track(MapView<?, ?> map, Input.Write entry) {
        if (completed) {
            return Mono.error(StoppedErrors.create());
        }
        return Mono.<Void>create(sink -> {
                    long id = add(map.name(), new Registration(entry, sink));
                    sink.onDispose(() -> {
                        remove(map.name(), entry.key(), id);
                        flush(map);
                    });
                    flush(map);
                })
                .publishOn(map.store().delivery())
                .onErrorComplete(RejectedExecutionException.class);
    }

    private synchronized long add(String store, Registration registration) {
        if (completed) {
            throw StoppedErrors.create();
        }
        TrackedStore tracked = stores.computeIfAbsent(store, unused -> new TrackedStore());
        tracked.registrations
                .computeIfAbsent(registration.entry.key(), unused -> new TreeMap<>())
                .put(++lastId, registration);
        tracked.dirty.add(registration.entry.key());
        return lastId;
    }

    private synchronized void remove(String store, Bytes key, long id) {
        TrackedStore tracked = stores.get(store);
        if (tracked != null) {
            tracked.registrations.computeIfPresent(
                    key,
                    (unused, registrations) ->
                            registrations.remove(id) != null && registrations.isEmpty() ? null : registrations);
            tracked.dirty.add(key);
        }
    }

    /** Writes one batch at a time, so that a mass disconnect cannot exceed the limit of writes in flight. */
    private synchronized void flush(MapView<?, ?> map) {
        TrackedStore tracked = stores.get(map.name());
        if (tracked == null || tracked.isBatchInFlight) {
            return;
        }
        if (!tracked.dirty.isEmpty()) {
            tracked.isBatchInFlight = true;
            Mono<Void> batch = Mono.defer(() -> map.writer().maintain(entries -> nextBatch(map, tracked, entries)))
                    .doOnSuccess(none -> onBatchWritten(map, tracked));
            batches.emitNext(batch, Sinks.EmitFailureHandler.FAIL_FAST);
        } else if (tracked.registrations.isEmpty()) {
            stores.remove(map.name());
        }
    }

    private synchronized void onBatchWritten(MapView<?, ?> map, TrackedStore tracked) {
        tracked.isBatchInFlight = false;
        flush(map);
    }

    /**
     * Writes the batches once the node is bound. A batch fails only when the node stops, which also ends its entries.
     */
    public Mono<Void> run() {
        return batches.asFlux().flatMap(batch -> batch.onErrorComplete()).then();
    }

    private synchronized List<Input.Write> nextBatch(
            MapView<?, ?> map, TrackedStore tracked, SortedTree<Siblings> entries) {
        List<Input.Write> writes = new ArrayList<>();
        Iterator<Bytes> keys = tracked.dirty.iterator();
        for (int i = 0; i < BATCH_SIZE && keys.hasNext(); i++) {
            Bytes key = keys.next();
            keys.remove();
            TreeMap<Long, Registration> registrations = tracked.registrations.get(key);
            Input.Write write = registrations == null
                    ? map.writer().write(key, null)
                    : registrations.lastEntry().getValue().entry;
            Siblings siblings = entries.get(key);
            if (siblings == null || !Objects.equals(siblings.winner().value(), write.value())) {
                writes.addAll(map.writer().resolve(entries, write));
            }
        }
        return writes;
    }

    /** Completes all subscriptions because the node has stopped. */
    void complete() {
        List<Registration> all = new ArrayList<>();
        synchronized (this) {
            completed = true;
            stores.values().forEach(tracked -> tracked.registrations
                    .values()
                    .forEach(registrations -> all.addAll(registrations.values())));
            stores.clear();
            batches.tryEmitComplete();
        }
        all.forEach(registration -> registration.sink.success());
    }
}
