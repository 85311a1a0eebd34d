package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.CallOptions;
import dev.grapevine.request.RequestService;
import dev.grapevine.runtime.node.NodeShutdown;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

@NullMarked
@Timeout(120)
@Tag("real-time")
class CloseTest {

    /** A close that waited for its own drain would exceed the test's timeout. */
    private final Grapevine node = Grapevine.builder(LoopbackCluster.newName())
            .bind("127.0.0.1:0")
            .drainTimeout(Duration.ofHours(1))
            .daemon(true)
            .build();

    private final RequestService<String, String> service = node.service("work", Codecs.utf8(), Codecs.utf8());
    private final Sinks.One<String> reply = Sinks.one();

    @AfterEach
    void stop() {
        var unused = reply.tryEmitValue("done");
        node.stop().block(PATIENCE);
    }

    @Test
    void closeReturnsOnceThePortIsFreeAndCanBeRepeated() throws IOException {
        try (node) {
            node.start().block(PATIENCE);
        }

        assertThat(node.currentState()).isEqualTo(JoinState.STOPPED);
        new ServerSocket(node.self().address().port(), 1, InetAddress.getLoopbackAddress()).close();
        assertThatCode(node::close).doesNotThrowAnyException();
    }

    @Test
    void closeBeforeStartCompletesTheStreams() {
        StepVerifier.create(node.topic("t", Codecs.utf8()).messages())
                .then(node::close)
                .expectComplete()
                .verify(PATIENCE);

        assertThat(node.currentState()).isEqualTo(JoinState.STOPPED);
    }

    @Test
    void closeOnANonBlockingThreadOnlyBeginsTheStop() {
        CompletableFuture<String> call = startUnfinishedCall();

        Mono.fromRunnable(node::close).subscribeOn(Schedulers.parallel()).block(PATIENCE);

        assertStopsAfter(call);
    }

    @Test
    void anInterruptEndsTheWaitButNotTheStop() {
        CompletableFuture<String> call = startUnfinishedCall();

        Thread.currentThread().interrupt();
        node.close();

        assertThat(Thread.interrupted()).isTrue();
        assertStopsAfter(call);
    }

    @Test
    void aRequestHandlerCanCloseItsNodeAndStillReply() {
        node.start().block(PATIENCE);
        service.serve(request -> {
                    node.close();
                    return Mono.just("closing");
                })
                .block(PATIENCE);

        assertThat(service.request("close").block(PATIENCE)).isEqualTo("closing");
        awaitStopped();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSubscriberCanCloseItsNode(boolean onEventLoop) {
        Topic<String> topic = node.topic("t", Codecs.utf8());
        CompletableFuture<Message<String>> closed = (onEventLoop ? topic.deliverOn(Schedulers.immediate()) : topic)
                .messages()
                .doOnNext(message -> node.close())
                .single()
                .toFuture();

        node.start().then(topic.publish("close")).block(PATIENCE);

        assertThat(closed).succeedsWithin(PATIENCE).extracting(Message::value).isEqualTo("close");
        awaitStopped();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSimulatedNodeStopsAsVirtualTimeAdvances(boolean wrapped) {
        SimulatedCluster cluster = SimulatedCluster.builder().members(2).start();
        cluster.awaitMembership(PATIENCE);
        Grapevine simulated = cluster.node(0);

        (wrapped ? withStop(simulated.stop()) : simulated).close();

        assertThat(simulated.currentState()).isNotEqualTo(JoinState.STOPPED);
        assertThat(cluster.runUntil(() -> simulated.currentState() == JoinState.STOPPED, PATIENCE))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"PT1S, 0", "PT1H, 1"})
    void aStopWarnsOnlyIfAHandlerOutlastsTheDrain(Duration work, int warnings) {
        SimulatedCluster cluster = SimulatedCluster.builder().members(1).start();
        cluster.awaitMembership(PATIENCE);
        Grapevine simulated = cluster.node(0);
        Sinks.Empty<Void> running = Sinks.empty();
        WorkQueue<String> jobs = simulated.queue("jobs", Codecs.utf8());
        jobs.work(job -> Mono.delay(work, cluster.scheduler())
                        .doOnSubscribe(subscription -> running.tryEmitEmpty().orThrow())
                        .then())
                .subscribe();
        cluster.await(jobs.enqueue("job").then(running.asMono()), PATIENCE);

        assertThat(LogLines.of(
                        NodeShutdown.class.getName(), () -> cluster.await(simulated.stop(), Duration.ofMinutes(2))))
                .filteredOn(line -> line.contains("the drain ended at its timeout of 20000 ms"))
                .hasSize(warnings);
    }

    @Test
    void theLastMemberDoesNotWaitForAdoptedJobsThatHaveNoWorker() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(2).start();
        cluster.awaitMembership(PATIENCE);
        cluster.await(cluster.node(1).queue("jobs", Codecs.utf8()).enqueue("job"), PATIENCE);
        cluster.await(cluster.node(1).stop(), PATIENCE);
        cluster.advance(Duration.ofSeconds(15));
        Duration began = cluster.time();

        cluster.await(cluster.node(0).stop(), Duration.ofMinutes(2));

        assertThat(cluster.time().minus(began)).isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void closeThrowsTheErrorOfAFailedStop() {
        IllegalStateException failure = new IllegalStateException("cannot stop");

        assertThatThrownBy(withStop(Mono.error(failure))::close).isSameAs(failure);
    }

    /** Returns a node that has only {@code stop()} and the inherited {@code close()}. */
    private static Grapevine withStop(Mono<Void> stop) {
        return (Grapevine) Proxy.newProxyInstance(
                Grapevine.class.getClassLoader(),
                new Class<?>[] {Grapevine.class},
                (proxy, method, arguments) -> method.getName().equals("stop")
                        ? stop
                        : InvocationHandler.invokeDefault(proxy, method, arguments));
    }

    /** Starts the node and a call that holds up the drain until {@link #reply} is set. */
    private CompletableFuture<String> startUnfinishedCall() {
        CountDownLatch running = new CountDownLatch(1);
        node.start().block(PATIENCE);
        service.serve(request -> reply.asMono().doOnSubscribe(subscription -> running.countDown()))
                .block(PATIENCE);
        CompletableFuture<String> call = service.with(CallOptions.defaults().withTimeout(Duration.ofHours(1)))
                .request("work")
                .toFuture();
        assertThat(Await.opened(running)).isTrue();
        return call;
    }

    private void assertStopsAfter(CompletableFuture<String> call) {
        assertThat(node.currentState()).isNotEqualTo(JoinState.STOPPED);
        reply.tryEmitValue("done").orThrow();
        assertThat(call).succeedsWithin(PATIENCE).isEqualTo("done");
        awaitStopped();
    }

    private void awaitStopped() {
        Await.until("the node has stopped", () -> node.currentState() == JoinState.STOPPED);
    }
}
