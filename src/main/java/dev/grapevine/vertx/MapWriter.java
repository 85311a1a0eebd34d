package dev.grapevine.vertx;

import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Orders a node's writes of each map key, and waits until the other members have them. Thread-safe. */
final class MapWriter {

    static final int MAX_PENDING = 65_536;

    /** Enough for the healthy members, while another one does not respond. */
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(100);

    private static final int LANES = 256;
    private static final Logger log = LoggerFactory.getLogger(MapWriter.class);

    private final List<Sinks.Many<Mono<?>>> lanes =
            Stream.generate(MapWriter::newLane).limit(LANES).toList();
    private final AtomicInteger pending = new AtomicInteger();
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private volatile boolean isMemberLagging;

    private static Sinks.Many<Mono<?>> newLane() {
        Sinks.Many<Mono<?>> lane = Sinks.many().unicast().onBackpressureBuffer();
        lane.asFlux().concatMap(write -> write.onErrorComplete()).subscribe();
        return lane;
    }

    /** Runs a write after the earlier ones of the same key. */
    <T> Mono<T> inOrder(Object key, Mono<T> write) {
        return Mono.create(sink -> {
            if (pending.incrementAndGet() > MAX_PENDING) {
                pending.decrementAndGet();
                throw new IllegalStateException("Cannot write: the limit of " + MAX_PENDING
                        + " pending map writes is reached. Wait for earlier writes to complete");
            }
            Sinks.Many<Mono<?>> lane = lanes.get(Math.floorMod(key.hashCode(), LANES));
            Mono<T> task = write.doOnSuccess(sink::success)
                    .doOnError(sink::error)
                    .doFinally(signal -> pending.decrementAndGet());
            synchronized (lane) {
                lane.emitNext(task, Sinks.EmitFailureHandler.FAIL_FAST);
            }
        });
    }

    /** Waits for the other members, but never fails: the write is in effect, and replicates in any case. */
    Mono<Void> replicated(ReplicatedMap<?, ?> map) {
        return Mono.defer(() -> map.awaitConverged(isMemberLagging ? SHORT_TIMEOUT : UpdateBarrier.TIMEOUT))
                .doOnSuccess(none -> isMemberLagging = false)
                .doOnError(NotConfirmedException.class, late -> isMemberLagging = true)
                .onErrorComplete();
    }

    /** Warns once, because code that comes from another cluster manager may use such a write as a lock. */
    void warnOfConditionalWrite(String map) {
        if (!hasWarned.getAndSet(true)) {
            log.warn(
                    "Conditional writes of map '{}' are atomic on this node only: concurrent ones on different nodes can"
                            + " all succeed. Do not use them as locks",
                    map);
        }
    }
}
