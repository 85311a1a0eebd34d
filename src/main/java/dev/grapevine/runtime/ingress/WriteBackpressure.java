package dev.grapevine.runtime.ingress;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Scheduler;

/**
 * Delays the completion of applied writes until the outboxes have capacity, in arrival order. The write itself never
 * waits; the delay holds back the caller's next one. A call stands for a whole {@link WriteBatch}.
 *
 * <p>A completed call is often followed immediately by another of the same size. So calls are released a few at a
 * time, and the next ones only after the event loop has had a turn and the outboxes show the effect.
 *
 * <p>Confined to the event loop, except for cancellation.
 */
final class WriteBackpressure {

    /** The maximum time that a call waits after its write was applied. */
    static final Duration MAX_DELAY = Duration.ofSeconds(1);

    /** The maximum bytes of the calls released in one turn, unless a single call is larger. */
    static final int BYTES_PER_TURN = 256 << 10;

    private static final Logger log = LoggerFactory.getLogger(WriteBackpressure.class);

    private final BooleanSupplier hasCapacity;
    private final Scheduler eventLoop;

    /** The waiting calls, with the sizes of their entries. */
    private final Map<MonoSink<Void>, Integer> waiting = new LinkedHashMap<>();

    private boolean scheduled;
    private boolean closed;

    WriteBackpressure(BooleanSupplier hasCapacity, Scheduler eventLoop) {
        this.hasCapacity = hasCapacity;
        this.eventLoop = eventLoop;
    }

    /**
     * Waits for capacity. Subscribe on the event loop, once the write is applied.
     *
     * @param size the size of the entries in bytes
     * @return completes when there is capacity, after {@link #MAX_DELAY}, or when the node stops
     */
    Mono<Void> await(int size) {
        return Mono.defer(() -> closed || (!scheduled && waiting.isEmpty() && hasCapacity.getAsBoolean())
                ? Mono.empty()
                : Mono.<Void>create(call -> add(call, size)).timeout(MAX_DELAY, Mono.empty(), eventLoop));
    }

    private void add(MonoSink<Void> call, int size) {
        waiting.put(call, size);
        call.onCancel(() -> cancel(call));
    }

    private void cancel(MonoSink<Void> call) {
        try {
            eventLoop.schedule(() -> waiting.remove(call));
        } catch (RejectedExecutionException e) {
            log.trace("The node has stopped; the cancelled write is not waiting any more", e);
        }
    }

    /** Signals that capacity may have become available. Calls are released after the current step. */
    void resume() {
        if (!scheduled && !waiting.isEmpty() && hasCapacity.getAsBoolean()) {
            scheduled = true;
            eventLoop.schedule(this::release);
        }
    }

    /** Holds the calls until the event loop has served its sockets and timers. */
    void pause() {
        if (!scheduled && !closed) {
            scheduled = true;
            eventLoop.schedule(this::release, 1, TimeUnit.NANOSECONDS);
        }
    }

    private void release() {
        scheduled = false;
        long bytes = 0;
        while (!waiting.isEmpty() && hasCapacity.getAsBoolean()) {
            Map.Entry<MonoSink<Void>, Integer> first =
                    waiting.entrySet().iterator().next();
            if (bytes > 0 && bytes + first.getValue() > BYTES_PER_TURN) {
                scheduled = true;
                eventLoop.schedule(this::release, 1, TimeUnit.MILLISECONDS);
                return;
            }
            bytes += first.getValue();
            waiting.remove(first.getKey());
            first.getKey().success();
        }
    }

    /** Completes all calls successfully when the node stops, since their writes were applied. */
    void close() {
        closed = true;
        List<MonoSink<Void>> calls = List.copyOf(waiting.keySet());
        waiting.clear();
        calls.forEach(MonoSink::success);
    }
}
