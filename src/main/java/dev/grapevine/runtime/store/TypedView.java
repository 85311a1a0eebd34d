package dev.grapevine.runtime.store;

import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.Replicated;
import java.time.Duration;
import reactor.core.publisher.Mono;

/** The base class of data types that are built on a {@link MapView}. */
abstract class TypedView implements Replicated {

    private final MapView<?, ?> entries;

    TypedView(MapView<?, ?> entries) {
        this.entries = entries;
    }

    @Override
    public final String name() {
        return entries.name();
    }

    @Override
    public final Mono<Void> caughtUp(Replicas replicas, Duration timeout) {
        return entries.caughtUp(replicas, timeout);
    }

    @Override
    public final Mono<Void> awaitConverged(Duration timeout) {
        return entries.awaitConverged(timeout);
    }
}
