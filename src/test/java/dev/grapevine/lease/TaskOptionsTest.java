package dev.grapevine.lease;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.LogLines;
import dev.grapevine.lease.ScheduledRun.Status;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Repeats, late runs and runs on request. */
@Tag("ci")
class TaskOptionsTest {

    private static final Duration PERIOD = ofMinutes(3);
    private static final TaskOptions REPEATING = TaskOptions.defaults().withMaxRepeats(2);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(3).expectedMembers(3).seed(11).start();
    private final List<Instant> planned = new ArrayList<>();
    private final List<ScheduledRun> reported = new ArrayList<>();
    private final List<Disposable> subscriptions = new ArrayList<>();
    private Supplier<Mono<?>> task = () -> Mono.delay(ofSeconds(30), cluster.scheduler());
    private int runner = -1;

    private Leases leases(int member) {
        return cluster.node(member).leases(Replicas.majority());
    }

    private void schedule(int member, TaskOptions options) {
        subscriptions.add(leases(member)
                .schedule("task", Schedule.fixedRate(PERIOD), options, (lease, time) -> {
                    planned.add(time);
                    runner = member;
                    return task.get();
                })
                .subscribe(reported::add));
    }

    private void start(TaskOptions options) {
        cluster.onStart((member, node) -> schedule(member, options));
        cluster.advance(ofSeconds(15));
    }

    private void awaitStarts(int count) {
        assertThat(cluster.runUntil(() -> planned.size() == count, ofMinutes(4)))
                .isTrue();
    }

    private Throwable failure(Flux<?> call) {
        return cluster.await(call.then().cast(Throwable.class).onErrorResume(Mono::just), PERIOD);
    }

    @Test
    void aRunThatKillsItsMembersIsGivenUpAfterItsRepeats() {
        start(REPEATING);

        for (int start = 1; start <= 3; start++) {
            awaitStarts(start);
            cluster.crash(runner);
            cluster.restart(runner);
        }
        cluster.advance(ofMinutes(1));

        assertThat(planned).hasSize(3).containsOnly(planned.get(0));
        assertThat(reported).extracting(ScheduledRun::status).containsExactly(Status.INTERRUPTED);
    }

    @Test
    void theNewestMemberRepeatsARunAlthoughOthersFindItFirst() {
        task = Mono::never;
        start(REPEATING);
        awaitStarts(1);
        cluster.grow(4);
        cluster.advance(ofSeconds(5));
        subscriptions.get(3).dispose();

        subscriptions.get(runner).dispose();
        cluster.advance(ofSeconds(4));
        schedule(3, REPEATING);
        awaitStarts(2);

        assertThat(runner).isEqualTo(3);
    }

    @Test
    void aFailedRunIsNotRepeatedAndTheHeadStartDoesNotMakeTheNextTooLate() {
        task = () -> Mono.error(new IllegalStateException("broken"));
        schedule(0, REPEATING.withMaxLateness(ofSeconds(1)));

        awaitStarts(1);
        awaitStarts(2);

        assertThat(planned.get(1)).isEqualTo(planned.get(0).plus(PERIOD));
    }

    @ParameterizedTest
    @CsvSource({"0, 2, 600", "2, 0, 600", "2, 2, 5"})
    @Tag("full")
    void aRepeatNeedsTheOptionOnBothMembersAndMustNotBeTooLate(int first, int second, int lateness) {
        schedule(0, TaskOptions.defaults().withMaxRepeats(first));
        awaitStarts(1);
        schedule(1, TaskOptions.defaults().withMaxRepeats(second).withMaxLateness(ofSeconds(lateness)));

        cluster.crash(0);
        cluster.advance(ofMinutes(1));

        assertThat(planned).hasSize(1);
        assertThat(reported).extracting(ScheduledRun::status).containsExactly(Status.INTERRUPTED);
    }

    @Test
    void aLaterPlannedTimeReplacesARepeat() {
        task = Mono::never;
        start(REPEATING);
        awaitStarts(1);
        cluster.advance(PERIOD);

        cluster.crash(runner);
        awaitStarts(2);

        assertThat(planned.get(1)).isEqualTo(planned.get(0).plus(PERIOD));
        assertThat(reported).extracting(ScheduledRun::status).containsExactly(Status.INTERRUPTED);
    }

