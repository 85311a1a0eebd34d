package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.queue.QueueOptions;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.request.Answer;
import dev.grapevine.request.RequestService;
import dev.grapevine.request.Serving;
import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** Services and queues block neither the threads of a node nor their callers, and only handlers may block. */
class CallsBlockHoundTest {

    private static final int CALLS = 5_000;

    private final LoopbackCluster cluster = LoopbackCluster.start(2);

    @AfterEach
    void stopWithoutABlockingCall() {
        cluster.close();
        assertThat(BlockingCalls.seenOn("grapevine-" + cluster.node(0).cluster()))
                .isEmpty();
        assertThat(BlockingCalls.seenOn("parallel-")).isEmpty();
    }

    @Test
    void requestsStreamsAndDrainingMakeNoBlockingCall() {
        Serving serving = Flux.range(0, 2)
                .concatMap(node -> service(node).serve(request -> numbers().publishOn(Schedulers.parallel())))
                .subscribeOn(Schedulers.parallel())
                .blockLast(PATIENCE);

        assertCount(CALLS, numbers().flatMap(service(1)::request));
        assertCount(2 * CALLS, Flux.merge(service(1).stream("v"), service(1).stream("v")));
        assertCount(2, service(1).requestAll("v").filter(Answer::isSuccess));
        assertCount(0, serving.drain().flux());
    }

    @Test
    @Tag("full")
    void handlersMayBlockAndAreInterruptedWithoutABlockingCall() {
        BlockingHandler blocking = new BlockingHandler();
        service(0).serve(request -> blocking.handle(request.value())).block(PATIENCE);
        Serving worker = queue(0).work(blocking::handle).block(PATIENCE);
        queue(1).send("v").onErrorComplete().subscribe();

        StepVerifier.create(service(1).stream("v"))
                .then(() -> blocking.awaitBlocked(2))
                .thenCancel()
                .verify(PATIENCE);
        Mono.fromRunnable(worker::dispose).subscribeOn(Schedulers.parallel()).block(PATIENCE);

        blocking.awaitInterrupted(2);
        queue(0).work(job -> Mono.empty()).block(PATIENCE); // takes the retry, which the stop would wait for
    }

    /** Subscribes on a thread that must not block. */
    private static void assertCount(long elements, Flux<?> calls) {
        StepVerifier.create(calls.subscribeOn(Schedulers.parallel()))
                .expectNextCount(elements)
                .expectComplete()
                .verify(PATIENCE);
    }

    private static Flux<String> numbers() {
        return Flux.range(0, CALLS).map(String::valueOf);
    }

    private RequestService<String, String> service(int node) {
        return cluster.node(node).service("s", Codecs.utf8(), Codecs.utf8());
    }

    private WorkQueue<String> queue(int node) {
        QueueOptions<String> options = QueueOptions.<String>defaults().withBackoff(Duration.ZERO, Duration.ZERO);
        return cluster.node(node).queue("q", Codecs.utf8(), options);
    }
}
