package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.LogLines;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.Partition;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

@Tag("ci")
class JobHandoverTest {

    private static final Duration JOB = Duration.ofMillis(200);

    @Test
    void theBacklogOfASenderThatStopsRunsOnceOnTheOthers() {
        JobCluster jobs = new JobCluster(3);
        jobs.work(JOB, 0, 1, 2);
        List<String> all = jobs.enqueue(0, 2_000);
        Duration start = jobs.cluster.time();

        jobs.stop(0);
        assertThat(jobs.cluster.time().minus(start)).isLessThan(Duration.ofSeconds(1));
        jobs.settle(1);

        assertThat(jobs.started()).containsExactlyInAnyOrderElementsOf(all);
    }

    @Test
    void aMemberThatHasLeftStillEnqueuesAndItsLongJobDoesNotHoldUpTheRest() {
        JobCluster jobs = new JobCluster(2);
        jobs.work(job -> jobs.sleep(job.value().equals("long") ? Duration.ofMinutes(1) : JOB), 0);
        jobs.await(jobs.queue(0).enqueue("long"));
        jobs.work(JOB, 1);

        jobs.await(jobs.cluster.node(0).leave());
        jobs.await(jobs.queue(0).enqueue("late"));
        jobs.cluster.advance(Duration.ofSeconds(1));
        assertThat(jobs.done).containsExactly("late");
        jobs.settle(1);

        assertThat(jobs.started()).containsExactly("long", "late");
    }

    @Test
    void aJobThatOutlastsTheDrainIsRepeatedWhateverItsMaximumOfAttempts() {
        JobCluster jobs = new JobCluster(2);
        jobs.work(Duration.ofMinutes(1), 0);
        jobs.await(jobs.queue(0, QueueOptions.<String>defaults().withMaxAttempts(1))
                .enqueue("long"));
        jobs.work(JOB, 1);

        jobs.stop(0);
        jobs.settle(1);

        assertThat(jobs.runs)
                .extracting(JobCluster.Run::member, run -> run.job().attempt())
                .containsExactly(tuple(0, 1), tuple(1, 2));
    }

    @Test
    void aWorkerFinishesTheLongJobsOfAKilledSenderWithoutARepeat() {
        JobCluster jobs = new JobCluster(3);
        jobs.work(Duration.ofMinutes(1), 1, 2);
        List<String> all = jobs.enqueue(0, 40);
        jobs.cluster.advance(Duration.ofSeconds(1));

        jobs.cluster.crash(0);
        jobs.settle(1);

        assertThat(jobs.started()).containsExactlyInAnyOrderElementsOf(all);
    }

    @Test
    void aWorkerRetriesTheJobOfAKilledSenderThatThenFails() {
        JobCluster jobs = new JobCluster(3);
        jobs.work(
                job -> job.attempt() > 1
                        ? Mono.empty()
                        : jobs.sleep(Duration.ofSeconds(30)).then(Mono.error(new Exception())),
                1);
        jobs.enqueue(0, 1);

        jobs.cluster.crash(0);
        jobs.settle(1);

        assertThat(jobs.runs).extracting(run -> run.job().attempt()).containsExactly(1, 2);
    }

    @Test
    void aTimeoutAfterTheSenderHasGoneCountsAsAFailedAttempt() {
        JobCluster jobs = new JobCluster(3);
        jobs.work(job -> Mono.never(), 1);
        QueueOptions<String> once =
                QueueOptions.<String>defaults().withMaxAttempts(1).withTimeout(Duration.ofSeconds(30));
        jobs.await(jobs.queue(0, once).enqueue("mail"));

        jobs.cluster.crash(0);
        jobs.settle(1);

        assertThat(jobs.runs).hasSize(1);
        assertThat(jobs.await(jobs.queue(2).deadJobs().single()).error()).contains("timed out");
    }

    @Test
    void repeatedKillsNeitherGiveUpNorSerializeJobsThatNeverRan() {
        JobCluster jobs = new JobCluster(1, builder -> builder.storage(SyncPolicy.EVERY_SECOND));
        jobs.enqueue(0, 160);
        for (int i = 0; i < 5; i++) {
            jobs.cluster.crash(0);
            jobs.restart(0);
            jobs.cluster.advance(Duration.ofMinutes(1));
        }

        jobs.work(Duration.ofSeconds(1), 0);
        jobs.cluster.advance(Duration.ofSeconds(11));

        assertThat(jobs.done).hasSize(160);
    }

