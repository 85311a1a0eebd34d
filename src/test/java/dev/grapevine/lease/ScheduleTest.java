package dev.grapevine.lease;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

@Tag("ci")
class ScheduleTest {

    private static final Duration SOON = ofSeconds(60);
    private static final Duration PERIOD = ofSeconds(10);

    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(3)
            .expectedMembers(3)
            .storage(SyncPolicy.EVERY_SECOND)
            .seed(11)
            .start();

    private final List<Instant> planned = new ArrayList<>();
    private final List<ScheduledRun> reported = new ArrayList<>();
    private Schedule schedule = Schedule.fixedRate(PERIOD);
    private Supplier<Mono<?>> task = Mono::empty;
    private int runner = -1;

    private void start() {
        cluster.onStart((member, node) -> node.leases(Replicas.majority())
                .schedule("task", schedule, (lease, time) -> {
                    planned.add(time);
                    runner = member;
                    return task.get();
                })
                .subscribe(reported::add));
        awaitRuns(1);
    }

    private void awaitRuns(int count) {
        int target = planned.size() + count;
        assertThat(cluster.runUntil(() -> planned.size() >= target, ofHours(2))).isTrue();
    }

    private Supplier<Mono<?>> lasting(Duration duration) {
        return () -> Mono.delay(duration, cluster.scheduler());
    }

    /** Returns the number of periods from the first run to each. */
    private List<Long> periods() {
        return planned.stream()
                .map(time -> Duration.between(planned.get(0), time).dividedBy(PERIOD))
                .toList();
    }

    private void stop(int member) {
        cluster.stop(member);
        cluster.await(cluster.node(member).stop(), SOON);
    }

    @Test
    void aShortTaskRunsOncePerPlannedTimeOnSkewedClocks() {
        cluster.faults().clock(1, ofSeconds(4)).clock(2, ofSeconds(-25));
        start();

        awaitRuns(5);
        cluster.advance(ofSeconds(1));

        assertThat(periods()).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
        assertThat(planned.get(0).toEpochMilli() % PERIOD.toMillis()).isZero();
        assertThat(reported).hasSize(6).allMatch(run -> run.status() == Status.SUCCEEDED);
        assertThat(cluster.node(2).leases(Replicas.majority()).lastRun("task")).contains(reported.get(5));
        assertThat(cluster.node(0).storeStats()).singleElement().matches(store -> store.entries() == 1);
    }

    @Test
    void eachMemberLogsOnceThatTheTaskCannotRunAndOnceThatItCanRunAgain() {
        schedule = Schedule.fixedRate(Duration.ofMinutes(5));
        start();
        cluster.advance(ofSeconds(1));

        List<String> lines = LogLines.withInfo("dev.grapevine.runtime.lease.TaskRunner", () -> {
            cluster.partition(Set.of(0), Set.of(1, 2));
            cluster.crash(2);
            cluster.advance(Duration.ofMinutes(6));
            cluster.heal();
            awaitRuns(1);
            cluster.advance(SOON);
        });

        for (int member = 0; member < 2; member++) {
            String prefix = "/" + cluster.node(member).self().name() + ": ";
            assertThat(lines)
                    .filteredOn(line -> line.contains(prefix))
                    .satisfiesExactly(
                            line -> assertThat(line)
                                    .contains("cannot run the scheduled task 'task', and keeps trying: a majority"),
                            line -> assertThat(line).endsWith("the scheduled task 'task' can run again"));
        }
    }

    @Test
    void aTaskLongerThanItsPeriodRunsTheLatestTimeAndReportsTheOthers() {
        task = lasting(ofSeconds(34));

        List<String> lines = LogLines.of("dev.grapevine.runtime.lease.TaskRunner", () -> {
            start();
            awaitRuns(2);
        });

        assertThat(periods()).containsExactly(0L, 3L, 6L);
        assertThat(reported).extracting(ScheduledRun::skipped).containsExactly(0L, 2L);
        assertThat(lines).hasSize(2).allMatch(line -> line.contains("'task' skipped 2 planned times"));
    }

    @Test
    void aFailedRunIsReportedAndNotRepeated() {
        task = () -> {
            throw new IllegalStateException("broken");
        };
        start();

        awaitRuns(1);

        assertThat(periods()).containsExactly(0L, 1L);
        assertThat(reported.get(0).status()).isEqualTo(Status.FAILED);
    }

    @Test
    void aMemberWhoseRunFailedLetsTheOthersGoFirst() {
        cluster.faults().clock(1, Duration.ofMillis(500));
        task = () -> runner == 1 ? Mono.error(new IllegalStateException("broken")) : Mono.empty();
        start();

        awaitRuns(5);

        assertThat(periods()).containsExactly(0L, 1L, 2L, 3L, 4L, 5L);
        assertThat(reported).extracting(ScheduledRun::status).containsOnlyOnce(Status.FAILED);
    }

