package dev.grapevine.runtime.store;

import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.replicated.Comparison;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.BufferOverflowStrategy;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Scheduler;

/** What comparing maps with peers has shown: each comparison as it is made, and the latest of each map and peer. */
public final class ComparisonView {

    /** Most latest comparisons that are kept; the eldest gives way. */
    private static final int MAX_LATEST = 4096;

    /** How many comparisons may wait for a subscriber before the eldest are dropped. */
    private static final int BUFFER_SIZE = 1024;

    private record MapAndPeer(String map, Origin peer) {}

    private final Sinks.Many<Comparison> sink = Sinks.many().multicast().directBestEffort();
    private final Map<MapAndPeer, Comparison> latest = new LinkedHashMap<>();

    /** Two stores were compared. On the node's thread. */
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
            MapAndPeer key = new MapAndPeer(comparison.map(), comparison.peer());
            latest.remove(key);
            latest.put(key, comparison);
            if (latest.size() > MAX_LATEST) {
                latest.remove(latest.keySet().iterator().next());
            }
        }
        sink.tryEmitNext(comparison);
        return comparison;
    }

    /** A member is gone, and its comparisons with it. */
    public void memberGone(Origin member) {
        synchronized (latest) {
            latest.keySet().removeIf(key -> key.peer.equals(member));
        }
    }

    private static @Nullable Instant at(long millis) {
        return millis == 0 ? null : Instant.ofEpochMilli(millis);
    }

    /** The latest of each map and peer, the one made last at the end. */
    public List<Comparison> latest(Predicate<Origin> isPresent) {
        synchronized (latest) {
            return latest.values().stream()
                    .filter(comparison -> isPresent.test(comparison.peer()))
                    .toList();
        }
    }

    /** Each from now on. */
    public Flux<Comparison> all(Scheduler delivery) {
        return sink.asFlux()
                .onBackpressureBuffer(BUFFER_SIZE, dropped -> {}, BufferOverflowStrategy.DROP_OLDEST)
                .publishOn(delivery);
    }

    public void complete() {
        sink.tryEmitComplete();
    }
}
