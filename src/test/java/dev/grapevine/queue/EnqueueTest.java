package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.simulation.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

class EnqueueTest {

    private final JobCluster jobs = new JobCluster(3);

    @Test
    void theWorkerGetsTheIdAndTheHeadersOfTheJob() {
        jobs.work(Duration.ZERO, 1);
        Headers headers = Headers.of("tenant", "a");

        String id =
                jobs.await(jobs.queue(0).enqueue("mail", JobOptions.defaults().withHeaders(headers)));
        jobs.settle(0);

        assertThat(jobs.runs)
                .map(JobCluster.Run::job)
                .extracting(Job::id, Job::value, Job::headers, Job::attempt)
                .containsExactly(tuple(id, "mail", headers, 1));
        assertThat(jobs.cluster.node(2).queueStats()).isEmpty();
    }

    @Test
    void theIdIsEmittedOnlyOnceASecondMemberHasTheJob() {
        Partition split = jobs.cluster.partition(Set.of(0), Set.of(1, 2));

        StepVerifier.create(jobs.queue(0).enqueue("mail"))
                .then(() -> jobs.cluster.advance(Duration.ofSeconds(1)))
                .expectNoEvent(Duration.ofMillis(1))
                .then(split::heal)
                .then(() -> jobs.cluster.advance(Duration.ofSeconds(1)))
                .expectNextCount(1)
                .expectComplete()
                .verify(Duration.ofSeconds(30));
    }

    @Test
    void aDelayedJobRunsAtItsTime() {
        jobs.work(Duration.ZERO, 1);
        Duration start = jobs.cluster.time();

        jobs.await(jobs.queue(0).enqueue("mail", JobOptions.defaults().withDelay(Duration.ofSeconds(95))));
        assertThat(jobs.queue(0).stats().delayed()).isOne();
        jobs.settle(0);

        assertThat(jobs.runs).hasSize(1);
        assertThat(jobs.runs.get(0).at().minus(start)).isBetween(Duration.ofMillis(94_999), Duration.ofMillis(95_100));
    }

    @Test
    void membersThatEnqueueOneIdAtTheSameTimeCauseOneRun() {
        jobs.work(Duration.ofSeconds(1), 0, 1, 2);
        JobOptions named = JobOptions.defaults().withId("report");

        List<String> ids = jobs.await(Flux.range(0, 9)
                .flatMap(i -> jobs.queue(i % 3).enqueue("job", named))
                .collectList());
        jobs.settle(0);

        assertThat(ids).hasSize(9).containsOnly("report");
        assertThat(jobs.started()).containsExactly("job");
    }

    @Test
    void anIdCanBeUsedAgainAfterItsJobHasEnded() {
        jobs.work(Duration.ZERO, 1);
        JobOptions named = JobOptions.defaults().withId("report");

        jobs.await(jobs.queue(0).enqueue("first", named));
        jobs.until(() -> jobs.queue(0).stats().waiting() == 0);
        jobs.await(jobs.queue(2).enqueue("second", named));
        jobs.settle(2);

        assertThat(jobs.started()).containsExactly("first", "second");
    }

    @Test
    void aHandlerReschedulesItsOwnId() {
        JobOptions later = JobOptions.defaults().withId("sync").withDelay(Duration.ofSeconds(10));
        jobs.work(
                job -> job.value().length() == 3
                        ? Mono.empty()
                        : jobs.sleep(Duration.ofSeconds(1)).then(jobs.queue(1).enqueue(job.value() + "+", later)),
                1);

        jobs.await(jobs.queue(0).enqueue("a", later));
        jobs.settle(0);

        assertThat(jobs.started()).containsExactly("a", "a+", "a++");
    }

    @Test
    void aFullQueueTakesDuplicatesAndFollowUpJobsAndSoDrains() {
        QueueOptions<String> small = QueueOptions.<String>defaults().withCapacityBytes(100_000);
        Function<Integer, Mono<String>> enqueue =
                i -> jobs.queue(0, small).enqueue("first", JobOptions.defaults().withId("job" + i));
        long accepted = jobs.await(Flux.range(0, 200)
                .concatMap(enqueue)
                .onErrorComplete(BacklogFullException.class)
                .count());
        assertThat(jobs.await(enqueue.apply(0))).isEqualTo("job0");

        jobs.work(job -> job.value().equals("first") ? jobs.queue(1, small).enqueue("second") : Mono.empty(), 1);
        jobs.settle(0);

        assertThat(accepted).isLessThan(200);
        assertThat(jobs.done).filteredOn("second"::equals).hasSize((int) accepted);
    }

