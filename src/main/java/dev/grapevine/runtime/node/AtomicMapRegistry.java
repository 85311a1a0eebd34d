package dev.grapevine.runtime.node;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.AtomicMap;
import dev.grapevine.replicated.AtomicMapOptions;
import dev.grapevine.replicated.MapOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.runtime.lease.LeaseRuntime;
import dev.grapevine.runtime.store.AtomicMapView;
import dev.grapevine.runtime.store.MapView;
import dev.grapevine.runtime.store.StoreType;
import dev.grapevine.runtime.support.StoppedErrors;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/** Opens the atomic maps of a node, and keeps one {@link AtomicLoop} for each while the node is bound. Thread-safe. */
@NullMarked
public final class AtomicMapRegistry {

    private record Opened(MapView<?, ?> map, Replicas rule) {}

    private final NodeComponents node;
    private final DataTypeFactory dataTypes;
    private final LeaseRuntime leases;
    private final Map<String, Opened> maps = new LinkedHashMap<>();
    private final Map<String, AtomicLoop> loops = new LinkedHashMap<>();
    private boolean isStopped;

    public AtomicMapRegistry(NodeComponents node, DataTypeFactory dataTypes, LeaseRuntime leases) {
        this.node = node;
        this.dataTypes = dataTypes;
        this.leases = leases;
    }

    /** See {@code Grapevine.atomicMap}. */
    public <K, V> AtomicMap<K, V> open(
            String name, Codec<K> keys, Codec<V> values, Replicas rule, AtomicMapOptions options) {
        if (!rule.isOfAll()) {
            throw new IllegalArgumentException("An atomic map needs Replicas.majority() or Replicas.all(), but the rule"
                    + " was " + rule + ", which two callers could meet at the same time");
        }
        MapView<Bytes, V> map =
                dataTypes.open(StoreType.ATOMIC_MAP, name, Codecs.bytes(), values, MapOptions.defaults());
        register(name, new Opened(map, rule));
        loop(name);
        return new AtomicMapView<>(map, keys, values, options, (key, length, mayBlock, operation) -> {
            AtomicLoop loop = loop(name);
            if (loop == null) {
                return awaitStart(name).flatMap(started -> started.submit(key, length, mayBlock, operation));
            }
            node.ingress().joinEarly();
            return loop.submit(key, length, mayBlock, operation);
        });
    }

    /** Waits as the calls of ordinary maps do, so that a bean can subscribe while it is created. */
    private Mono<AtomicLoop> awaitStart(String name) {
        return node.ingress()
                .bound()
                .then(Mono.fromSupplier(() -> loop(name)))
                .switchIfEmpty(Mono.error(StoppedErrors::create))
                .onErrorMap(error -> AtomicLoop.failure(name, String.valueOf(error.getMessage()), false, error));
    }

    private synchronized void register(String name, Opened opened) {
        int limit = node.ingress().maxStores();
        if (maps.size() >= limit && !maps.containsKey(name)) {
            throw new IllegalStateException("Cannot open '" + name + "': this member has opened " + limit
                    + " atomic maps (maxStores, grapevine.maps.max-maps). Use one map with many keys");
        }
        Replicas rule = maps.computeIfAbsent(name, first -> opened).rule;
        if (!rule.equals(opened.rule)) {
            throw new IllegalArgumentException("Atomic map '" + name + "' is already open with the rule " + rule
                    + " and cannot be opened with " + opened.rule);
        }
    }

    /** Starts the map's loop if necessary. Returns null unless the node is bound. */
    private synchronized @Nullable AtomicLoop loop(String name) {
        BoundResources bound = node.status().bound();
        Opened opened = maps.get(name);
        if (bound != null && opened != null && !isStopped && node.ingress().isBound() && !loops.containsKey(name)) {
            AtomicLoop loop = new AtomicLoop(node, bound, name, opened.rule, () -> leases.isOrphaned(opened.rule));
            loops.put(name, loop);
            loop.host.wake(); // starts the timer for sweeps
        }
        return loops.get(name);
    }

    /** Starts the loops of the maps that were opened before the bind, so that they sweep without a call. */
    public synchronized void start() {
        maps.keySet().forEach(this::loop);
    }

    synchronized boolean isIdle() {
        return loops.values().stream().allMatch(AtomicLoop::isIdle);
    }

    /** Fails all calls. Runs on the event loop, unless the node was never bound. */
    void stop() {
        List<AtomicLoop> running;
        synchronized (this) {
            isStopped = true;
            running = List.copyOf(loops.values());
        }
        running.forEach(loop -> loop.host.stop());
    }
}
