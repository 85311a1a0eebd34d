package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.lease.Lease;
import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LeaseSimulationTest {

    private record FixedLease(String name, long token, boolean isValid) implements Lease {}

    private final List<String> violations = new ArrayList<>();
    private final LeaseChecker checker = new LeaseChecker(violations::add);

    @Test
    void aMajorityKeepsThePromisesThroughPartitionsPausesCrashesAndDeploys() {
        Seeds.run("LeaseSimulationTest", 1_000, seed -> new LeaseScenario(seed, Replicas.majority(), true).run());
    }

    @Test
    void allKeepsThePromisesWithoutPartitions() {
        Seeds.run("LeaseSimulationTest", 100, seed -> new LeaseScenario(seed, Replicas.all(), false).run());
    }

    @Test
    void theCheckerFindsTwoHoldersUnderAllInAPartition() {
        assertThatThrownBy(() -> {
                    for (long seed = 1; seed <= 20; seed++) {
                        new LeaseScenario(seed, Replicas.all(), true).run();
                    }
                })
                .isInstanceOf(SimulationFailure.class)
                .hasMessageContaining("two valid leases");
    }

    @Test
    void theCheckerFindsAFallingTokenAndWorkThatWasNotCancelled() {
        checker.began(new FixedLease("a", 2, false), () -> true);
        checker.began(new FixedLease("a", 1, true), () -> true);

        assertThat(violations)
                .satisfiesExactly(
                        first -> assertThat(first).startsWith("the token has not risen"),
                        second -> assertThat(second).contains("was not cancelled"));
    }

    @Test
    void theCheckerFindsRepeatedAndSkippedRunsAndASecondFirstCaller() {
        checker.ran(Instant.ofEpochSecond(1));
        checker.ran(Instant.ofEpochSecond(3));
        checker.ran(Instant.ofEpochSecond(3));
        checker.checkSkips(Duration.ofSeconds(1));
        checker.wasFirst("a");
        checker.wasFirst("a");

        assertThat(violations)
                .containsExactly(
                        "the run for 1970-01-01T00:00:03Z follows that for 1970-01-01T00:00:03Z",
                        "the run for 1970-01-01T00:00:02Z was skipped without a report",
                        "two callers were the first for a");
    }
}