    @Test
    void aJobSentWhileItsLinkIsReleasedRunsOnceOnAWorkerThatStops() {
        JobCluster jobs = new JobCluster(8, builder -> builder.latency(Duration.ofMillis(100), Duration.ZERO)
                .settings(NodeSettings.defaults()
                        .withOverlay(overlay -> overlay.withMaxPeers(6).withViews(views -> views.withViews(3, 8)))));
        jobs.cluster.advance(Duration.ofSeconds(30));
        int worker = IntStream.range(1, 8)
                .filter(member -> jobs.cluster.node(0).links().stream()
                        .noneMatch(link -> link.peer().origin().equals(jobs.cluster.origin(member))))
                .findFirst()
                .orElseThrow();
        jobs.work(job -> jobs.sleep(Duration.ofSeconds(job.value().equals("long") ? 5 : 0)), worker);
        jobs.await(jobs.queue(0).send("short"));
        jobs.cluster.advance(Duration.ofMillis(12_500)); // both ends have released the link, which is still open

        jobs.queue(0).send("long").subscribe();
        jobs.until(() -> jobs.runs.size() == 2);
        jobs.cluster.stop(worker);
        jobs.work(Duration.ZERO, 0);
        jobs.cluster.advance(Duration.ofSeconds(15));

        assertThat(jobs.started()).containsExactly("short", "long");
    }

    @Test
    void theOrderOfAKeyHoldsAcrossARollingRestart() {
        JobCluster jobs = new JobCluster(3);
        jobs.work(JOB, 0, 1, 2);
        List<String> all = new ArrayList<>();

        for (int member = 0; member < 3; member++) {
            WorkQueue<String> queue =
                    jobs.queue(member, QueueOptions.<String>defaults().withKey(job -> 7));
            for (int i = 0; i < 20; i++) {
                all.add(member + "/" + i);
                jobs.await(queue.enqueue(member + "/" + i));
            }
            jobs.stop(member);
            jobs.restart(member);
            jobs.work(JOB, member);
        }
        jobs.settle(2);

        assertThat(jobs.started()).isEqualTo(all);
    }

    @Test
    void withStorageAnAcceptedJobSurvivesTheKillOfAllMembers() {
        JobCluster jobs = new JobCluster(2, builder -> builder.storage(SyncPolicy.EVERY_SECOND));
        jobs.await(jobs.queue(0).enqueue("mail"));

        jobs.cluster.crash(0);
        jobs.cluster.crash(1);
        jobs.cluster.restart(1);
        jobs.restart(0);
        jobs.work(JOB, 1);
        jobs.settle(0);

        assertThat(jobs.started()).containsExactly("mail");
    }

    @Test
    void gracefulRestartsWithStorageMakeNoJobASuspect() {
        JobCluster jobs = new JobCluster(1, builder -> builder.storage(SyncPolicy.EVERY_SECOND));
        jobs.enqueue(0, 10);

        for (int i = 0; i < 5; i++) {
            jobs.stop(0);
            jobs.restart(0);
            jobs.queue(0);
            jobs.cluster.advance(Duration.ofSeconds(10));
        }
        jobs.work(JOB, 0);
        jobs.cluster.advance(JOB.multipliedBy(2));

        assertThat(jobs.done).hasSize(10);
    }

    @Test
    void theLastMemberWithoutStorageWorksOffWhatItCanAndLogsTheRest() {
        JobCluster jobs = new JobCluster(1);
        jobs.work(JOB, 0);
        jobs.enqueue(0, 100);
        jobs.await(jobs.queue(0).enqueue("later", JobOptions.defaults().withDelay(Duration.ofHours(1))));

        List<String> lines = LogLines.of("dev.grapevine.runtime.call.JobReporter", () -> jobs.stop(0));

        assertThat(jobs.done).hasSize(100);
        assertThat(lines).singleElement().asString().contains("'mails' loses up to 1 enqueued jobs and 0 dead letters");
    }

    @ParameterizedTest
    @CsvSource({"0, false", "0, true", "10, false", "150, true", "300, false"})
    void membersThatStopTogetherWithoutStorageWorkOffAllJobs(int millisApart, boolean leaveFirst) {
        JobCluster jobs = new JobCluster(3);
        jobs.work(JOB, 0, 1, 2);
        QueueOptions<String> options = QueueOptions.<String>defaults().withKey(job -> job.endsWith("0") ? "key" : null);
        List<String> all = IntStream.range(0, 200).mapToObj(String::valueOf).toList();
        jobs.await(Flux.range(0, all.size())
                .flatMap(i -> jobs.queue(i % 3, options).enqueue(all.get(i)))
                .then());

        for (int member = 0; member < 3; member++) {
            if (leaveFirst) {
                jobs.await(jobs.cluster.node(member).leave());
            }
            jobs.cluster.stop(member);
            jobs.cluster.advance(Duration.ofMillis(millisApart));
        }
        IntStream.range(0, 3).forEach(jobs::stop);

        assertThat(jobs.done).containsExactlyInAnyOrderElementsOf(all);
    }

    @Test
    void theLastMemberFinishesAJobThatIsEnqueuedAfterItsDrain() {
        JobCluster jobs = new JobCluster(1);
        jobs.work(JOB, 0);
        jobs.await(jobs.cluster.node(0).drain());

        jobs.await(jobs.queue(0).enqueue("late"));
        jobs.stop(0);

        assertThat(jobs.done).containsExactly("late");
    }

