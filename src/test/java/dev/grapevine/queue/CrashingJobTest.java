package dev.grapevine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A job that ends its process is kept from the last copy of the cluster's data. */
@Tag("ci")
class CrashingJobTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    @ParameterizedTest
    @CsvSource({"2, 15, false", "2, 420, false", "3, 120, false", "2, 15, true", "2, 420, true", "3, 120, true"})
    @Tag("full")
    void theDataSurvivesUntilTheJobHasEnded(int members, int restartSeconds, boolean isSent) {
        JobCluster jobs = new JobCluster(members);
        SimulatedCluster cluster = jobs.cluster;
        List<Integer> crashed = new ArrayList<>();
        jobs.await(cluster.node(0).map("carts", Codecs.utf8()).put("ada", "apples"));
        cluster.onStart((member, node) -> node.queue("mails", Codecs.utf8())
                .work(job -> {
                    crashed.add(member);
                    jobs.sleep(SECOND).subscribe(due -> cluster.crash(member));
                    jobs.sleep(SECOND.multipliedBy(1 + restartSeconds)).subscribe(due -> cluster.replace(member));
                    return Mono.never();
                })
                .delaySubscription(
                        jobs.sleep(SECOND.multipliedBy(member == 0 ? 2 : 0))) // a sent job ends with its sender
                .subscribe());
        cluster.advance(SECOND);

        (isSent ? jobs.queue(0).send("huge") : jobs.queue(1).enqueue("huge"))
                .onErrorComplete()
                .subscribe();
        cluster.advance(SECOND.multipliedBy((isSent ? 5 : 4) * restartSeconds + 150));

        assertThat(crashed).hasSizeBetween(isSent ? 2 : 4, isSent ? 5 : 4);
        assertDataSurvived(jobs, members, isSent ? 0 : 1);
    }

    /** The bulks and the prefetch hide from the survivors which jobs were running. */
    @ParameterizedTest
    @CsvSource({"1, 1, 0", "1, 5, 0", "1, 5, 700", "4, 1, 0", "4, 5, 0", "4, 5, 700", "16, 5, 700"})
    @Tag("full")
    void aCrashingJobInABacklogEndsAsTheOnlyDeadLetter(int concurrency, int bulks, int millis) {
        for (int seed = 1; seed <= 4; seed++) {
            long chosen = seed;
            JobCluster jobs = new JobCluster(2, builder -> builder.seed(chosen).storage(SyncPolicy.EVERY_SECOND));
            SimulatedCluster cluster = jobs.cluster;
            String poison = String.valueOf(47 * seed);
            jobs.await(Flux.range(0, 200)
                    .map(String::valueOf)
                    .window(200 / bulks)
                    .concatMap(jobs.queue(0)::enqueueAll)
                    .then());
            cluster.onStart((member, node) -> node.queue("mails", Codecs.utf8())
                    .work(concurrency, job -> {
                        if (!job.value().equals(poison)) {
                            return jobs.sleep(Duration.ofMillis(millis));
                        }
                        cluster.scheduler().schedule(() -> cluster.crash(member));
                        jobs.sleep(SECOND.multipliedBy(15)).subscribe(due -> cluster.restart(member));
                        return Mono.never();
                    })
                    .subscribe());

            cluster.advance(Duration.ofMinutes(8));

            assertThat(jobs.await(jobs.queue(0).deadJobs().map(DeadJob::value).collectList()))
                    .as("seed " + seed)
                    .containsExactly(poison);
            assertThat(jobs.queue(0).stats().waiting()).isZero();
        }
    }

    /** A grace period of 10 s is the kill after a failed liveness probe, and one of 30 s lets the shutdown end. */
    @ParameterizedTest
    @CsvSource({"2, 30, 60, false", "2, 10, 15, false", "3, 30, 15, false", "3, 10, 60, false", "2, 30, 60, true"})
    @Tag("full")
    void theDataSurvivesAJobThatShutsItsWorkersDown(int members, int grace, int restartSeconds, boolean isSent) {
        JobCluster jobs = new JobCluster(members);
        List<Integer> ended = submitExitingJob(jobs, grace, ends -> restartSeconds, isSent);

        List<String> lines = LogLines.of(
                "dev.grapevine.runtime.call.JobReporter", () -> jobs.cluster.advance(Duration.ofMinutes(30)));
        jobs.until(() -> IntStream.range(0, members)
                .allMatch(member -> jobs.queue(member).workers().size() == members));

        assertThat(ended).hasSizeBetween(isSent ? 2 : 7, isSent ? 5 : 3 * members + 6);
        assertThat(lines.stream().anyMatch(line -> line.contains("its workers keep shutting down")))
                .isEqualTo(!isSent);
        assertDataSurvived(jobs, members, 0);
    }

    @Test
    @Tag("full")
    void theDataSurvivesAnExitingJobWhileRestartsBackOff() {
        JobCluster jobs = new JobCluster(2);
        List<Integer> ended = submitExitingJob(jobs, 30, ends -> ends <= 2 ? 40 : 420, false);

        jobs.cluster.runUntil(() -> ended.size() == 5, Duration.ofHours(1));
        jobs.await(jobs.cluster.node(ended.get(4)).ready()); // the job can arrive before the data

        assertThat(jobs.cluster.node(ended.get(4)).map("carts", Codecs.utf8()).get("ada"))
                .isEqualTo("apples");
    }

    @ParameterizedTest
    @CsvSource({"2, 30, 60", "2, 10, 15", "3, 30, 15", "3, 10, 60"})
    @Tag("full")
    void aJobThatShutsItsWorkersDownForADayBecomesADeadLetter(int members, int grace, int restartSeconds) {
        JobCluster jobs = new JobCluster(members);
        List<Integer> ended = submitExitingJob(jobs, grace, ends -> restartSeconds, false);

        jobs.cluster.advance(Duration.ofHours(28));

        assertThat(ended).hasSizeBetween(32, 29 + 3 * members);
        assertDataSurvived(jobs, members, 1);
        assertThat(jobs.await(jobs.queue(0).deadJobs().single()).error()).contains("shut down");
    }

    /** Returns the members that the job ends from now on. */
    private static List<Integer> submitExitingJob(
            JobCluster jobs, int grace, IntUnaryOperator restartSeconds, boolean isSent) {
        SimulatedCluster cluster = jobs.cluster;
        List<Integer> ended = new ArrayList<>();
        jobs.await(cluster.node(0).map("carts", Codecs.utf8()).put("ada", "apples"));
        cluster.onStart((member, node) -> node.queue("mails", Codecs.utf8())
                .work(job -> {
                    ended.add(member);
                    jobs.sleep(SECOND).then(node.stop()).subscribe();
                    jobs.sleep(SECOND.multipliedBy(grace)).subscribe(due -> cluster.crash(member));
                    jobs.sleep(SECOND.multipliedBy(grace + restartSeconds.applyAsInt(ended.size())))
                            .subscribe(due -> cluster.replace(member));
                    return Mono.never();
                })
                .delaySubscription(jobs.sleep(SECOND.multipliedBy(member == 0 ? 2 : 0)))
                .subscribe());
        cluster.advance(SECOND);

        (isSent ? jobs.queue(0).send("huge") : jobs.queue(1).enqueue("huge"))
                .onErrorComplete()
                .subscribe();
        return ended;
    }

    private static void assertDataSurvived(JobCluster jobs, int members, int deadLetters) {
        for (int member = 0; member < members; member++) {
            jobs.await(jobs.cluster.node(member).ready());
            assertThat(jobs.cluster.node(member).map("carts", Codecs.utf8()).get("ada"))
                    .isEqualTo("apples");
            assertThat(jobs.queue(member).stats().dead()).isEqualTo(deadLetters);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    @Tag("full")
    void aLongJobCompletesAfterTwelveDeploysInQuickSuccession(int members) {
        JobCluster jobs = new JobCluster(members);
        jobs.work(Duration.ofMinutes(12), IntStream.range(0, members).toArray());
        jobs.await(jobs.queue(0).enqueue("export"));

        for (int deploy = 0; deploy < 12; deploy++) {
            jobs.cluster.advance(Duration.ofMinutes(3));
            for (int member = 0; member < members; member++) {
                jobs.stop(member);
                jobs.restart(member);
                jobs.work(Duration.ofMinutes(12), member);
            }
        }
        jobs.cluster.runUntil(() -> !jobs.done.isEmpty(), Duration.ofMinutes(90));

        assertThat(jobs.done).containsExactly("export");
    }

    /** This looks like the deploy of a single member, but the job may have caused the shutdown. */
    @Test
    void aYoungMemberWithTheLastCopyWaitsAfterAShutdown() {
        JobCluster jobs = new JobCluster(1);
        jobs.work(job -> Mono.never(), 0);
        jobs.cluster.advance(Duration.ofSeconds(60));
        jobs.cluster.grow(2);
        jobs.await(jobs.cluster.node(1).ready());
        jobs.await(jobs.queue(0).enqueue("exit"));
        jobs.until(() -> jobs.runs.size() == 1);
        jobs.work(Duration.ZERO, 1);

        jobs.stop(0);
        jobs.cluster.advance(Duration.ofMinutes(4));
        assertThat(jobs.done).isEmpty();

        jobs.cluster.advance(Duration.ofSeconds(90));
        assertThat(jobs.done).containsExactly("exit");
    }

    @Test
    void theLastMemberRunsOtherJobsImmediatelyAndTheSuspectsAfterTwelveMinutes() {
        JobCluster jobs = new JobCluster(2);
        Duration lostAt = loseWorker(jobs);

        List<String> lines = LogLines.of("dev.grapevine.runtime.call.CallRuntime", () -> {
            jobs.cluster.advance(Duration.ofSeconds(30));
            jobs.await(jobs.queue(0).enqueue("other"));
            jobs.cluster.advance(SECOND);
            assertThat(jobs.done).containsExactly("other");
            jobs.cluster.runUntil(() -> jobs.done.size() == 3, Duration.ofMinutes(15));
        });

        assertThat(jobs.cluster.time().minus(lostAt)).isBetween(Duration.ofSeconds(720), Duration.ofSeconds(750));
        assertThat(lines)
                .singleElement()
                .asString()
                .contains("queue 'mails'", "last copy", "lastCopyTimeout", "grapevine.jobs.last-copy-timeout");
    }

    /** After a crash, the last member would wait for twelve minutes. */
    @Test
    void aKillBetweenTheLeaveAndTheReleaseOfJobsIsNotTheirCrash() {
        JobCluster jobs = new JobCluster(2);
        jobs.work(job -> Mono.never(), 1);
        jobs.await(jobs.queue(1).enqueue("export"));
        jobs.cluster.advance(SECOND);
        jobs.work(Duration.ZERO, 0);

        jobs.await(jobs.cluster.node(1).leave());
        jobs.cluster.crash(1);
        jobs.cluster.advance(Duration.ofSeconds(30));

        assertThat(jobs.done).containsExactly("export");
    }

    @Test
    void aMemberWithStorageDoesNotWait() {
        JobCluster jobs = new JobCluster(2, builder -> builder.storage(SyncPolicy.EVERY_SECOND));
        loseWorker(jobs);

        jobs.cluster.advance(Duration.ofSeconds(30));

        assertThat(jobs.done).containsExactlyInAnyOrder("enqueued", "sent");
    }

    @Test
    void aMemberWhoseDiskIsFullWaits() {
        JobCluster jobs = new JobCluster(2, builder -> builder.storage(SyncPolicy.EVERY_SECOND));
        jobs.cluster.disk(0).capacity(0);
        loseWorker(jobs);

        jobs.cluster.advance(Duration.ofSeconds(30));

        assertThat(jobs.done).isEmpty();
    }

    @Test
    void theLastMemberRunsTheSuspectsBeforeItStops() {
        JobCluster jobs = new JobCluster(2);
        loseWorker(jobs);
        jobs.cluster.advance(Duration.ofSeconds(30));

        jobs.stop(0);

        assertThat(jobs.done).containsExactlyInAnyOrder("enqueued", "sent");
    }

    /** Member 1 crashes while it runs a job of each kind, and member 0 remains as their sender and only worker. */
    private static Duration loseWorker(JobCluster jobs) {
        jobs.work(job -> Mono.never(), 1);
        jobs.await(jobs.queue(0).enqueue("enqueued"));
        jobs.queue(0).send("sent").subscribe();
        jobs.until(() -> jobs.runs.size() == 2);
        jobs.work(Duration.ZERO, 0);
        jobs.cluster.crash(1);
        return jobs.cluster.time();
    }
}
