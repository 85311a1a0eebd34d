package dev.grapevine.queue;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.BlockingHandler;
import dev.grapevine.codec.Codecs;
import dev.grapevine.request.RequestService;
import dev.grapevine.test.LoopbackCluster;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Workers and senders that block real threads. */
@Tag("ci")
@Tag("real-time")
class QueueThreadsTest {

    private final LoopbackCluster cluster = LoopbackCluster.start(3);
    private final BlockingHandler blocking = new BlockingHandler();

    @AfterEach
    void stop() {
        blocking.release();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, WorkQueue.DEFAULT_CONCURRENCY, 200})
    void blockingJobsOfAllSendersReachTheConcurrencyAndNeverExceedIt(int concurrency) {
        queue(0, "slow").work(concurrency, blocking::handle).block(PATIENCE);
        queue(0, "quick").work(job -> Mono.empty()).block(PATIENCE);
        CompletableFuture<Long> deadLetters = Flux.range(0, cluster.size())
                .flatMap(node -> queue(node, "slow").sendAll(Flux.just("v").repeat(2L * concurrency)))
                .count()
                .toFuture();
        blocking.awaitBlocked(concurrency);
        for (int node = 0; node < cluster.size(); node++) {
            queue(node, "quick").send("arrives after the member's slow jobs").block(PATIENCE);
        }
        blocking.release();

        assertThat(deadLetters).succeedsWithin(PATIENCE).isEqualTo(0L);
        assertThat(blocking.peak()).isEqualTo(concurrency);
    }

    @Test
    void jobsMayBlockOnRequestsAndOnOtherJobs() {
        RequestService<String, String> echo = cluster.node(0).service("echo", Codecs.utf8(), Codecs.utf8());
        echo.serve(request -> Mono.just(request.value())).block(PATIENCE);
        queue(0, "inner").work(blocking::handle).block(PATIENCE);
        queue(0, "outer")
                .work(job -> {
                    queue(0, "inner")
                            .send(echo.request(job.value()).block(PATIENCE))
                            .block(PATIENCE);
                    return Mono.empty();
                })
                .block(PATIENCE);
        CompletableFuture<Long> deadLetters =
                queue(1, "outer").sendAll(Flux.just("v").repeat(100)).count().toFuture();
        blocking.awaitBlocked(WorkQueue.DEFAULT_CONCURRENCY);
        blocking.release();

        assertThat(deadLetters).succeedsWithin(PATIENCE).isEqualTo(0L);
    }

    @Test
    @Tag("full")
    void aTimeoutInterruptsABlockedJobAndItsRetryIsNotInterrupted() {
        List<Boolean> interruptedAtStart = new CopyOnWriteArrayList<>();
        queue(0, "slow")
                .work(1, job -> {
                    interruptedAtStart.add(Thread.currentThread().isInterrupted());
                    return job.attempt() == 1 ? blocking.handle(job) : Mono.empty();
                })
                .block(PATIENCE);
        QueueOptions<String> brief = QueueOptions.<String>defaults()
                .withTimeout(Duration.ofSeconds(1))
                .withBackoff(Duration.ZERO, Duration.ZERO);

        cluster.node(1).queue("slow", Codecs.utf8(), brief).send("v").block(PATIENCE);

        blocking.awaitInterrupted(1);
        assertThat(interruptedAtStart).containsExactly(false, false);
    }

    @Test
    @Tag("full")
    void aJobIsNotRetriedWhileItsHandlerIgnoresTheInterruption() {
        List<String> events = new CopyOnWriteArrayList<>();
        queue(0, "slow")
                .work(
                        2,
                        job -> Mono.fromRunnable(() -> {
                            events.add("start " + job.attempt());
                            if (job.attempt() == 1) {
                                blocking.handle("until it is interrupted");
                                Thread.interrupted();
                                blocking.handle("until it is released");
                            }
                            events.add("end " + job.attempt());
                        }))
                .block(PATIENCE);
        queue(0, "quick").work(job -> Mono.empty()).block(PATIENCE);
        QueueOptions<String> brief = QueueOptions.<String>defaults()
                .withTimeout(Duration.ofSeconds(1))
                .withBackoff(Duration.ZERO, Duration.ZERO);
        CompletableFuture<Void> sent =
                cluster.node(1).queue("slow", Codecs.utf8(), brief).send("v").toFuture();

        blocking.awaitInterrupted(1);
        Flux.range(0, 10).concatMap(trip -> queue(1, "quick").send("v")).blockLast(PATIENCE);
        blocking.release();

        assertThat(sent).succeedsWithin(PATIENCE);
        assertThat(events).containsExactly("start 1", "end 1", "start 2", "end 2");
    }

    @Test
    void aBlockedJobSeesItsTimeoutWithoutBeingInterrupted() {
        List<String> events = new CopyOnWriteArrayList<>();
        queue(0, "slow")
                .work(job -> Mono.fromRunnable(() -> {
                    if (job.attempt() == 1) {
                        Await.until("the job is cancelled", job::isCancelled);
                    }
                    events.add("cancelled " + job.isCancelled() + ", interrupted " + Thread.interrupted());
                }))
                .block(PATIENCE);
        QueueOptions<String> brief = QueueOptions.<String>defaults()
                .withTimeout(Duration.ofSeconds(1))
                .withBackoff(Duration.ZERO, Duration.ZERO);

        cluster.node(1).queue("slow", Codecs.utf8(), brief).send("v").block(PATIENCE);

        assertThat(events).containsExactly("cancelled true, interrupted false", "cancelled false, interrupted false");
    }

    @Test
    void sendersThatBlockOnCompletionDoNotDelayOtherSenders() {
        queue(0, "quick").work(job -> Mono.empty()).block(PATIENCE);
        for (int i = 0; i < 8; i++) {
            queue(1, "quick")
                    .send("v")
                    .thenReturn("done")
                    .flatMap(blocking::handle)
                    .subscribe();
        }
        blocking.awaitBlocked(8);

        queue(1, "quick").send("other").block(PATIENCE);
        blocking.awaitBlocked(8);
    }

    private WorkQueue<String> queue(int node, String name) {
        return cluster.node(node).queue(name, Codecs.utf8());
    }
}
