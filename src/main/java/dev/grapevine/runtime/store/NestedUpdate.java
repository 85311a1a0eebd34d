package dev.grapevine.runtime.store;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.LogSanitizer;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;

/**
 * An update that another update's function has started. It fails after {@link #MAX_WAIT} if it is queued behind that
 * function, directly or through a cycle, while the function waits.
 */
@NullMarked
final class NestedUpdate {

    private static final Logger log = LoggerFactory.getLogger(NestedUpdate.class);
    private static final Duration MAX_WAIT = Duration.ofSeconds(20);

    /** The wait-for graph: the unfinished updates that each running function has started. Guarded by itself. */
    private static final Map<UpdateScope, Set<NestedUpdate>> GRAPH = new LinkedHashMap<>();

    final UpdateScope outer;
    private final String name;
    private final WriteSequencer store;
    private final Bytes key;
    private final Function<Duration, Mono<Void>> timer;

    NestedUpdate(
            UpdateScope outer, String name, WriteSequencer store, Bytes key, Function<Duration, Mono<Void>> timer) {
        this.outer = outer;
        this.name = name;
        this.store = store;
        this.key = key;
        this.timer = timer;
        outer.hasNested = true;
    }

    /** Removes a function that has returned from the graph. */
    static void returned(UpdateScope function) {
        synchronized (GRAPH) {
            GRAPH.remove(function);
        }
    }

    /** Keeps this update in the graph while it and the function run. */
    <V> Mono<V> track(Mono<V> update) {
        return Mono.using(this::begin, begun -> update, NestedUpdate::end, true);
    }

    private NestedUpdate begin() {
        synchronized (GRAPH) {
            if (outer.isRunning()) {
                GRAPH.computeIfAbsent(outer, scope -> new LinkedHashSet<>()).add(this);
            }
        }
        return this;
    }

    /** Returns whether this update was in the graph. */
    private boolean end() {
        synchronized (GRAPH) {
            Set<NestedUpdate> started = GRAPH.get(outer);
            return started != null && started.remove(this);
        }
    }

    /** Queues a call of this update, and fails it without effect if its turn does not come. */
    <V> Mono<V> queue(Mono<V> call, UnaryOperator<Mono<V>> queue) {
        AtomicBoolean isQueued = new AtomicBoolean(true);
        Mono<V> failure = Mono.defer(() -> timer.apply(MAX_WAIT))
                .then(Mono.<V>fromRunnable(() -> failIfStuck(isQueued)))
                .repeat(() -> isQueued.get() && outer.isRunning())
                .then(Mono.never());
        return queue.apply(Mono.defer(() -> isQueued.getAndSet(false) ? call : Mono.never()))
                .or(Mono.defer(() -> isQueued.get() ? failure : Mono.never()));
    }

    private void failIfStuck(AtomicBoolean isQueued) {
        synchronized (GRAPH) {
            // It leaves the graph first, so that the others in the cycle go on.
            if (isQueued.get() && waitsFor(outer, new HashSet<>()) && end() && isQueued.getAndSet(false)) {
                log.warn(
                        "An update of map '{}' fails, because the update function that started it appears to wait for it in a deadlock",
                        LogSanitizer.sanitize(name));
                throw new IllegalStateException("Cannot wait for an update of map '" + name + "' for more than "
                        + MAX_WAIT.toSeconds()
                        + " s. The likely cause is that it is nested in an update function that waits for it."
                        + " Chain the updates with then or flatMap instead");
            }
        }
    }

    /** Returns whether this update may be awaited, and is queued behind a function or behind one that waits for it in turn. */
    private boolean waitsFor(UpdateScope function, Set<UpdateScope> visited) {
        return outer.isWaiting()
                && (isBehind(function)
                        || GRAPH.entrySet().stream()
                                .filter(entry -> isBehind(entry.getKey()) && visited.add(entry.getKey()))
                                .flatMap(entry -> entry.getValue().stream())
                                .anyMatch(nested -> nested.waitsFor(function, visited)));
    }

    private boolean isBehind(UpdateScope function) {
        return function.updates(store, key) || function.holdsSerialLane(store);
    }
}