    @Test
    void aStaleCopyOfAJobDoesNotSwallowANewOneWithItsId() {
        JobCluster jobs = new JobCluster(2, builder -> builder.storage(SyncPolicy.EVERY_SECOND));
        JobOptions reminder = JobOptions.defaults().withId("cart").withDelay(Duration.ofMinutes(2));
        jobs.await(jobs.queue(0).enqueue("old", reminder));
        jobs.stop(1);
        jobs.await(jobs.queue(0).cancel("cart"));
        jobs.stop(0);

        jobs.restart(1);
        jobs.await(jobs.queue(1).enqueue("new", reminder));
        jobs.restart(0);
        jobs.work(JOB, 0);
        jobs.settle(1);

        assertThat(jobs.started()).containsExactly("new");
        assertThat(jobs.cluster.node(0).queueStats()).isEmpty();
    }

    @Test
    void overdueJobsOfAKeyRunInTheOrderOfTheirDueTimesBeforeNewOnes() {
        JobCluster jobs = new JobCluster(1, builder -> builder.storage(SyncPolicy.EVERY_SECOND));
        QueueOptions<String> ordered = QueueOptions.<String>defaults().withKey(job -> 7);
        Flux<String> delayed = Flux.just("d", "e", "f", "a", "b", "c");
        jobs.await(jobs.queue(0, ordered)
                .enqueueAll(delayed, job -> JobOptions.defaults()
                        .withDelay(Duration.ofSeconds(job.compareTo("d") < 0 ? 10 : 20)))
                .then());
        jobs.cluster.crash(0);
        jobs.cluster.advance(Duration.ofMinutes(1));

        jobs.restart(0);
        jobs.work(JOB, 0);
        jobs.await(jobs.queue(0, ordered).enqueue("g"));
        jobs.settle(0);

        assertThat(jobs.started()).containsExactly("a", "b", "c", "d", "e", "f", "g");
    }

    @Test
    void anInterruptedAttemptDoesNotCountTowardTheMaximum() {
        JobCluster jobs = new JobCluster(2);
        jobs.work(job -> Mono.never(), 0);
        jobs.await(jobs.queue(0, QueueOptions.<String>defaults().withMaxAttempts(2))
                .enqueue("mail"));
        jobs.work(job -> Mono.error(new IllegalStateException()), 1);

        jobs.stop(0);
        jobs.settle(1);

        assertThat(jobs.runs).extracting(run -> run.job().attempt()).containsExactly(1, 2, 3);
    }

    @Test
    void withExpectedMembersAMinorityLeavesTheJobsToTheMajority() {
        JobCluster jobs = new JobCluster(3, builder -> builder.expectedMembers(3));
        jobs.work(JOB, 1, 2);
        jobs.await(jobs.queue(0).enqueue("mail", JobOptions.defaults().withDelay(Duration.ofMinutes(1))));
        jobs.cluster.advance(Duration.ofSeconds(1));

        Partition split = jobs.cluster.partition(Set.of(0, 1), Set.of(2));
        jobs.cluster.advance(Duration.ofMinutes(2));
        split.heal();
        jobs.settle(2);

        assertThat(jobs.runs).extracting(JobCluster.Run::member).containsExactly(1);
    }

    @Test
    void aJobThatCrashesItsOnlyMemberEndsAsTheOnlyDeadLetter() {
        assertOnlyThePoisonDies(new JobCluster(1, builder -> builder.storage(SyncPolicy.EVERY_SECOND)));
    }

    @Test
    void aJobThatCrashesOwnersAndWorkersEndsAsTheOnlyDeadLetter() {
        assertOnlyThePoisonDies(new JobCluster(3));
    }

    private static void assertOnlyThePoisonDies(JobCluster jobs) {
        List<String> innocent = new ArrayList<>(jobs.enqueue(0, 300));
        innocent.remove("5");
        for (int member = 0; member < jobs.cluster.size(); member++) {
            jobs.work(JOB, member);
        }
        int seen = 0;
        int crashes = 0;
        while (jobs.queue(0).stats().dead() == 0 || !new HashSet<>(jobs.done).containsAll(innocent)) {
            assertThat(jobs.cluster.time()).isLessThan(JobCluster.LIMIT);
            int before = seen;
            jobs.cluster.runUntil(() -> jobs.runs.size() > before, Duration.ofSeconds(1));
            JobCluster.Run run = seen < jobs.runs.size() ? jobs.runs.get(seen++) : null;
            if (run != null && run.job().value().equals("5")) {
                crashes++;
                jobs.cluster.crash(run.member());
                jobs.restart(run.member());
                jobs.work(JOB, run.member());
            }
        }
        jobs.settle(0);

        assertThat(crashes).isBetween(3, 4);
        assertThat(jobs.await(jobs.queue(0).deadJobs().collectList()))
                .extracting(DeadJob::value, job -> job.error().contains("it may crash them"))
                .containsExactly(tuple("5", true));
    }
}
