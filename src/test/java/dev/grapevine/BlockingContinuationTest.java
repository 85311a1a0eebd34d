package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;
import reactor.util.concurrent.Queues;

/** Code that runs on an answer thread can block on another write, at the default concurrency of {@code flatMap}. */
@NullMarked
@Tag("ci")
class BlockingContinuationTest extends LoopbackNodes {

    private static final int CALLS = Queues.SMALL_BUFFER_SIZE;

    private final Scheduler callers = Schedulers.newBoundedElastic(CALLS, CALLS, "caller");
    private final Grapevine node = started(2).get(0);
    private final ReplicatedMap<String, String> orders = node.map("orders", Codecs.utf8());
    private final ReplicatedMap<String, String> audit = node.map("audit", Codecs.utf8());
    private final CountDownLatch allBlocked = new CountDownLatch(CALLS);

    @AfterEach
    void disposeCallers() {
        callers.dispose();
    }

    @Test
    void continuationsOfWritesCanBlockOnWrites() {
        assertAllComplete(key -> orders.put(key, "v").doOnSuccess(done -> audit(key)));
    }

    @Test
    void continuationsOfConfirmedWritesCanBlockOnWrites() {
        assertAllComplete(key -> orders.put(key, "v", Replicas.all(), PATIENCE).doOnSuccess(done -> audit(key)));
    }

    @Test
    void continuationsOfUpdatesCanBlockOnUpdatesOfTheSameMap() {
        assertAllComplete(key -> orders.update(key, old -> "v")
                .doOnSuccess(value -> orders.update("count", old -> old == null ? "x" : old + "x")
                        .block(PATIENCE))
                .doOnSuccess(value -> audit(key))
                .then());
        assertThat(orders.get("count")).hasSize(CALLS);
    }

    @Test
    void aStopFailsAllPendingUpdatesEvenIfTheirContinuationsBlockOnUpdates() {
        int pending = 2_000;
        CountDownLatch stopped = new CountDownLatch(1);
        Mono<String> first = orders.update("k", old -> Await.opened(stopped) ? "v" : "interrupted");
        Mono<Boolean> fails =
                orders.update("k", old -> "v").thenReturn(false).onErrorReturn(IllegalStateException.class, true);
        Flux<Boolean> failures = Flux.range(0, pending)
                .flatMap(
                        i -> fails.map(failed ->
                                failed && fails.blockOptional(PATIENCE).orElseThrow()),
                        pending);
        first.onErrorComplete().subscribe();

        StepVerifier.create(failures.filter(failed -> failed))
                .then(() -> node.stop().block(PATIENCE))
                .then(stopped::countDown)
                .expectNextCount(pending)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    @Tag("full")
    void sourcesOfPutAllCanBlockOnWrites() {
        int last = 1_100; // beyond the first request, so that an answer thread asks for it
        assertAllComplete(key -> orders.putAll(Flux.range(0, last + 1).map(i -> {
            if (i == last) {
                audit(key);
            }
            return Map.entry(key, "v");
        })));
    }

    private void assertAllComplete(Function<String, Mono<Void>> call) {
        // A call that completes while it is subscribed to continues on the subscribing thread, so each has its own.
        StepVerifier.create(
                        Flux.range(0, CALLS).flatMap(i -> call.apply("k" + i).subscribeOn(callers)))
                .expectComplete()
                .verify(PATIENCE);
        assertThat(audit.size()).isEqualTo(CALLS);
    }

    private void audit(String key) {
        allBlocked.countDown();
        assertThat(Await.opened(allBlocked)).isTrue();
        audit.put(key, "done").block(PATIENCE);
    }
}
