package dev.grapevine.storage.log;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.Grapevine;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.queue.JobInfo;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Opens {@link GoldenDirectory#RELEASE_0_7}. */
@NullMarked
@Tag("ci")
class GoldenFailuresTest {

    private final SimulatedCluster cluster = GoldenDirectory.newCluster();

    private Grapevine open() throws IOException {
        return GoldenDirectory.RELEASE_0_7.open(cluster, ofMinutes(32));
    }

    private static Instant at(String time) {
        return Instant.parse("2020-01-01T" + time + "Z");
    }

    @Test
    void taskRunsKeepTheirEndsFailuresAndErrors() throws IOException {
        Leases leases = open().leases(Replicas.all());
        String error = "IllegalStateException: größe at 2020-01-01T00:30:00Z; caused by IOException: disk full";

        assertThat(List.of("delayed", "failing", "recovered", "running"))
                .map(task -> leases.lastRun(task).orElseThrow())
                .extracting(ScheduledRun::status, ScheduledRun::ended, ScheduledRun::failures, ScheduledRun::lastError)
                .containsExactly(
                        tuple(Status.SUCCEEDED, Optional.of(at("00:20:06.285")), 0, ""),
                        tuple(Status.FAILED, Optional.of(at("00:30:05.013")), 3, error),
                        tuple(Status.SUCCEEDED, Optional.of(at("00:30:05.013")), 0, ""),
                        tuple(Status.RUNNING, Optional.empty(), 2, "IllegalStateException: broken"));
    }

    @Test
    void aFixedDelayCountsFromTheStoredEnd() throws IOException {
        List<ScheduledRun> runs = new ArrayList<>();
        open().leases(Replicas.all())
                .schedule("delayed", Schedule.fixedDelay(ofMinutes(20)), (lease, planned) -> Mono.empty())
                .subscribe(runs::add);
        cluster.advance(ofMinutes(10));

        // Due at 00:40:06.285. Such a run is planned when it has its lease, which takes a millisecond.
        assertThat(runs).extracting(ScheduledRun::planned).containsExactly(at("00:40:06.286"));
    }

    @Test
    void retryingJobsKeepTheirErrors() throws IOException {
        Mono<List<JobInfo>> retrying = open().queueAdmin("retrying").jobs(JobInfo.State.RETRYING);

        assertThat(cluster.await(retrying, ofMinutes(1)))
                .extracting(JobInfo::id, JobInfo::attempts, JobInfo::time, JobInfo::error)
                .containsExactly(
                        tuple("long", 1, at("02:17:55.126"), "IllegalStateException: " + "x".repeat(94) + "..."),
                        tuple("short", 1, at("02:23:23.887"), "IllegalStateException: größe"));
    }
}
