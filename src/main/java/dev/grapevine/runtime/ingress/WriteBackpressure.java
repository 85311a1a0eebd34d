package dev.grapevine.runtime.ingress;

import dev.grapevine.topic.Priority;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.publisher.MonoSink;
import reactor.core.scheduler.Scheduler;

/**
 * Holds the calls of writes that were carried out until the outboxes have room, in the order in which they came. A write itself
 * never waits: what is held back is the next one of its caller.
 *
 * <p>A call that is over often brings another one of the same size at once. So only as many go on at a time as a batch holds,
 * and the next ones when the node's thread has had its turn and the outboxes show what came of it.
 *
 * <p>Confined to the node's thread, but for cancellation.
 */
final class WriteBackpressure {

    /** The longest that a call waits after its write was carried out. */
    static final Duration LIMIT = Duration.ofSeconds(1);

    /** Bytes of the calls that go on in one turn, unless a single one has more. */
    static final int BYTES_A_TURN = 256 << 10;

    private static final Logger log = LoggerFactory.getLogger(WriteBackpressure.class);

    private final AdmissionController.Room room;
    private final Scheduler scheduler;

    /** The calls with the sizes of their entries. */
    private final Map<MonoSink<Void>, Integer> waiting = new LinkedHashMap<>();

    private boolean scheduled;
    private boolean closed;

    /**
     * Nobody waits yet.
     *
     * @param room whether there is room
     * @param scheduler the node's thread
     */
    WriteBackpressure(AdmissionController.Room room, Scheduler scheduler) {
        this.room = room;
        this.scheduler = scheduler;
    }

    /**
     * Waits for room, to be subscribed to on the node's thread once the write was carried out.
     *
     * @param size bytes of the entry
     * @return completes when the caller may go on: after {@link #LIMIT} at the latest, and when the node stops
     */
    Mono<Void> await(int size) {
        return Mono.defer(() -> isFree()
                ? Mono.empty()
                : Mono.<Void>create(call -> enter(call, size)).timeout(LIMIT, Mono.empty(), scheduler));
    }

    private boolean isFree() {
        return closed || (waiting.isEmpty() && isThere());
    }

    private boolean isThere() {
        return room.isThere(Priority.NORMAL, false);
    }

    private void enter(MonoSink<Void> call, int size) {
        waiting.put(call, size);
        call.onCancel(() -> leave(call));
    }

    private void leave(MonoSink<Void> call) {
        try {
            scheduler.schedule(() -> waiting.remove(call));
        } catch (RejectedExecutionException e) {
            log.trace("The node has stopped, and nobody waits any more", e);
        }
    }

    /** Room may have come: calls go on after the present step. */
    void resume() {
        if (!scheduled && !waiting.isEmpty() && isThere()) {
            scheduled = true;
            scheduler.schedule(this::goOn);
        }
    }

    private void goOn() {
        scheduled = false;
        long bytes = 0;
        while (!waiting.isEmpty() && isThere()) {
            Map.Entry<MonoSink<Void>, Integer> first =
                    waiting.entrySet().iterator().next();
            if (bytes > 0 && bytes + first.getValue() > BYTES_A_TURN) {
                scheduled = true;
                scheduler.schedule(this::goOn, 1, TimeUnit.MILLISECONDS);
                return;
            }
            bytes += first.getValue();
            waiting.remove(first.getKey());
            first.getKey().success();
        }
    }

    /** The node stops: every call is over, since its write was carried out. */
    void close() {
        closed = true;
        List<MonoSink<Void>> calls = List.copyOf(waiting.keySet());
        waiting.clear();
        calls.forEach(MonoSink::success);
    }
}