    @Test
    void manySmallBulksDoNotOvertakeAnEarlierSingleJob() {
        jobs.enqueue(0, 10);
        jobs.await(Flux.range(0, 100)
                .concatMap(i -> jobs.queue(0).enqueue("single"))
                .then());
        jobs.await(Flux.range(0, 100)
                .flatMap(i -> jobs.queue(0).enqueueAll(Flux.just("a", "b")))
                .then());

        jobs.work(Duration.ofSeconds(1), 1);
        jobs.settle(0);

        assertThat(jobs.started().subList(10, 110)).containsOnly("single");
    }

    @Test
    void aBulkWithAnIdleSourceFailsWhenTheNodeStops() {
        StepVerifier.create(jobs.queue(0).enqueueAll(Flux.just("a").concatWith(Flux.never())))
                .then(() -> jobs.stop(0))
                .expectNextCount(1)
                .expectError(IllegalStateException.class)
                .verify(Duration.ofSeconds(30));
    }

    @Test
    void everyMemberCountsTheRunningJobsAmongTheWaitingOnes() {
        jobs.work(Duration.ofMinutes(1), 1, 2);
        jobs.enqueue(0, 40);

        jobs.cluster.advance(Duration.ofSeconds(2));
        for (int member = 0; member < 3; member++) {
            assertThat(jobs.queue(member).stats())
                    .returns(40L, QueueStats::waiting)
                    .returns(32L, QueueStats::running);
        }

        jobs.cluster.crash(2);
        jobs.cluster.advance(Duration.ofSeconds(30));
        assertThat(jobs.queue(0).stats()).returns(40L, QueueStats::waiting).returns(16L, QueueStats::running);

        jobs.cluster.advance(Duration.ofSeconds(100));
        assertThat(jobs.queue(0).stats()).returns(8L, QueueStats::waiting).returns(8L, QueueStats::running);
        assertThat(jobs.cluster.node(0).storeStats()).isEmpty();
    }

    @Test
    void anyMemberCancelsAJobThatWaits() {
        String id = jobs.await(jobs.queue(0).enqueue("mail"));

        assertThat(jobs.await(jobs.queue(2).cancel(id))).isTrue();
        assertThat(jobs.await(jobs.queue(1).cancel(id))).isFalse();
        jobs.work(Duration.ZERO, 1);
        jobs.settle(0);

        assertThat(jobs.runs).isEmpty();
    }

    @Test
    void theEndOfACancelledJobLeavesALaterOneWithItsId() {
        jobs.work(Duration.ofSeconds(5), 1);
        JobOptions named = JobOptions.defaults().withId("cart");
        jobs.await(jobs.queue(0).enqueue("first", named));
        jobs.until(() -> jobs.runs.size() == 1);

        jobs.await(jobs.queue(2).cancel("cart"));
        jobs.await(jobs.queue(2).enqueue("second", named.withDelay(Duration.ofMinutes(1))));
        jobs.settle(2);

        assertThat(jobs.done).containsExactly("first", "second");
    }

