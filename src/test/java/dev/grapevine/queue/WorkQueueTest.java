package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.request.OutcomeUnknownException;
import dev.grapevine.request.RemoteFailureException;
import dev.grapevine.request.Serving;
import dev.grapevine.simulation.Partition;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Publisher;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Work queues on simulated members. */
class WorkQueueTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).seed(7).start();

    /** Each start of a job, as {@code value@member#attempt}. */
    private final List<String> runs = new ArrayList<>();

    @BeforeEach
    void form() {
        cluster.awaitMembership(LIMIT);
    }

    private WorkQueue<String> at(int member) {
        return at(member, QueueOptions.defaults());
    }

    private WorkQueue<String> at(int member, QueueOptions<String> options) {
        return cluster.node(member).queue("jobs", Codecs.utf8(), options);
    }

    private Serving work(int member, int concurrency, Function<Job<String>, Publisher<?>> handler) {
        return await(at(member).work(concurrency, job -> {
            runs.add(job.value() + "@" + member + "#" + job.attempt());
            return handler.apply(job);
        }));
    }

    private <T> T await(Mono<T> call) {
        return cluster.await(call, LIMIT);
    }

    private Mono<Long> take(Duration time) {
        return Mono.delay(time, cluster.scheduler());
    }

    private long millis() {
        return cluster.scheduler().now(TimeUnit.MILLISECONDS);
    }

    private static Flux<String> numbers(int count) {
        return Flux.range(0, count).map(String::valueOf);
    }

    private static <T> Mono<T> started(Mono<T> call) {
        Mono<T> shared = call.cache();
        shared.onErrorComplete().subscribe();
        return shared;
    }

    private DeadLetter<?> deadLetterOf(Mono<Void> send, Duration limit) {
        return cluster.await(
                send.then(Mono.<DeadLetter<?>>error(new AssertionError("The job succeeded")))
                        .onErrorResume(DeadLetterException.class, error -> Mono.just(error.deadLetter())),
                limit);
    }

    @Test
    void jobsWaitForTheFirstWorkerAndThenRunInOrder() {
        Mono<Void> sent = started(at(0).sendAll(numbers(3)).then());
        cluster.advance(Duration.ofMinutes(1));
        assertThat(at(0).backlog()).isEqualTo(3);

        work(1, 1, job -> Mono.empty());
        await(sent);

        assertThat(runs).containsExactly("0@1#1", "1@1#1", "2@1#1");
        assertThat(at(0).backlog()).isZero();
        assertThat(at(2).workers()).containsExactly(cluster.node(1).self());
    }

    @Test
    void noJobWaitsBehindALongOneWhileAnotherWorkerIsFree() {
        Function<Job<String>, Publisher<?>> handler =
                job -> job.value().equals("long") ? take(Duration.ofHours(1)) : Mono.empty();
        work(1, 1, handler);
        work(2, 1, handler);
        await(at(0).sendAll(numbers(2_000)).then()); // short jobs make both workers prefetch

        started(at(0).send("long"));

        cluster.await(at(0).sendAll(numbers(100)).then(), Duration.ofSeconds(1));
        assertThat(runs).hasSize(2_101).allMatch(run -> run.endsWith("#1"));
    }

    @Test
    void aSenderWithABacklogDoesNotStarveAnother() {
        work(1, 2, job -> take(Duration.ofSeconds(1)));
        started(at(1).sendAll(numbers(1_000)).then());
        cluster.advance(Duration.ofMillis(500));

        cluster.await(at(0).send("other"), Duration.ofSeconds(3));
    }

    @Test
    void aSenderThatFloodsTheQueueKeepsAllWorkersBusyAndStarvesNobody() {
        List.of(0, 1, 2).forEach(member -> work(member, 2, job -> take(Duration.ofSeconds(1))));
        started(at(0).sendAll(numbers(2_000)).then());

        cluster.advance(Duration.ofMillis(9_900));

        assertThat(runs).hasSize(60);
        cluster.await(Mono.when(at(1).send("a"), at(2).send("b")), Duration.ofSeconds(3));
    }

    @Test
    void theJobsOfAKeyKeepTheirOrderWhileWorkersStopAndCrash() {
        WorkQueue<String> keyed = at(0, QueueOptions.<String>defaults().withKey(job -> "key"));
        work(1, 4, job -> take(Duration.ofSeconds(2)));
        Mono<Void> sent = started(keyed.sendAll(numbers(3)).then());
        cluster.advance(Duration.ofSeconds(1));
        work(2, 4, job -> Mono.never());

        cluster.stop(1);
        cluster.advance(Duration.ofSeconds(5));
        cluster.restart(1);
        await(cluster.node(1).ready());
        work(1, 4, job -> Mono.empty());
        cluster.crash(2);

        await(sent);
        assertThat(runs).containsExactly("0@1#1", "1@2#1", "1@1#2", "2@1#1");
    }

    @Test
    void aFailingJobIsRetriedWithBackoffAndThenBecomesADeadLetter() {
        List<Long> starts = new ArrayList<>();
        Set<String> ids = new HashSet<>();
        work(1, 1, job -> {
            starts.add(millis());
            ids.add(job.id());
            throw new IllegalStateException("broken");
        });
        Mono<DeadLetter<String>> streamed = started(at(0).deadLetters().next());

        DeadLetter<?> letter = deadLetterOf(at(0).send("a"), LIMIT);

        assertThat(letter).isEqualTo(await(streamed));
        assertThat(letter.value()).isEqualTo("a");
        assertThat(letter.attempts()).isEqualTo(5);
        assertThat(letter.error())
                .isInstanceOf(RemoteFailureException.class)
                .hasMessageEndingWith("IllegalStateException: broken");
        assertThat(ids).hasSize(1);
        IntStream.range(0, 4).forEach(i -> assertThat(starts.get(i + 1) - starts.get(i))
                .isBetween(1_000L << i, (1_250L << i) + 100));
    }

    @Test
    void aNonRetryableFailureEndsTheJobAtOnce() {
        work(
                1,
                1,
                job -> Mono.just(CompletableFuture.failedFuture(new NonRetryableException("invalid"))
                        .join()));

        assertThat(deadLetterOf(at(0).send("a"), LIMIT).attempts()).isEqualTo(1);
    }

    @Test
    void brokenWorkersDoNotUseUpTheAttemptsOfTheBacklog() {
        work(0, 4, job -> null);
        work(1, 4, job -> null);
        work(2, 4, job -> take(Duration.ofSeconds(1)));

        assertThat(await(at(0).sendAll(numbers(200)).collectList())).isEmpty();
    }

    @Test
    void aHandlerThatNeverEndsTimesOut() {
        AtomicInteger cancelled = new AtomicInteger();
        work(1, 1, job -> Mono.never().doOnCancel(cancelled::incrementAndGet));
        QueueOptions<String> options = QueueOptions.<String>defaults()
                .withTimeout(Duration.ofSeconds(5))
                .withMaxAttempts(2);

        DeadLetter<?> letter = deadLetterOf(at(0, options).send("a"), LIMIT);

        assertThat(letter.error())
                .isInstanceOf(OutcomeUnknownException.class)
                .hasMessageContaining("timed out after 5000 ms");
        assertThat(cancelled).hasValue(2);
    }

    @Test
    void aRetryHoldsBackOnlyItsOwnKeyAndADeadLetterFreesIt() {
        work(1, 8, job -> job.value().equals("a1") ? Mono.error(new IllegalStateException()) : Mono.empty());
        QueueOptions<String> options =
                QueueOptions.<String>defaults().withKey(job -> job.charAt(0)).withMaxAttempts(2);

        List<DeadLetter<String>> letters = await(
                at(0, options).sendAll(Flux.just("a1", "a2", "b1", "b2", "a3")).collectList());

        assertThat(runs).containsExactly("a1@1#1", "b1@1#1", "b2@1#1", "a1@1#2", "a2@1#1", "a3@1#1");
        assertThat(letters).extracting(DeadLetter::value).containsExactly("a1");
    }

    @Test
    void theJobOfAKilledWorkerMovesAtOnce() {
        work(1, 1, job -> Mono.never());
        Mono<Void> sent = started(at(0).send("a"));
        work(2, 1, job -> Mono.empty());

        cluster.crash(1);

        cluster.await(sent, Duration.ofSeconds(1));
        assertThat(runs).containsExactly("a@1#1", "a@2#2");
    }

    @Test
    void aSenderThatReturnsFromAPartitionResumesItsRunningJob() {
        work(1, 2, job -> take(Duration.ofMinutes(2)));
        Mono<Void> sent = started(at(0).send("a"));
        cluster.advance(Duration.ofSeconds(1));

        Partition split = cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(Duration.ofMinutes(1));
        assertThat(at(0).workers()).isEmpty();
        split.heal();

        await(sent);
        assertThat(runs).containsExactly("a@1#1");
    }

    @Test
    @Tag("ci")
    void aJobThatTakesAnHourRunsOnceAcrossAShortLossOfItsLink() {
        work(1, 1, job -> take(Duration.ofHours(1)));
        Mono<Void> sent = started(at(0).send("a"));
        cluster.advance(Duration.ofMinutes(30));
        work(2, 1, job -> Mono.empty());

        Partition cut = cluster.faults().reject(Set.of(0), Set.of(1));
        cluster.advance(Duration.ofSeconds(2));
        cut.heal();

        cluster.await(sent, Duration.ofMinutes(31));
        assertThat(runs).containsExactly("a@1#1");
    }

    @Test
    void aFullBacklogRefusesAJobAndACancelledJobIsWithdrawn() {
        String large = "x".repeat(1 << 20);
        List<Disposable> waiting = IntStream.range(0, 63)
                .mapToObj(i -> at(0).send(large).subscribe())
                .toList();

        StepVerifier.create(at(0).send(large))
                .expectErrorSatisfies(error -> assertThat(error)
                        .isInstanceOf(BacklogFullException.class)
                        .hasMessageContaining("has no worker"))
                .verify(LIMIT);
        cluster.advance(Duration.ofSeconds(1));
        waiting.forEach(Disposable::dispose);
        work(1, 1, job -> Mono.empty());
        await(at(0).send("a"));

        assertThat(runs).containsExactly("a@1#1");
    }

    @Tag("ci")
    @Test
    void sendAllTakesOnlyWhatFitsAndLeavesRoomForSingleJobs() {
        AtomicInteger taken = new AtomicInteger();
        String large = "x".repeat(1 << 20);
        Mono<Void> sent =
                started(at(0).sendAll(Flux.range(0, 100).map(i -> large).doOnNext(job -> taken.incrementAndGet()))
                        .then());
        Mono<Void> single = started(at(0).send("a"));
        cluster.advance(Duration.ofSeconds(5));
        assertThat(taken).hasValue(32);

        await(at(0).work(job -> Mono.empty()));

        await(sent.then(single));
        assertThat(taken).hasValue(100);
    }

    @Test
    void sendAllReportsAnOversizedJobAndFailsOnlyAfterItsJobsHaveEnded() {
        work(1, 1, job -> take(Duration.ofSeconds(1)));
        Flux<String> source =
                Flux.just("a", "x".repeat(5 << 20), "b").concatWith(Mono.error(new IllegalStateException("source")));

        StepVerifier.create(at(0).sendAll(source).map(DeadLetter::attempts).doOnError(error -> runs.add("error")))
                .then(() -> cluster.advance(Duration.ofSeconds(5)))
                .expectNext(0)
                .expectErrorMessage("source")
                .verify(LIMIT);

        assertThat(runs).containsExactly("a@1#1", "b@1#1", "error");
    }

    @Test
    void aStopFinishesTheBacklogOfAMemberThatIsItsOnlyWorker() {
        work(0, 1, job -> take(Duration.ofSeconds(1)));
        Mono<Void> sent = started(numbers(5).flatMap(at(0)::send).then());

        await(cluster.node(0).leave().then(cluster.node(0).stop()));

        await(sent);
        assertThat(runs).hasSize(5);
    }

    @Test
    void aStopReturnsJobsWithoutAWorkerAsDeadLettersAtOnce() {
        Mono<List<DeadLetter<String>>> letters = started(at(0).deadLetters().collectList());
        Mono<Void> sent =
                started(at(0).sendAll(numbers(2).concatWith(Flux.never())).then());
        cluster.advance(Duration.ofSeconds(1));

        cluster.await(cluster.node(0).stop(), Duration.ofSeconds(1));

        assertThat(await(letters)).extracting(DeadLetter::value).containsExactly("0", "1");
        assertThat(await(letters).get(0).error()).hasMessage("This node is stopping, and queue 'jobs' has no worker");
        StepVerifier.create(sent).expectErrorMessage("The node has stopped").verify(LIMIT);
        StepVerifier.create(at(0).send("a"))
                .expectErrorMessage("The node has stopped")
                .verify(LIMIT);
    }

    @Test
    void aJobThatOutlastsTheDrainTimeoutMovesToAnotherWorker() {
        work(1, 1, job -> Mono.never());
        Mono<Void> sent = started(at(0).send("a"));
        work(2, 1, job -> Mono.empty());
        long before = millis();

        await(cluster.node(1).stop().then(sent));

        assertThat(millis() - before).isBetween(20_000L, 21_000L);
        assertThat(runs).containsExactly("a@1#1", "a@2#2");
    }

    @Test
    void aNameHasOneCodec() {
        at(0);

        assertThatThrownBy(() -> cluster.node(0).queue("jobs", Codecs.bytes()))
                .hasMessageContaining("already open with codec");
        assertThatThrownBy(() -> cluster.node(0).queue(" ", Codecs.bytes()))
                .hasMessageStartingWith("The name of a queue must");
    }
}
