package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.lease.Lease;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("ci")
class LeaseSimulationTest {

    private record FixedLease(String name, long token, boolean isValid) implements Lease {}

    private final List<String> violations = new ArrayList<>();
    private final LeaseChecker checker = new LeaseChecker(violations::add);

    @Test
    void aMajorityKeepsThePromisesThroughPartitionsPausesCrashesAndDeploys() {
        Seeds.run("LeaseSimulationTest", 1_000, seed -> new LeaseScenario(seed, Replicas.majority(), true).run());
    }

    @Test
    void aMajorityOfFewExpectedMembersKeepsThePromisesWithoutPartitions() {
        Seeds.run("LeaseSimulationTest", 100, seed -> new LeaseScenario(seed, Replicas.majority(), false).run());
    }

    @Test
    void allKeepsThePromisesWithoutPartitions() {
        Seeds.run("LeaseSimulationTest", 100, seed -> new LeaseScenario(seed, Replicas.all(), false).run());
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTIAL", "CROSSING"})
    @Tag("full")
    void aMajorityKeepsThePromisesBeyondAFullMesh(OverlayMode mode) {
        Seeds.run("LeaseSimulationTest", 20, seed -> new LeaseScenario(seed, Replicas.majority(), true, mode).run());
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTIAL", "CROSSING"})
    @Tag("full")
    void allKeepsThePromisesBeyondAFullMesh(OverlayMode mode) {
        Seeds.run("LeaseSimulationTest", 10, seed -> new LeaseScenario(seed, Replicas.all(), false, mode).run());
    }

    @Test
    void theCheckerFailsForAllInAPartition() {
        assertThatThrownBy(() -> {
                    for (long seed = 1; seed <= 20; seed++) {
                        new LeaseScenario(seed, Replicas.all(), true).run();
                    }
                })
                .isInstanceOf(SimulationFailure.class)
                .hasMessageFindingMatch("two valid leases|the token has not risen|two callers|follows that");
    }

    @Test
    void theCheckerFindsTwoHoldersAFallingTokenAndWorkThatWasNotCancelled() {
        checker.began(new FixedLease("a", 2, true), () -> true);
        checker.began(new FixedLease("a", 1, true), () -> true);

        assertThat(violations)
                .satisfiesExactly(
                        first -> assertThat(first).startsWith("two valid leases"),
                        second -> assertThat(second).startsWith("the token has not risen"),
                        third -> assertThat(third).contains("was not cancelled"));
    }

    @Test
    void theCheckerFindsRepeatedAndSkippedRunsAndWrongAnswersOfOnce() {
        checker.ran(Instant.ofEpochSecond(1));
        checker.ran(Instant.ofEpochSecond(3));
        checker.ran(Instant.ofEpochSecond(3));
        checker.checkSkips(Duration.ofSeconds(1));
        List.of(false, true, true).forEach(isFirst -> checker.answered("a", isFirst));

        assertThat(violations)
                .containsExactly(
                        "the run for 1970-01-01T00:00:03Z follows that for 1970-01-01T00:00:03Z",
                        "the run for 1970-01-01T00:00:02Z was skipped without a report",
                        "a caller was not the first for a, although no other was",
                        "two callers were the first for a");
    }
}
