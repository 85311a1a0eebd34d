package dev.grapevine.simulation;

import static dev.grapevine.storage.SyncPolicy.ALWAYS;
import static dev.grapevine.storage.SyncPolicy.EVERY_SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.storage.SyncPolicy;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All data types under crashes, power cuts, disk faults, and restarts with stale, wiped or damaged directories. */
class StorageSimulationTest {

    private record Coverage(int snapshots, int interruptions, boolean damageReported, int restored) {}

    @Test
    @Tag("ci")
    void membersKeepWhatTheirSyncPolicyPromisesAndConverge() {
        Queue<Coverage> runs = new ConcurrentLinkedQueue<>();
        Seeds.run("StorageSimulationTest", 1000, seed -> {
            SyncPolicy policy = seed % 3 == 0 ? EVERY_SECOND : ALWAYS;
            StorageScenario run = new StorageScenario(seed, policy, policy).run();
            runs.add(new Coverage(run.snapshots(), run.interruptions(), run.damageReported(), run.restored()));
        });

        if (runs.size() >= 100) { // not when a seed is replayed
            assertThat(runs).filteredOn(run -> run.snapshots > 0).hasSizeGreaterThan(runs.size() / 3);
            assertThat(runs).filteredOn(run -> run.interruptions > 0).hasSizeGreaterThan(runs.size() / 2);
            assertThat(runs).filteredOn(Coverage::damageReported).hasSizeGreaterThan(runs.size() / 10);
            assertThat(runs).filteredOn(run -> run.restored > 50).hasSizeGreaterThan(runs.size() / 2);
        }
    }

    @ParameterizedTest
    @CsvSource({"NEVER, ALWAYS", "EVERY_SECOND, ALWAYS", "NEVER, EVERY_SECOND"})
    void aWeakerPolicyFailsTheChecksOfAStrongerOne(SyncPolicy used, SyncPolicy promised) {
        assertThatThrownBy(() ->
                        LongStream.rangeClosed(1, 5).forEach(seed -> new StorageScenario(seed, used, promised).run()))
                .isInstanceOf(SimulationFailure.class)
                .hasMessageContaining("has lost");
    }

    @Test
    @Tag("ci")
    void aSeedWithDiskFaultsReplaysExactly() {
        for (long seed = 1; seed <= 3; seed++) {
            assertThat(new StorageScenario(seed, ALWAYS, ALWAYS).run().traceHash())
                    .isEqualTo(new StorageScenario(seed, ALWAYS, ALWAYS).run().traceHash());
        }
    }
}
