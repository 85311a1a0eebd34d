package dev.grapevine.runtime.lease;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.lease.Leases;
import dev.grapevine.lease.Schedule;
import dev.grapevine.lease.ScheduledRun;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.lease.TaskOptions;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.support.ScheduledTask;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("ci")
class FixedDelayTest {

    private static final Duration DELAY = ofMinutes(1);
    private static final Duration RUN = ofSeconds(7);

    /** Covers the acquisition of the lease. */
    private static final Duration SLACK = ofMillis(50);

    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(3)
            .expectedMembers(3)
            .storage(SyncPolicy.EVERY_SECOND)
            .seed(11)
            .start();

    private final List<Duration> starts = new ArrayList<>();

    /** For each run but the first, the time since the latest end. */
    private final List<Duration> gaps = new ArrayList<>();

    private final List<Instant> planned = new ArrayList<>();
    private final List<ScheduledRun> reported = new ArrayList<>();
    private Schedule schedule = Schedule.fixedDelay(DELAY);
    private TaskOptions options = TaskOptions.defaults();
    private Supplier<Mono<?>> task = () -> Mono.delay(RUN, cluster.scheduler());
    private Duration end = Duration.ZERO;
    private int runner = -1;

    private Leases leases(int member) {
        return cluster.node(member).leases(Replicas.majority());
    }

    private Disposable schedule(int member) {
        return leases(member)
                .schedule("task", schedule, options, (lease, time) -> {
                    if (!starts.isEmpty()) {
                        gaps.add(cluster.time().minus(end));
                    }
                    starts.add(cluster.time());
                    planned.add(time);
                    runner = member;
                    return task.get().then().doOnTerminate(() -> end = cluster.time());
                })
                .subscribe(reported::add);
    }

    private void start() {
        cluster.onStart((member, node) -> schedule(member));
        awaitStarts(1);
    }

    private void awaitStarts(int count) {
        assertThat(cluster.runUntil(() -> starts.size() == count, ofMinutes(15)))
                .isTrue();
    }

    private void awaitReports(int count) {
        assertThat(cluster.runUntil(() -> reported.size() == count, ofMinutes(5)))
                .isTrue();
    }

    private void assertGaps(Duration delay) {
        assertThat(gaps).isNotEmpty().allSatisfy(gap -> assertThat(gap).isBetween(delay, delay.plus(SLACK)));
    }

    @Test
    void failuresAreCountedAcrossMembersUntilARunSucceeds() {
        task = () -> Mono.delay(RUN, cluster.scheduler())
                .then(Mono.defer(
                        () -> starts.size() == 4 ? Mono.empty() : Mono.error(new IllegalStateException("down"))));
        Disposable first = schedule(0);
        assertThat(cluster.runUntil(() -> reported.size() == 2, ofMinutes(10))).isTrue();
        first.dispose();
        schedule(1);

        assertThat(cluster.runUntil(() -> starts.size() == 3, ofMinutes(10))).isTrue();
        assertThat(leases(1).lastRun("task").orElseThrow().failures()).isEqualTo(2);
        assertThat(cluster.runUntil(() -> reported.size() == 5, ofMinutes(10))).isTrue();

        assertThat(reported).extracting(ScheduledRun::failures).containsExactly(1, 2, 3, 0, 1);
        assertThat(reported.get(3).lastError()).isEmpty();
        cluster.crash(1);
        assertThat(leases(2).lastRun("task").orElseThrow().lastError()).isEqualTo("IllegalStateException: down");
    }

    @Test
    void theFirstRunStartsAtOnceOnOneMember() {
        cluster.awaitMembership(DELAY);
        cluster.advance(ofSeconds(15));
        Duration before = cluster.time();

        start();
        cluster.advance(DELAY);

        assertThat(starts).singleElement().satisfies(start -> assertThat(start).isLessThan(before.plusSeconds(1)));
    }

    @ParameterizedTest
    @CsvSource({"100, 0", "100, 730", "1000, 30", "15000, 40000"})
    void eachRunStartsTheDelayAfterTheEndOfTheLast(long delayMillis, long runMillis) {
        schedule = Schedule.fixedDelay(ofMillis(delayMillis));
        task = () -> Mono.delay(ofMillis(runMillis), cluster.scheduler());

        start();
        awaitStarts(12);

        assertGaps(ofMillis(delayMillis));
        assertThat(reported).allMatch(run -> run.skipped() == 0);
    }

    @Test
    void theDelayAlsoFollowsAFailedRun() {
        task = () -> Mono.delay(RUN, cluster.scheduler()).then(Mono.error(new IllegalStateException("broken")));

        start();
        awaitStarts(3);

        assertGaps(DELAY);
        assertThat(reported).extracting(ScheduledRun::status).containsExactly(Status.FAILED, Status.FAILED);
    }

    @Test
    void aRollingDeployNeitherShortensNorRestartsTheDelay() {
        start();

        for (int round = 1; round <= 3; round++) {
            int member = runner;
            cluster.stop(member);
            cluster.await(cluster.node(member).stop(), DELAY);
            cluster.replace(member);
            awaitStarts(round + 1);
        }

        assertGaps(DELAY);
    }

    @Test
    void afterACrashTheDelayCountsFromTheReportOfTheInterruption() {
        task = Mono::never;
        start();

        cluster.crash(runner);
        awaitReports(1);
        end = cluster.time();
        awaitStarts(2);

        assertGaps(DELAY);
        assertThat(reported).extracting(ScheduledRun::status).containsExactly(Status.INTERRUPTED);
    }

