package dev.grapevine.spring.support;

import dev.grapevine.Grapevine;
import dev.grapevine.protocol.step.JoinState;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A context's node. One that reports no {@link JoinState} when the context is wired is a mock, which nothing starts or
 * waits for, since its publishers never complete. Lifecycle code goes through {@link #step}, and needs no check.
 */
public final class ManagedNode {

    private final Grapevine grapevine;
    private final boolean isMock;

    public ManagedNode(Grapevine grapevine) {
        // A mock's state is null or a mock itself. A spy's is real.
        @Nullable JoinState state = grapevine.currentState();
        this.isMock = Stream.of(JoinState.values()).noneMatch(known -> known == state);
        this.grapevine = grapevine;
    }

    public Grapevine grapevine() {
        return grapevine;
    }

    public boolean isMock() {
        return isMock;
    }

    /** Defers a step of the node's lifecycle, which a mock skips. */
    public Mono<Void> step(Function<Grapevine, Mono<Void>> step) {
        return isMock ? Mono.empty() : Mono.defer(() -> step.apply(grapevine));
    }
}