    @Test
    @Tag("full")
    void aRunThatHangsIsReportedWhileItRuns() {
        task = Mono::never;
        start();

        List<String> lines =
                LogLines.of("dev.grapevine.runtime.lease.TaskRunner", () -> cluster.advance(ofMinutes(10)));

        assertThat(lines).hasSize(3).allMatch(line -> line.contains("'task' has been running since"));
    }

    @Test
    void aRollingDeployFinishesTheCurrentRunAndMissesNone() {
        task = lasting(ofSeconds(7));
        start();

        for (int round = 0; round < 6; round++) {
            cluster.grow(cluster.size() + 1);
            cluster.await(cluster.node(cluster.size() - 1).ready(), SOON);
            awaitRuns(1);
            stop(runner);
        }

        assertThat(periods())
                .isEqualTo(IntStream.range(0, planned.size())
                        .asLongStream()
                        .boxed()
                        .toList());
        assertThat(reported).hasSameSizeAs(planned).allMatch(run -> run.status() == Status.SUCCEEDED);
    }

    @Test
    void aKilledRunIsReportedLongBeforeTheNextAndNotRepeated() {
        schedule = Schedule.fixedRate(ofMinutes(10));
        task = Mono::never;
        start();

        cluster.crash(runner);
        cluster.advance(ofSeconds(21));

        assertThat(planned).hasSize(1);
        assertThat(reported).singleElement().satisfies(run -> {
            assertThat(run.status()).isEqualTo(Status.INTERRUPTED);
            assertThat(run.member()).isEqualTo("node-" + runner);
            assertThat(run.planned()).isEqualTo(planned.get(0));
        });
    }

    @Test
    void withoutAMajorityNothingRunsAndTheSkippedTimesAreCountedAfterwards() {
        start();
        cluster.advance(ofSeconds(1));

        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.partition(Set.of(1), Set.of(2));
        cluster.advance(ofMinutes(2));
        assertThat(planned).hasSize(1);
        cluster.heal();
        awaitRuns(2);

        long accounted = reported.stream().mapToLong(run -> 1 + run.skipped()).sum();
        assertThat(accounted).isEqualTo(periods().get(2));
    }

    @Test
    void afterAFullRestartTheLatestMissedTimeRunsOnce() {
        start();
        cluster.advance(ofSeconds(1));
        List.of(0, 1, 2).forEach(cluster::stop);
        cluster.advance(ofDays(30));

        List.of(0, 1, 2).forEach(cluster::replace);
        awaitRuns(2);

        assertThat(periods().get(1)).isBetween(259_200L, 259_202L);
        assertThat(periods().get(2)).isEqualTo(periods().get(1) + 1);
        assertThat(reported.get(1).skipped()).isEqualTo(100_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void aChangedScheduleStartsWithItsFirstTimeAfterTheDeploy(boolean isDownAtThatTime) {
        Schedule hourly = Schedule.fixedRate(ofHours(1));
        schedule = hourly;
        start();
        cluster.advance(ofMinutes(30));

        schedule = after -> hourly.next(after.minus(ofMinutes(10))).map(time -> time.plus(ofMinutes(10)));
        for (int member = 0; member < 3; member++) {
            stop(member);
            cluster.replace(member);
            cluster.await(cluster.node(member).ready(), SOON);
        }
        if (isDownAtThatTime) {
            cluster.advance(ofMinutes(1));
            List.of(0, 1, 2).forEach(cluster::stop);
            cluster.advance(ofMinutes(45));
            List.of(0, 1, 2).forEach(cluster::replace);
        }
        awaitRuns(1);

        assertThat(Duration.between(planned.get(0), planned.get(1))).isEqualTo(ofMinutes(70));
    }

    @Test
    void aRecordFromAClockFarAheadIsReportedAndCanBeDropped() {
        start();
        List.of(0, 1, 2).forEach(member -> cluster.faults().clock(member, ofDays(365)));
        cluster.advance(ofSeconds(11));
        List.of(0, 1, 2).forEach(member -> cluster.faults().clock(member, Duration.ZERO));
        stop(0);
        int runs = planned.size();

        List<String> lines = LogLines.of("dev.grapevine.runtime.lease.TaskRunner", () -> {
            cluster.grow(4);
            cluster.advance(ofMinutes(1));
        });
        assertThat(planned).hasSize(runs);
        cluster.await(cluster.node(1).dropStore("grapevine.schedules"), SOON);
        cluster.advance(ofSeconds(25));

        assertThat(lines).anyMatch(line -> line.contains("drop the store grapevine.schedules"));
        assertThat(planned.size()).isGreaterThan(runs);
    }

    @Test
    void aScheduleThatDoesNotAdvanceFailsTheSubscription() {
        Mono<Void> runs = cluster.node(0)
                .leases(Replicas.all())
                .schedule("task", Optional::of, (lease, time) -> Mono.empty())
                .then();

        Throwable error = cluster.await(runs.cast(Throwable.class).onErrorResume(Mono::just), SOON);

        assertThat(error).hasMessageContaining("must return a later time");
    }
}
