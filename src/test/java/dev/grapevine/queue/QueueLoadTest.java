package dev.grapevine.queue;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Await;
import dev.grapevine.ConcurrentCalls;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.test.LoopbackCluster;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.test.StepVerifier;

/** Large and numerous jobs over real sockets, with default settings. */
@Tag("ci")
@Tag("real-time")
class QueueLoadTest {

    private static final int BURST = TestScale.size(20_000, 100_000);

    private final LoopbackCluster cluster = LoopbackCluster.start(3);
    private final Set<String> distinctJobs = ConcurrentHashMap.newKeySet();
    private final AtomicInteger runs = new AtomicInteger();

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void moreOfTheLargestJobsThanFitInTheBacklogArriveIntactAndOnce() {
        int count = TestScale.size(24, 48);
        byte[] payload = new byte[4 << 20];
        new Random(1).nextBytes(payload);
        List<Boolean> intact = new CopyOnWriteArrayList<>();
        cluster.node(0)
                .queue("large", Codecs.byteArray())
                .work(job -> Mono.just(intact.add(Arrays.equals(job.value(), payload))))
                .block(PATIENCE);

        StepVerifier.create(cluster.node(1)
                        .queue("large", Codecs.byteArray())
                        .sendAll(Flux.range(0, count).map(number -> payload)))
                .expectComplete()
                .verify(PATIENCE);
        assertThat(intact).hasSize(count).containsOnly(true);
    }

    @Test
    void eachJobOfABurstFromManyThreadsRunsOnce() {
        work(0);
        work(1);

        ConcurrentCalls.of(BURST, BURST, number -> queue(1 + number % 2).send("" + number))
                .blockLast(PATIENCE);

        assertEachRanOnce(BURST);
    }

    @Test
    void workersThatStopDuringABurstRepeatNoJob() {
        work(0);
        work(1);
        CompletableFuture<Long> deadLetters = queue(2).sendAll(
                        Flux.range(0, BURST).map(String::valueOf))
                .count()
                .toFuture();
        Await.until("jobs flow", () -> runs.get() > BURST / 10);
        Mono.when(cluster.node(0).stop(), cluster.node(1).stop()).block(PATIENCE);
        work(2);

        assertThat(deadLetters).succeedsWithin(PATIENCE).isEqualTo(0L);
        assertEachRanOnce(BURST);
    }

    @Test
    void everyJobThatRacesWithTheStopOfItsSenderIsFinishedOrRejected() {
        work(0);
        AtomicBoolean rejected = new AtomicBoolean();
        CompletableFuture<Long> finished = Flux.range(0, 8)
                .flatMap(thread -> Flux.range(0, Integer.MAX_VALUE)
                        .takeWhile(number -> !rejected.get())
                        .subscribeOn(Schedulers.boundedElastic())
                        .flatMap(number -> queue(1).send(thread + "/" + number)
                                .thenReturn(number)
                                .doOnError(error -> rejected.set(true))
                                .onErrorComplete(IllegalStateException.class)))
                .count()
                .toFuture();
        Await.until("jobs flow", () -> runs.get() > 5_000 || finished.isDone());
        assertThat(rejected).isFalse();
        cluster.node(1).stop().block(PATIENCE);

        assertThat(finished).succeedsWithin(PATIENCE);
        assertEachRanOnce(finished.join().intValue());
    }

    private void work(int node) {
        queue(node)
                .work(job -> {
                    distinctJobs.add(job.value());
                    runs.incrementAndGet();
                    return Mono.empty();
                })
                .block(PATIENCE);
    }

    private void assertEachRanOnce(int jobs) {
        assertThat(distinctJobs.size()).as("distinct jobs").isEqualTo(jobs);
        assertThat(runs).hasValue(jobs);
    }

    private WorkQueue<String> queue(int node) {
        return cluster.node(node).queue("jobs", Codecs.utf8());
    }
}
