package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Member 0 is lost, and member 1 holds the last copy, so exactly the suspects remain unfinished. */
@NullMarked
class SuspectedJobsTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration RECOVERY = Duration.ofSeconds(30);
    private static final List<String> ALL =
            IntStream.range(0, 60).mapToObj(String::valueOf).toList();

    private final List<String> running = new ArrayList<>();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOwnerWithoutAWorkerLeavesNoSuspects(boolean freezes) {
        JobCluster jobs = new JobCluster(2);
        jobs.enqueue(0, ALL.size());
        jobs.cluster.advance(SECOND);

        if (freezes) {
            jobs.cluster.stall(0, JobCluster.LIMIT);
        } else {
            jobs.cluster.crash(0);
        }
        jobs.work(SECOND, 1);

        assertThat(unfinished(jobs)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
    void anOwnerWithoutAWorkerLeavesNoSuspectsWhenItsReplacementIsLostToo(long seed) {
        JobCluster jobs = new JobCluster(2, builder -> builder.seed(seed));
        jobs.queue(1);
        jobs.enqueue(0, ALL.size());

        jobs.cluster.crash(0);
        jobs.restart(0);
        jobs.queue(0);
        jobs.cluster.advance(RECOVERY);
        jobs.cluster.crash(0);
        jobs.cluster.advance(SECOND);
        jobs.work(SECOND, 1);

        assertThat(unfinished(jobs)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {60, 30, 15})
    void anOwnerWithAWorkerLeavesTheJobsThatItRan(int bulkSize) {
        JobCluster jobs = new JobCluster(2);
        jobs.await(Flux.fromIterable(ALL)
                .window(bulkSize)
                .concatMap(jobs.queue(0)::enqueueAll)
                .then());
        hang(jobs);
        jobs.work(SECOND.multipliedBy(2), 1);

        jobs.cluster.crash(0);

        assertThat(unfinished(jobs)).hasSize(4).hasSameElementsAs(running);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void prefetchedJobsAreNoSuspects(boolean isSent, boolean isDisposed) {
        JobCluster jobs = new JobCluster(2);
        jobs.await(jobs.cluster.node(1).map("carts", Codecs.utf8()).put("ada", "apples"));
        Disposable worker = hang(jobs);
        jobs.await(Flux.range(0, 100).flatMap(i -> jobs.queue(1).send("short")).then());
        ALL.forEach(job -> (isSent ? jobs.queue(1).send(job) : jobs.queue(1).enqueue(job)).subscribe());
        jobs.until(() -> running.size() == 4);

        if (isDisposed) {
            worker.dispose();
            jobs.cluster.advance(SECOND);
        }
        jobs.cluster.crash(0);
        jobs.cluster.advance(SECOND);
        jobs.work(SECOND, 1);

        assertThat(unfinished(jobs)).hasSize(4).hasSameElementsAs(running);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "45, 4"})
    void theTimeoutShortensTheWaitOrTurnsItOff(int seconds, int waiting) {
        JobCluster jobs = new JobCluster(2, builder -> builder.lastCopyTimeout(Duration.ofSeconds(seconds)));
        jobs.enqueue(0, ALL.size());
        hang(jobs);

        jobs.cluster.crash(0);
        jobs.work(SECOND, 1);

        assertThat(unfinished(jobs)).hasSize(waiting);
        assertThat(unfinished(jobs)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"4, 60", "1, 20", "2, 10"})
    void aJobInABacklogThatHaltsItsOwnerIsASuspect(int concurrency, int bulkSize) {
        JobCluster jobs = new JobCluster(2);
        jobs.await(Flux.fromIterable(ALL)
                .window(bulkSize)
                .concatMap(jobs.queue(0)::enqueueAll)
                .then());
        jobs.await(jobs.queue(0)
                .work(
                        concurrency,
                        job -> job.value().equals("45")
                                ? Mono.fromRunnable(() -> jobs.cluster.crash(0)).then(Mono.never())
                                : jobs.sleep(Duration.ofMillis(300)).doOnSuccess(end -> jobs.done.add(job.value()))));
        jobs.cluster.advance(RECOVERY);

        jobs.work(SECOND, 1);

        assertThat(unfinished(jobs)).contains("45").hasSizeLessThanOrEqualTo(concurrency);
    }

    @Test
    void aBulkThatArrivesAtABusyWorkerHasNoSuspects() {
        JobCluster jobs = new JobCluster(2);
        hang(jobs);
        jobs.enqueue(0, 30);
        jobs.await(jobs.queue(0).enqueueAll(Flux.fromIterable(ALL).skip(30)).then());
        jobs.cluster.advance(SECOND);

        jobs.cluster.crash(0);
        jobs.work(SECOND, 1);

        assertThat(unfinished(jobs)).hasSize(4).hasSameElementsAs(running);
    }

    private Disposable hang(JobCluster jobs) {
        return jobs.await(jobs.queue(0)
                .work(
                        4,
                        job -> job.value().equals("short")
                                ? Mono.empty()
                                : Mono.never().doFirst(() -> running.add(job.value()))));
    }

    private static List<String> unfinished(JobCluster jobs) {
        jobs.cluster.advance(RECOVERY);
        return ALL.stream().filter(job -> !jobs.done.contains(job)).toList();
    }
}
