package dev.grapevine.runtime.ingress;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.runtime.support.InFlightCalls;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;

/**
 * Holds the writes that depend on a store's content until the initial sync has ended, and with them the later writes of the
 * same keys. Held writes are neither applied nor acknowledged. Thread-safe.
 */
final class InitialSyncGate {

    /** The states in the order in which they can occur. */
    enum State {
        /** Nothing waits, because the caller may be the one that starts the node. */
        NOT_JOINED,
        SYNCING,
        /** The sync has outlasted its timeout, as it does while the node is refused. */
        OVERDUE,
        LEFT,
        READY
    }

    private record Held(WriteScope scope, MonoSink<Void> sink) {}

    private final InFlightCalls limit;
    private final Executor threads;
    private final AtomicReference<State> state = new AtomicReference<>(State.NOT_JOINED);

    /** Guarded by this, like {@link #keys}. */
    private final Set<Held> held = new LinkedHashSet<>();

    /** The number of held writes by store and key. The key null stands for any. */
    private final Map<String, Map<@Nullable Bytes, Integer>> keys = new HashMap<>();

    private volatile boolean isHolding;

    InitialSyncGate(InFlightCalls limit, Executor threads) {
        this.limit = limit;
        this.threads = threads;
    }

    /** Moves on to a state, unless it was already reached or passed. */
    void advance(State next) {
        if (next == State.LEFT && state.compareAndSet(State.NOT_JOINED, State.READY)) {
            return; // there is no sync to abandon
        }
        State before = state.getAndUpdate(current -> current.compareTo(next) < 0 ? next : current);
        if (before == State.SYNCING && next != State.SYNCING && isHolding) {
            threads.execute(this::release); // a released call may run a codec
        }
    }

    /** Returns whether a write has to go through {@link #pass}. */
    boolean concerns(WriteScope scope) {
        State current = state.get();
        return (scope.needsState() && current != State.NOT_JOINED && current != State.READY)
                || (isHolding && overlaps(scope));
    }

    /** Starts a write in its turn. That happens under the gate's lock, so the write must not block. */
    Mono<Void> pass(WriteScope scope, Supplier<Mono<Void>> write) {
        return limit.track(scope.length(), () -> Mono.create(sink -> add(new Held(scope, sink))))
                .then(Mono.defer(write));
    }

    private synchronized boolean overlaps(WriteScope scope) {
        Map<@Nullable Bytes, Integer> counts = keys.get(scope.store());
        return counts != null && (scope.key() == null || counts.containsKey(null) || counts.containsKey(scope.key()));
    }

    private synchronized void add(Held write) {
        isHolding = true; // before the state is read, so that either this thread or advance() releases the write
        held.add(write);
        keys.computeIfAbsent(write.scope.store(), store -> new HashMap<>()).merge(write.scope.key(), 1, Integer::sum);
        write.sink.onCancel(() -> remove(write));
        if (state.get() != State.SYNCING) {
            release();
        }
    }

    private synchronized void remove(Held write) {
        if (held.remove(write)) {
            keys.computeIfPresent(write.scope.store(), (store, counts) -> {
                counts.computeIfPresent(write.scope.key(), (key, count) -> count == 1 ? null : count - 1);
                return counts.isEmpty() ? null : counts;
            });
        }
    }

    private synchronized void release() {
        State outcome = state.get();
        for (Held write : List.copyOf(held)) {
            remove(write);
            if (outcome == State.READY || !write.scope.needsState()) {
                write.sink.success();
            } else {
                String reason = outcome == State.LEFT
                        ? "The node has stopped or left before its initial sync ended"
                        : "The node is not ready after readyTimeout (see initialSync())";
                write.sink.error(new IllegalStateException(
                        reason + ": the call needs the cluster's state, and nothing was written"));
            }
        }
        isHolding = false;
    }
}