    @Test
    void jobsOfOneKeyRunOneAtATimeInTheOrderOfAllSenders() {
        jobs.cluster.faults().clock(0, Duration.ofMinutes(5));
        QueueOptions<String> ordered = QueueOptions.<String>defaults().withKey(job -> "account");
        jobs.work(
                job -> job.attempt() == 1 && job.value().equals("4")
                        ? Mono.error(new Exception())
                        : jobs.sleep(Duration.ofMillis(50)),
                0,
                1,
                2);

        for (int i = 0; i < 12; i++) {
            jobs.await(jobs.queue(i % 3, ordered).enqueue(String.valueOf(i)));
        }
        jobs.settle(0);

        assertThat(jobs.done).containsExactly("0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "10", "11");
    }

    @Test
    void concurrentJobsOfOneKeyDoNotOverlap() {
        QueueOptions<String> ordered = QueueOptions.<String>defaults().withKey(job -> "account");
        jobs.work(Duration.ofSeconds(1), 0, 1, 2);

        jobs.await(Flux.range(0, 3)
                .flatMap(i -> jobs.queue(i, ordered).enqueue("job"))
                .then());
        jobs.settle(0);

        assertThat(jobs.runs).hasSize(3);
        for (int i = 1; i < 3; i++) {
            assertThat(jobs.runs.get(i).at().minus(jobs.runs.get(i - 1).at())).isGreaterThan(Duration.ofSeconds(1));
        }
    }

    @Test
    void aDelayedJobTakesItsPlaceInTheOrderWhenItIsDue() {
        WorkQueue<String> queue = jobs.queue(0, QueueOptions.<String>defaults().withKey(job -> "account"));
        jobs.work(Duration.ofSeconds(2), 1);

        jobs.await(queue.enqueue("delayed", JobOptions.defaults().withDelay(Duration.ofSeconds(1))));
        jobs.await(queue.enqueueAll(Flux.just("a", "b")).then());
        jobs.cluster.advance(Duration.ofMillis(1_500));
        jobs.await(queue.enqueue("c"));
        jobs.settle(0);

        assertThat(jobs.started()).containsExactly("a", "b", "delayed", "c");
    }

    @Test
    void aSingleJobDoesNotWaitBehindABulk() {
        jobs.work(Duration.ofMillis(500), 1);
        jobs.enqueue(0, 10_000);

        jobs.await(jobs.queue(0).enqueue("single"));
        jobs.cluster.advance(Duration.ofSeconds(2));

        assertThat(jobs.done).contains("single");
    }

    @Test
    void aFullQueueRefusesOnEveryMemberAndKeepsWhatItAccepted() {
        QueueOptions<String> small = QueueOptions.<String>defaults().withCapacityBytes(20_000);
        List<String> accepted = jobs.await(Flux.range(0, 100)
                .map(String::valueOf)
                .flatMap(job ->
                        jobs.queue(0, small).enqueue(job).thenReturn(job).onErrorComplete(BacklogFullException.class))
                .collectList());
        jobs.cluster.advance(Duration.ofSeconds(1));

        assertThatThrownBy(() -> jobs.queue(2, small)
                        .prepare("more", JobOptions.defaults())
                        .block())
                .isInstanceOf(BacklogFullException.class)
                .hasMessageContainingAll(
                        "'mails' is full and has no worker", "of 20000 bytes", accepted.size() + " waiting");
        jobs.work(Duration.ZERO, 1);
        jobs.settle(0);
        assertThat(jobs.done).hasSizeBetween(10, 40).containsExactlyInAnyOrderElementsOf(accepted);
    }

    @Test
    void aBulkLargerThanTheCapacityWaitsForTheWorkers() {
        WorkQueue<String> queue = jobs.queue(0, QueueOptions.<String>defaults().withCapacityBytes(50_000));
        jobs.work(Duration.ofMillis(100), 1);

        assertThat(jobs.await(queue.enqueueAll(Flux.range(0, 500).map(String::valueOf))
                        .count()))
                .isEqualTo(500);
        jobs.settle(0);

        assertThat(jobs.done).hasSize(500).doesNotHaveDuplicates();
    }

    @Test
    void aBulkFailsWhenNoCapacityBecomesFreeAndLeavesSomeToSingleJobs() {
        WorkQueue<String> queue = jobs.queue(0, QueueOptions.<String>defaults().withCapacityBytes(50_000));
        List<String> ids = new ArrayList<>();

        StepVerifier.create(queue.enqueueAll(Flux.range(0, 500).map(String::valueOf))
                        .doOnNext(ids::add)
                        .then())
                .then(() -> jobs.cluster.advance(Duration.ofSeconds(62)))
                .expectError(BacklogFullException.class)
                .verify(Duration.ofSeconds(30));

        assertThat(queue.stats().waiting()).isEqualTo(ids.size());
        assertThat(jobs.await(queue.enqueue("single"))).isNotNull();
    }

    @Test
    void anErrorOfABulkFollowsTheIdsOfTheJobsBeforeIt() {
        StepVerifier.create(jobs.queue(0).enqueueAll(Flux.just("a", "b", "x".repeat(300_000), "c")))
                .then(() -> jobs.cluster.advance(Duration.ofSeconds(1)))
                .expectNextCount(2)
                .expectErrorSatisfies(error -> assertThat(error)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining("grapevine.maps.max-entry"))
                .verify(Duration.ofSeconds(30));

        assertThat(jobs.queue(0).stats().waiting()).isEqualTo(2);
    }

    @Test
    void headersThatLeaveNoSpaceForTheIdAreRefused() {
        JobOptions options = JobOptions.defaults().withHeaders(Headers.of("a", "x".repeat(Headers.MAX_BYTES - 10)));

        assertThatThrownBy(() -> jobs.queue(0).prepare("mail", options).block())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("bytes of headers");
    }

    @Test
    void enqueuingFailsBeforeTheBindAndAfterTheStop() {
        Grapevine unbound = Grapevine.builder("unbound").build();
        StepVerifier.create(unbound.queue("mails", Codecs.utf8()).enqueue("mail"))
                .verifyErrorSatisfies(error -> assertThat(error).hasMessageContaining("not bound"));
        unbound.stop().block();

        PreparedJob prepared =
                jobs.queue(0).prepare("mail", JobOptions.defaults()).block();
        jobs.stop(0);
        assertThatThrownBy(() -> jobs.await(prepared.enqueue())).hasStackTraceContaining("stopped");
    }

    @Test
    void aStartingMemberEnqueuesOnceItIsReady() {
        JobOptions named = JobOptions.defaults().withId("daily");
        jobs.await(jobs.queue(0).enqueue("first", named));
        jobs.cluster.crash(2);
        jobs.cluster.restart(2);

        jobs.await(jobs.cluster.node(2).bind().then(jobs.queue(2).enqueue("second", named)));
        jobs.work(Duration.ZERO, 1);
        jobs.settle(0);

        assertThat(jobs.started()).containsExactly("first");
    }
}
