package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.InitialSyncs;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.spring.support.ManagedNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Sinks;
import reactor.test.StepVerifier;
import reactor.test.scheduler.VirtualTimeScheduler;

/** How long and how many requests wait, in virtual time. */
@NullMarked
class RequestGateTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final VirtualTimeScheduler time = VirtualTimeScheduler.create();
    private final FakeGrapevine node = new FakeGrapevine();
    private final Sinks.Empty<Void> ready = Sinks.empty();
    private final Semaphore permits = new Semaphore(1);
    private final RequestGate gate = new RequestGate(
            new ManagedNode(node), new GrapevineHttpProperties(true, TIMEOUT, List.of()), List.of(), time);

    RequestGateTest() {
        node.sync = InitialSyncs.of(InitialSync.Stage.SYNCING, List.of("carts"), 5, 9);
        node.onReady = ready.asMono();
    }

    @Test
    void aRequestIsRefusedAtTheTimeout() {
        StepVerifier.withVirtualTime(() -> gate.await(permits), () -> time, 1)
                .expectSubscription()
                .expectNoEvent(TIMEOUT)
                .expectNext(false)
                .expectComplete()
                .verify(TIMEOUT);
        assertThat(permits.availablePermits()).isOne();
    }

    @Test
    void aRequestBeyondTheLimitIsRefusedUntilAnotherIsCancelled() {
        CompletableFuture<Boolean> first = gate.await(permits).toFuture();
        assertThat(gate.await(permits).toFuture()).isCompletedWithValue(false);

        first.cancel(false);

        assertThat(gate.await(permits).toFuture()).isNotDone();
    }

    @Test
    void aRequestIsRefusedWhenTheNodeFails() {
        StepVerifier.create(gate.await(permits))
                .then(() -> ready.tryEmitError(new IllegalStateException("The node has stopped")))
                .expectNext(false)
                .expectComplete()
                .verify(TIMEOUT);
    }
}
