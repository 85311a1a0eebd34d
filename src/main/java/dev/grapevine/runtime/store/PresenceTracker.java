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

    private static final int BATCH = 256;

    private record Holder(Input.Write entry, MonoSink<Void> sink) {}

    /** The subscriptions of one store. */
    private static final class Tracked {
        /** For each key in subscription order. */
        private final Map<Bytes, TreeMap<Long, Holder>> holders = new HashMap<>();

        /** Keys whose entry may be out of date. */
        private final Set<Bytes> dirty = new LinkedHashSet<>();

        private boolean writing;
    }

    private final Map<String, Tracked> stores = new HashMap<>();

    /** At most one per store. */
    private final Sinks.Many<Mono<Void>> batches = Sinks.many().unicast().onBackpressureBuffer();

    private long lastId;
    private boolean completed;

    synchronized Mono<Void> track(MapView<?, ?> map, Input.Write entry) {
        if (completed) {
            return Mono.error(StoppedErrors.create());
        }
        return Mono.<Void>create(sink -> {
                    long id = add(map.name(), new Holder(entry, sink));
                    sink.onDispose(() -> {
                        remove(map.name(), entry.key(), id);
                        flush(map);
                    });
                    flush(map);
                })
                .publishOn(map.delivery())
                .onErrorComplete(RejectedExecutionException.class);
    }

    private synchronized long add(String store, Holder holder) {
        if (completed) {
            throw StoppedErrors.create();
        }
        Tracked tracked = stores.computeIfAbsent(store, unused -> new Tracked());
        tracked.holders
                .computeIfAbsent(holder.entry.key(), unused -> new TreeMap<>())
                .put(++lastId, holder);
        tracked.dirty.add(holder.entry.key());
        return lastId;
    }

    private synchronized void remove(String store, Bytes key, long id) {
        Tracked tracked = stores.get(store);
        if (tracked != null) {
            tracked.holders.computeIfPresent(
                    key, (unused, holders) -> holders.remove(id) != null && holders.isEmpty() ? null : holders);
            tracked.dirty.add(key);
        }
    }

    /** Writes one batch at a time, so that a mass disconnect cannot exceed the limit of writes in flight. */
    private synchronized void flush(MapView<?, ?> map) {
        Tracked tracked = stores.get(map.name());
        if (tracked == null || tracked.writing) {
            return;
        }
        if (!tracked.dirty.isEmpty()) {
            tracked.writing = true;
            Mono<Void> batch = Mono.defer(() -> map.maintain(entries -> nextBatch(map, tracked, entries)))
                    .doOnSuccess(none -> written(map, tracked));
            batches.emitNext(batch, Sinks.EmitFailureHandler.FAIL_FAST);
        } else if (tracked.holders.isEmpty()) {
            stores.remove(map.name());
        }
    }

    private synchronized void written(MapView<?, ?> map, Tracked tracked) {
        tracked.writing = false;
        flush(map);
    }

    /** Writes the entries from the bind on. A batch fails only when the node stops, and the entries end with the node. */
    public Mono<Void> run() {
        return batches.asFlux().flatMap(batch -> batch.onErrorComplete()).then();
    }

    private synchronized List<Input.Write> nextBatch(MapView<?, ?> map, Tracked tracked, SortedTree<Siblings> entries) {
        List<Input.Write> writes = new ArrayList<>();
        Iterator<Bytes> keys = tracked.dirty.iterator();
        for (int i = 0; i < BATCH && keys.hasNext(); i++) {
            Bytes key = keys.next();
            keys.remove();
            TreeMap<Long, Holder> holders = tracked.holders.get(key);
            Input.Write write =
                    holders == null ? map.write(key, null) : holders.lastEntry().getValue().entry;
            Siblings held = entries.get(key);
            if (held == null || !Objects.equals(held.winner().value(), write.value())) {
                writes.addAll(map.resolve(entries, write));
            }
        }
        return writes;
    }

    /** The node has stopped. */
    void complete() {
        List<Holder> all = new ArrayList<>();
        synchronized (this) {
            completed = true;
            stores.values()
                    .forEach(tracked -> tracked.holders.values().forEach(holders -> all.addAll(holders.values())));
            stores.clear();
            batches.tryEmitComplete();
        }
        all.forEach(holder -> holder.sink.success());
    }
}
