package dev.grapevine.runtime.store;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.replicated.Comparison;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.BufferOverflowStrategy;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** Publishes the results of anti-entropy comparisons, and retains the latest one for each map and peer. */
public final class ComparisonView {

    /** The maximum number of retained comparisons. The oldest is evicted first. */
    private static final int MAX_LATEST = 4096;

    /** The number of comparisons buffered per subscriber before the oldest are dropped. */
    private static final int BUFFER_SIZE = 1024;

    private record MapAndPeer(String map, Origin peer) {}

    private final Sinks.Many<Comparison> sink = Sinks.many().multicast().directBestEffort();
    private final Map<MapAndPeer, Comparison> latest = new LinkedHashMap<>(16, 0.75f, true);

    /** Records and publishes a comparison. Called on the event loop. */
    public Comparison compared(Effect.Compared compared) {
        Comparison comparison = new Comparison(
                TypedValue.name(compared.store()),
                compared.peer(),
                Instant.ofEpochMilli(compared.at()),
                compared.missingHere(),
                compared.missingThere(),
                at(compared.differsSince()),
                at(compared.equalAt()));
        synchronized (latest) {
            BoundedMaps.put(latest, new MapAndPeer(comparison.map(), comparison.peer()), comparison, MAX_LATEST);
        }
        sink.tryEmitNext(comparison);
        return comparison;
    }

    /** Discards the comparisons with a member that was removed. */
    public void removeMember(Origin member) {
        synchronized (latest) {
            latest.keySet().removeIf(key -> key.peer.equals(member));
        }
    }

    private static @Nullable Instant at(long millis) {
        return millis == 0 ? null : Instant.ofEpochMilli(millis);
    }

    /** Returns the latest comparison for each map and present peer, oldest first. */
    public List<Comparison> latest(Predicate<Origin> isPresent) {
        synchronized (latest) {
            return latest.values().stream()
                    .filter(comparison -> isPresent.test(comparison.peer()))
                    .toList();
        }
    }

    /** Returns a hot stream of all subsequent comparisons. */
    public Flux<Comparison> all(Scheduler delivery) {
        return sink.asFlux()
                .onBackpressureBuffer(BUFFER_SIZE, dropped -> {}, BufferOverflowStrategy.DROP_OLDEST)
                .publishOn(delivery)
                .onErrorComplete(RejectedExecutionException.class); // the node has stopped
    }

    public void complete() {
        sink.tryEmitComplete();
    }
}