    @ParameterizedTest
    @CsvSource({"50, 0", "70, 1"})
    @Tag("full")
    void aTaskThatIsSwitchedOnTooLateWaitsForItsNextTime(int secondsLate, int skipped) {
        task = Mono::empty;
        schedule(0, TaskOptions.defaults());
        awaitStarts(1);
        cluster.advance(ofSeconds(1));
        subscriptions.forEach(Disposable::dispose);
        cluster.advance(PERIOD.plusSeconds(secondsLate));

        List<String> lines = LogLines.of("dev.grapevine.runtime.lease.TaskRunner", () -> {
            schedule(1, TaskOptions.defaults().withMaxLateness(ofMinutes(1)));
            awaitStarts(2);
            cluster.advance(ofSeconds(1));
        });

        assertThat(planned.get(1)).isEqualTo(planned.get(0).plus(PERIOD.multipliedBy(1L + skipped)));
        assertThat(reported.get(1).skipped()).isEqualTo(skipped);
        assertThat(lines).filteredOn(line -> line.contains("maxLateness")).hasSize(skipped);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void runNowIsRefusedOnEveryMemberDuringARun(boolean isManual) {
        start(TaskOptions.defaults());
        if (isManual) {
            leases(0).runNow("task").subscribe();
        }
        awaitStarts(1);

        for (int member = 0; member < 3; member++) {
            assertThat(failure(leases(member).runNow("task"))).isInstanceOf(LeaseHeldException.class);
        }
        assertThat(planned).hasSize(1);
    }

    @Test
    void aManualRunOutlastsItsCallerAndDelaysTheScheduledOne() {
        task = () -> Mono.delay(PERIOD, cluster.scheduler());
        start(TaskOptions.defaults());

        ScheduledRun run = cluster.await(leases(1).runNow("task").next(), ofSeconds(1));
        cluster.advance(PERIOD.minusSeconds(1));
        assertThat(planned).containsExactly(run.planned());
        cluster.advance(ofSeconds(3));

        assertThat(reported).extracting(ScheduledRun::status).containsExactly(Status.SUCCEEDED);
        assertThat(Schedule.fixedRate(PERIOD).next(run.planned())).contains(planned.get(1));
    }

    @Test
    void manualRunsFollowEachOtherOnAClockThatIsBehind() {
        task = Mono::empty;
        cluster.faults().clock(1, ofSeconds(-25));
        start(TaskOptions.defaults());
        awaitStarts(1);

        List<ScheduledRun> runs =
                cluster.await(leases(1).runNow("task").repeat(1).collectList(), ofSeconds(5));
        cluster.advance(ofMinutes(1));

        assertThat(runs)
                .extracting(ScheduledRun::status)
                .containsExactly(Status.RUNNING, Status.SUCCEEDED, Status.RUNNING, Status.SUCCEEDED);
        assertThat(planned).hasSize(3).isSorted().doesNotHaveDuplicates();
        assertThat(leases(2).lastRun("task")).contains(runs.get(3));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("full")
    void anInterruptedManualRunFailsItsCallAndIsRepeated(boolean isStopped) {
        start(REPEATING);
        Flux<ScheduledRun> call = leases(0).runNow("task").cache();
        cluster.await(call.next(), PERIOD);

        if (isStopped) {
            cluster.stop(0);
        } else {
            subscriptions.get(0).dispose();
        }

        assertThat(failure(call)).isInstanceOf(LeaseLostException.class);
        awaitStarts(2);
        assertThat(planned.get(1)).isEqualTo(planned.get(0));
    }

    @Test
    @Tag("full")
    void runNowIsRefusedForAnUnknownTaskInAMinorityAndOnANodeThatIsNotRunning() {
        start(TaskOptions.defaults());
        assertThat(failure(leases(0).runNow("other"))).isInstanceOf(IllegalArgumentException.class);

        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.stop(1);

        assertThat(failure(leases(0).runNow("task"))).isInstanceOf(LeaseUnavailableException.class);
        assertThat(failure(leases(1).runNow("task"))).isInstanceOf(LeaseUnavailableException.class);
        StepVerifier.create(Grapevine.builder("new")
                        .bind("127.0.0.1:0")
                        .build()
                        .leases(Replicas.all())
                        .runNow("task"))
                .verifyError(LeaseUnavailableException.class);
        assertThat(planned).isEmpty();
    }
}
