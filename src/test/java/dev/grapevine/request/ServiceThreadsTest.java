package dev.grapevine.request;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.BlockingHandler;
import dev.grapevine.codec.Codecs;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Handlers and callers that block real threads. */
@Tag("real-time")
@Tag("ci")
class ServiceThreadsTest {

    /** More than any other thread pool of a node has. */
    private static final int MANY = 64;

    private final LoopbackCluster cluster = LoopbackCluster.start(3);
    private final BlockingHandler blocking = new BlockingHandler();

    @AfterEach
    void stop() {
        blocking.release();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, MANY, RequestService.DEFAULT_CONCURRENCY})
    void blockingHandlersReachTheirConcurrencyAndNeverExceedIt(int concurrency) {
        service(0, "slow")
                .serve(concurrency, request -> blocking.handle(request.value()))
                .block(PATIENCE);
        int calls = 3 * concurrency;
        CompletableFuture<Long> replies = Flux.range(0, calls)
                .flatMap(number -> service(number % 3, "slow").request("v"), calls)
                .count()
                .toFuture();
        blocking.awaitBlocked(concurrency);
        assertOtherRequestsAreAnswered();
        blocking.release();

        assertThat(replies).succeedsWithin(PATIENCE).isEqualTo((long) calls);
        assertThat(blocking.peak()).isEqualTo(concurrency);
    }

    @Test
    void blockedHandlersDoNotStarveTopicSubscribersOrWrites() {
        service(0, "slow").serve(request -> blocking.handle(request.value())).block(PATIENCE);
        Flux.range(0, MANY).flatMap(number -> service(1, "slow").request("v")).subscribe();
        blocking.awaitBlocked(MANY);

        StepVerifier.create(cluster.node(0).topic("t", Codecs.utf8()).messages().map(Message::value))
                .then(() -> cluster.node(1)
                        .topic("t", Codecs.utf8())
                        .publish("news")
                        .block(PATIENCE))
                .expectNext("news")
                .thenCancel()
                .verify(PATIENCE);
        StepVerifier.create(cluster.node(0).map("m", Codecs.utf8()).put("k", "v"))
                .expectComplete()
                .verify(PATIENCE);
        blocking.awaitBlocked(MANY);
    }

    @Test
    void handlersMayBlockOnNestedRequestsThatReturnToTheirOwnMember() {
        service(0, "outer").serve(request -> forward(0, "middle", request)).block(PATIENCE);
        service(1, "middle").serve(request -> forward(1, "inner", request)).block(PATIENCE);
        service(0, "inner").serve(request -> blocking.handle(request.value())).block(PATIENCE);
        CompletableFuture<List<String>> replies = Flux.range(0, MANY)
                .flatMap(number -> service(2, "outer").request("outer"))
                .collectList()
                .toFuture();
        blocking.awaitBlocked(MANY);
        blocking.release();

        assertThat(replies.join()).hasSize(MANY).containsOnly("outer middle inner");
    }

    private Mono<String> forward(int node, String name, Request<String> request) {
        return Mono.just(
                service(node, name).request(request.value() + " " + name).block(PATIENCE));
    }

    @Test
    @Tag("full")
    void aTimeoutInterruptsABlockedHandlerAndTheNextRequestIsNotInterrupted() {
        service(0, "slow")
                .serve(
                        1,
                        request -> request.value().equals("block")
                                ? blocking.handle("late")
                                : Mono.just(
                                        "interrupted: " + Thread.currentThread().isInterrupted()))
                .block(PATIENCE);
        CallOptions brief = CallOptions.defaults().withTimeout(Duration.ofSeconds(1));

        StepVerifier.create(service(1, "slow").with(brief).request("block"))
                .expectError(OutcomeUnknownException.class)
                .verify(PATIENCE);
        blocking.awaitInterrupted(1);
        assertThat(service(1, "slow").request("next").block(PATIENCE)).isEqualTo("interrupted: false");
    }

    @Test
    @Tag("full")
    void cancellingARequestInterruptsItsBlockedHandler() {
        service(0, "slow").serve(request -> blocking.handle(request.value())).block(PATIENCE);

        // A stream has no timeout that could interrupt the handler instead.
        StepVerifier.create(service(1, "slow").stream("v"))
                .then(() -> blocking.awaitBlocked(1))
                .thenCancel()
                .verify(PATIENCE);
        blocking.awaitInterrupted(1);
    }

    @Test
    @Tag("full")
    void cancellingAStreamInterruptsAGeneratorThatBlocksOnLaterDemand() {
        service(0, "slow")
                .serve(request -> Flux.just("first")
                        .concatWith(Flux.generate(
                                out -> out.next(blocking.handle("late").block()))))
                .block(PATIENCE);

        StepVerifier.create(service(1, "slow").stream("v"), 1)
                .expectNext("first")
                .thenRequest(1)
                .then(() -> blocking.awaitBlocked(1))
                .thenCancel()
                .verify(PATIENCE);
        blocking.awaitInterrupted(1);
    }

    @Test
    void aCancelledHandlerSeesTheCancellationAndKeepsItsChannelOpen() throws IOException {
        Pipe pipe = Pipe.open();
        CompletableFuture<Request<String>> received = new CompletableFuture<>();
        try (var source = pipe.source();
                var sink = pipe.sink()) {
            Serving serving = service(0, "slow")
                    .serve(request -> Mono.fromCallable(() -> {
                        received.complete(request);
                        return "read " + source.read(ByteBuffer.allocate(1));
                    }))
                    .block(PATIENCE);
            Disposable call = service(1, "slow").request("v").subscribe();
            assertThat(received).succeedsWithin(PATIENCE).matches(request -> !request.isCancelled());

            call.dispose();
            Await.until("the handler sees the cancellation", received.join()::isCancelled);
            sink.write(ByteBuffer.allocate(1));
            serving.drain().block(PATIENCE);

            assertThat(source.isOpen()).isTrue();
        }
    }

    @Test
    void cancellingAStreamStopsASynchronousSource() {
        AtomicInteger produced = new AtomicInteger();
        AtomicBoolean started = new AtomicBoolean();
        Serving serving = service(0, "slow")
                .serve(request -> Flux.range(0, 16).map(number -> {
                    if (produced.incrementAndGet() == 1) {
                        started.set(true);
                        Await.until("the stream is cancelled", request::isCancelled);
                    }
                    return "v";
                }))
                .block(PATIENCE);

        StepVerifier.create(service(1, "slow").stream("v"))
                .then(() -> Await.until("the source runs", started::get))
                .thenCancel()
                .verify(PATIENCE);
        serving.drain().block(PATIENCE);

        assertThat(produced).hasValue(1);
    }

    @Test
    void callersThatBlockOnTheirRepliesDoNotDelayOtherCallers() {
        service(0, "echo").serve(request -> Mono.just(request.value())).block(PATIENCE);
        RequestService<String, String> echo = service(1, "echo");
        for (int i = 0; i < 4; i++) {
            echo.request("v").flatMap(blocking::handle).subscribe();
            echo.stream("v").flatMap(blocking::handle).subscribe();
        }
        blocking.awaitBlocked(8);

        assertThat(echo.request("other").block(PATIENCE)).isEqualTo("other");
        blocking.awaitBlocked(8);
    }

    @Test
    void noThreadIsLeftAfterStop() {
        service(0, "slow").serve(request -> blocking.handle(request.value())).block(PATIENCE);
        Flux.range(0, MANY).flatMap(number -> service(1, "slow").request("v")).subscribe();
        blocking.awaitBlocked(MANY);
        List<Thread> threads = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName()
                        .startsWith("grapevine-" + cluster.node(0).cluster()))
                .toList();
        assertThat(threads).hasSizeGreaterThan(MANY);
        blocking.release();
        cluster.close();

        long stopped = System.nanoTime();
        Await.until("all threads have ended", () -> threads.stream().noneMatch(Thread::isAlive));
        assertThat(Duration.ofNanos(System.nanoTime() - stopped))
                .as("sooner than idle threads expire")
                .isLessThan(Duration.ofSeconds(5));
    }

    /** A round trip from every member, which arrives after the requests that the member has sent before. */
    private void assertOtherRequestsAreAnswered() {
        service(0, "echo").serve(request -> Mono.just(request.value())).block(PATIENCE);
        for (int node = 0; node < cluster.size(); node++) {
            assertThat(service(node, "echo").request("v").block(PATIENCE)).isEqualTo("v");
        }
    }

    private RequestService<String, String> service(int node, String name) {
        return cluster.node(node).service(name, Codecs.utf8(), Codecs.utf8());
    }
}
