package dev.grapevine.storage.log;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.queue.DeadJob;
import dev.grapevine.queue.Job;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Opens {@link GoldenDirectory#RELEASE_0_4}. Its jobs and once-only names date from the first 15 seconds. */
@NullMarked
@Tag("ci")
class GoldenJobsAndLeasesTest {

    private static final Duration MINUTE = ofMinutes(1);
    private static final Headers TENANT = Headers.of("tenant", "acme");

    private final SimulatedCluster cluster = GoldenDirectory.newCluster();

    private Grapevine openAtMinute(int minute) throws IOException {
        return GoldenDirectory.RELEASE_0_4.open(cluster, ofMinutes(minute));
    }

    private void advanceToMinute(int minute) {
        cluster.advance(ofMinutes(minute).minus(cluster.time()));
    }

    private static Instant at(String time) {
        return Instant.parse("2020-01-01T" + time + "Z");
    }

    /** Starts a worker, and returns the live list of its jobs. */
    private List<Job<String>> work(WorkQueue<String> queue) {
        List<Job<String>> jobs = new ArrayList<>();
        cluster.await(queue.work(job -> Mono.fromRunnable(() -> jobs.add(job))), MINUTE);
        return jobs;
    }

    @Test
    void waitingJobsOfAllSendersRunOnceAndACancelledJobDoesNot() throws IOException {
        List<Job<String>> jobs = work(openAtMinute(11).queue("waiting", Codecs.utf8()));
        advanceToMinute(15);

        assertThat(jobs)
                .extracting(Job::id, Job::value, Job::headers, Job::attempt)
                .containsExactlyInAnyOrder(
                        tuple("own", "größe", TENANT, 1),
                        tuple("left", "of a member that left", Headers.EMPTY, 1),
                        tuple("crashed", "of a member that crashed", Headers.EMPTY, 1),
                        tuple("9776b948197e2a59000000000001", "with a generated id", Headers.EMPTY, 1));
    }

    @Test
    void jobsWithOneKeyRunInOrderAndOneAtATime() throws IOException {
        WorkQueue<String> queue = openAtMinute(11).queue("keyed", Codecs.utf8());
        List<String> events = new ArrayList<>();
        queue.work(job -> Mono.delay(Duration.ofSeconds(10), cluster.scheduler())
                        .doFirst(() -> events.add(job.value()))
                        .doOnNext(tick -> events.add("done")))
                .subscribe();
        advanceToMinute(15);

        assertThat(events).containsExactly("step 1", "done", "step 2", "done", "step 3", "done");
    }

    @Test
    void aDelayedJobRunsAtItsOriginalTime() throws IOException {
        List<Job<String>> jobs = work(openAtMinute(55).queue("delayed", Codecs.utf8()));

        advanceToMinute(60);
        assertThat(jobs).isEmpty();
        advanceToMinute(61);
        assertThat(jobs).extracting(Job::id, Job::value).containsExactly(tuple("reminder", "after an hour"));
    }

    @Test
    void aFailedJobKeepsItsBackoffAndItsAttempts() throws IOException {
        WorkQueue<String> queue = openAtMinute(115).queue("retrying", Codecs.utf8());
        List<Job<String>> jobs = work(queue);

        advanceToMinute(120);
        assertThat(queue.stats().retrying()).isOne();
        assertThat(jobs).isEmpty();
        advanceToMinute(151); // two hours, and up to a quarter of jitter
        assertThat(jobs).extracting(Job::value, Job::attempt).containsExactly(tuple("failed once", 2));
    }

    @Test
    void aDeadJobKeepsItsDetailsAndRunsOnlyWhenRetried() throws IOException {
        WorkQueue<String> queue = openAtMinute(11).queue("dead", Codecs.utf8());
        List<Job<String>> jobs = work(queue);
        advanceToMinute(15);

        DeadJob<String> dead = cluster.await(queue.deadJobs().single(), MINUTE);
        assertThat(dead)
                .returns("bounce", DeadJob::id)
                .returns("undeliverable", DeadJob::value)
                .returns(TENANT, DeadJob::headers)
                .returns(2, DeadJob::attempts)
                .returns("IllegalStateException: broken", DeadJob::error)
                .returns(at("00:00:13.436"), DeadJob::enqueuedAt)
                .returns(at("00:00:14.657"), DeadJob::failedAt);
        assertThat(jobs).isEmpty();

        assertThat(cluster.await(queue.retry("bounce"), MINUTE)).isTrue();
        advanceToMinute(16);
        assertThat(jobs).extracting(Job::value).containsExactly("undeliverable");
    }

    @Test
    void onceOnlyNamesStayUsedUntilTheirOriginalDeadlines() throws IOException {
        assertThat(unusedNamesAtMinute(59)).containsExactly("reset");
        assertThat(unusedNamesAtMinute(61)).containsExactly("reset", "hour");
    }

    private List<String> unusedNamesAtMinute(int minute) throws IOException {
        Leases leases = openAtMinute(minute).leases(Replicas.all());
        return List.of("reset", "hour", "day").stream()
                .filter(name -> Boolean.TRUE.equals(cluster.await(leases.once(name, ofDays(1)), MINUTE)))
                .toList();
    }

    @Test
    void tasksKeepTheirLastRuns() throws IOException {
        Leases leases = openAtMinute(11).leases(Replicas.all());

        assertThat(List.of("succeeded", "failed", "running"))
                .map(task -> leases.lastRun(task).orElseThrow())
                .extracting(ScheduledRun::planned, ScheduledRun::started, ScheduledRun::member, ScheduledRun::status)
                .containsExactly(
                        tuple(at("00:10:00"), at("00:10:00.012"), "node-1", Status.SUCCEEDED),
                        tuple(at("00:10:00"), at("00:10:00.010"), "node-1", Status.FAILED),
                        tuple(at("00:10:00"), at("00:10:00.012"), "node-1", Status.RUNNING));
    }

    @Test
    void aTaskRunsTheLatestTimeThatItMissedAndCountsTheOthers() throws IOException {
        List<ScheduledRun> runs = new ArrayList<>();
        openAtMinute(41)
                .leases(Replicas.all())
                .schedule("succeeded", Schedule.fixedRate(ofMinutes(10)), (lease, planned) -> Mono.empty())
                .subscribe(runs::add);
        advanceToMinute(45);

        assertThat(runs)
                .extracting(ScheduledRun::planned, ScheduledRun::skipped)
                .containsExactly(tuple(at("00:40:00"), 2L));
    }

    /** Tokens also rise with the clock, so only a clock behind the stored claim shows that the claim was read. */
    @Test
    void aNewHolderGetsAHigherTokenThanTheStoredOne() throws IOException {
        Leases leases = openAtMinute(9).leases(Replicas.all());

        Long token = cluster.await(leases.run("leader", MINUTE, lease -> Mono.just(lease.token())), MINUTE);

        assertThat(cluster.time()).isLessThan(ofMinutes(9).plusSeconds(50));
        assertThat(token).isGreaterThan(1_577_837_390_013_000L);
    }
}
