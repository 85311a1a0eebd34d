package dev.grapevine.request;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.ConcurrentCalls;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.test.LoopbackCluster;
import java.util.Arrays;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** Large and numerous requests over real sockets, with default settings. */
@Tag("ci")
@Tag("real-time")
class ServiceLoadTest {

    private static final int LARGE_BURST = TestScale.size(24, 48);

    private final LoopbackCluster cluster = LoopbackCluster.start(3);

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aBurstOfTheLargestRequestsAndRepliesArrivesIntact() {
        byte[] payload = largestPayload();
        binary(0).serve(request -> Mono.just(request.value())).block(PATIENCE);

        // Fifteen fit in the limit of 64 MiB in flight.
        StepVerifier.create(Flux.range(0, LARGE_BURST)
                        .flatMap(number -> binary(1).request(payload), 15)
                        .filter(reply -> Arrays.equals(reply, payload)))
                .expectNextCount(LARGE_BURST)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void theLargestRepliesToABurstOfSmallRequestsArriveIntact() {
        byte[] payload = largestPayload();
        binary(0).serve(request -> Mono.just(payload)).block(PATIENCE);

        StepVerifier.create(Flux.range(0, LARGE_BURST)
                        .flatMap(number -> binary(1).request(new byte[1]), 24)
                        .filter(reply -> Arrays.equals(reply, payload)))
                .expectNextCount(LARGE_BURST)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void aStreamThatMixesTheLargestAndSmallRepliesKeepsItsOrder() {
        byte[] payload = largestPayload();
        Flux<byte[]> replies =
                Flux.range(0, LARGE_BURST).concatMap(number -> Flux.just(payload, new byte[] {number.byteValue()}));
        binary(0).serve(request -> replies).block(PATIENCE);

        assertThat(Mono.sequenceEqual(binary(1).stream(new byte[1]), replies, Arrays::equals)
                        .block(PATIENCE))
                .isTrue();
    }

    @Test
    void eachRequestOfABurstFromManyThreadsRunsOnceAndGetsItsOwnReply() {
        int count = TestScale.size(20_000, 100_000);
        AtomicInteger handled = new AtomicInteger();
        for (int node = 0; node < 2; node++) {
            text(node)
                    .serve(request -> Mono.just("re " + request.value()).doOnNext(reply -> handled.incrementAndGet()))
                    .block(PATIENCE);
        }

        // One caller is a responder too.
        StepVerifier.create(ConcurrentCalls.of(count, 20_000, number -> text(1 + number % 2)
                        .request("" + number)
                        .filter(("re " + number)::equals)))
                .expectNextCount(count)
                .expectComplete()
                .verify(PATIENCE);
        assertThat(handled).hasValue(count);
    }

    @ParameterizedTest(name = "stopping {0}")
    @ValueSource(strings = {"caller", "responder", "both"})
    void everyRequestThatRacesWithStopIsAnsweredOrWasNeverHandled(String stopping) {
        Set<String> handled = ConcurrentHashMap.newKeySet();
        text(0).serve(request -> Mono.just(request.value()).doOnNext(handled::add))
                .block(PATIENCE);
        AtomicBoolean refused = new AtomicBoolean();
        CompletableFuture<Long> answered = Flux.range(0, 8)
                .flatMap(thread -> Flux.range(0, Integer.MAX_VALUE)
                        .takeWhile(number -> !refused.get())
                        .subscribeOn(Schedulers.boundedElastic())
                        .flatMap(number -> text(1).request(thread + "/" + number)
                                .doOnError(error -> refused.set(true))
                                .onErrorComplete(NoResponderException.class)
                                .onErrorComplete(IllegalStateException.class)))
                .count()
                .toFuture();
        Await.until("requests flow", () -> handled.size() > 5_000 || answered.isDone());
        assertThat(refused).isFalse();
        Mono.when(
                        stopping.equals("caller")
                                ? Mono.empty()
                                : cluster.node(0).stop(),
                        stopping.equals("responder")
                                ? Mono.empty()
                                : cluster.node(1).stop())
                .block(PATIENCE);

        assertThat(answered).succeedsWithin(PATIENCE).isEqualTo((long) handled.size());
    }

    private static byte[] largestPayload() {
        byte[] payload = new byte[4 << 20];
        new Random(1).nextBytes(payload);
        return payload;
    }

    private RequestService<byte[], byte[]> binary(int node) {
        return cluster.node(node).service("binary", Codecs.byteArray(), Codecs.byteArray());
    }

    private RequestService<String, String> text(int node) {
        return cluster.node(node).service("text", Codecs.utf8(), Codecs.utf8());
    }
}