    @Test
    void anInterruptedRunIsRepeatedAlthoughItHasOutlastedTheDelay() {
        schedule = Schedule.fixedDelay(ofSeconds(1));
        options = options.withMaxRepeats(1);
        task = Mono::never;
        start();
        cluster.advance(RUN);

        cluster.crash(runner);
        awaitStarts(2);

        assertThat(planned).containsOnly(planned.get(0));
        assertThat(reported).isEmpty();
    }

    @Test
    void aManualRunRestartsTheDelay() {
        start();
        cluster.advance(ofSeconds(30));

        cluster.await(leases((runner + 1) % 3).runNow("task").then(), DELAY);
        gaps.clear();
        awaitStarts(3);

        assertGaps(DELAY);
    }

    @Test
    void aManualRunOnAClockThatIsBehindDoesNotHideTheFollowingRuns() {
        schedule = Schedule.fixedDelay(ofSeconds(5));
        task = Mono::empty;
        start();
        awaitReports(1);
        cluster.faults().clock(1, ofSeconds(-25));

        cluster.await(leases(1).runNow("task").then(), DELAY);
        awaitStarts(5);

        assertThat(planned).isSorted().doesNotHaveDuplicates();
        assertThat(gaps.subList(2, 4)).allMatch(gap -> gap.compareTo(ofSeconds(5)) >= 0);
    }

    @Test
    void aRunThatBecameDueDuringAnOutageStartsOnceAndIsNeverTooLate() {
        options = options.withMaxLateness(ofSeconds(1));
        start();
        awaitReports(1);
        List.of(0, 1, 2).forEach(cluster::stop);
        cluster.advance(ofHours(5));
        Duration restart = cluster.time();

        List<String> lines = LogLines.of(TaskRunner.class.getName(), () -> {
            List.of(0, 1, 2).forEach(cluster::replace);
            cluster.advance(ofSeconds(30));
        });

        assertThat(starts).hasSize(2).last().matches(start -> start.compareTo(restart) > 0);
        assertThat(planned.get(1)).isAfter(planned.get(0).plus(ofHours(5)));
        assertThat(reported).extracting(ScheduledRun::skipped).containsExactly(0L, 0L);
        assertThat(lines).noneMatch(line -> line.contains("skip"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rate", "shorter", "longer"})
    void aDelayThatReplacesAnotherScheduleCountsFromItsLastRun(String former) {
        schedule = former.equals("rate")
                ? Schedule.fixedRate(ofSeconds(30))
                : Schedule.fixedDelay(former.equals("shorter") ? ofSeconds(5) : ofHours(5));
        Disposable old = schedule(0);
        awaitReports(1);
        cluster.advance(ofSeconds(1));
        old.dispose();

        schedule = Schedule.fixedDelay(DELAY);
        schedule(1);
        awaitStarts(2);

        assertGaps(DELAY);
    }

    @Test
    void aRunThatWasRecordedWithoutItsEndEndsWhenItIsFound() {
        cluster.awaitMembership(DELAY);
        Instant past = Instant.ofEpochSecond(1_000);
        TaskRecord old = new TaskRecord(past, past.plusSeconds(1), past, "old", Status.FAILED, 0, 1, 0, null, 0, "");
        cluster.await(
                cluster.node(0)
                        .map("grapevine.schedules", TaskRecord.CODEC)
                        .put("t4:task/1", old, Replicas.all(), DELAY),
                DELAY);
        cluster.advance(ofSeconds(15));
        Duration found = cluster.time();

        start();

        assertThat(starts.get(0).minus(found)).isBetween(DELAY, DELAY.plusSeconds(1));
    }

    @Test
    void theLongestDelayRunsATaskOnce() {
        schedule = Schedule.fixedDelay(ofMillis(Long.MAX_VALUE));

        start();
        cluster.advance(DELAY);

        assertThat(starts).hasSize(1);
        assertThat(reported).extracting(ScheduledRun::status).containsExactly(Status.SUCCEEDED);
    }

    @Test
    void aLongRunLogsNoWarning() {
        assertThat(warningsOfAnEndlessRun(ofMinutes(5))).isEmpty();
    }

    @Test
    @Tag("full")
    void aRunThatHangsIsReportedAfterADay() {
        assertThat(warningsOfAnEndlessRun(Duration.ofHours(25)))
                .singleElement()
                .asString()
                .contains("'task' has been running since");
    }

    private List<String> warningsOfAnEndlessRun(Duration time) {
        SimulatedCluster lone = SimulatedCluster.builder().members(1).seed(1).start();
        lone.node(0)
                .leases(Replicas.all())
                .schedule("task", schedule, (lease, due) -> Mono.never())
                .subscribe();
        return LogLines.of(TaskRunner.class.getName(), () -> lone.advance(time));
    }

    @Test
    void theReportedNextRunIsNotOverdueUntilARunHasLastedADay() {
        ScheduledTask view = new ScheduledTask("task", schedule, options, leases(0), (lease, time) -> Mono.empty());
        start();
        cluster.advance(ofSeconds(1));
        Instant started = view.lastRun().orElseThrow().started();
        Instant hourLater = started.plus(Duration.ofHours(1));
        Instant dayLater = started.plus(Duration.ofDays(1));
        assertThat(view.nextRun(hourLater)).contains(hourLater.plus(DELAY));
        assertThat(view.nextRun(dayLater.plusSeconds(3_600))).contains(dayLater.plus(DELAY));

        cluster.advance(RUN);

        Instant ended = view.lastRun().flatMap(ScheduledRun::ended).orElseThrow();
        assertThat(Duration.between(started, ended)).isBetween(RUN, RUN.plus(SLACK));
        assertThat(view.nextRun()).contains(ended.plus(DELAY));
    }
}
