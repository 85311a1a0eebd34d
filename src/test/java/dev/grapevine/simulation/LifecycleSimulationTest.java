package dev.grapevine.simulation;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@NullMarked
@Tag("ci")
class LifecycleSimulationTest {

    @ParameterizedTest
    @EnumSource
    void aFaultInAnyPhaseLosesOnlyWhatNoReachableMemberHad(LifecycleScenario.Phase phase) {
        Seeds.run("LifecycleSimulationTest", LifecycleScenario.CELLS, seed -> new LifecycleScenario(phase, seed).run());
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTIAL", "CROSSING"})
    void aFaultBeyondAFullMeshLosesOnlyWhatNoReachableMemberHad(OverlayMode mode) {
        LifecycleScenario.Phase[] phases = LifecycleScenario.Phase.values();
        Seeds.run("LifecycleSimulationTest", LifecycleScenario.CELLS, seed -> new LifecycleScenario(
                        phases[(int) (seed % phases.length)], seed, mode)
                .run());
    }

    @Test
    void aJoinerThatCompletesAfterItsTimeoutRepeatsItsEarlyRemovals() {
        new LifecycleScenario(LifecycleScenario.Phase.SYNCING, 48).run();
    }

    @Test
    void aKillBetweenTheLeaveAndTheReleaseOfJobsIsNotTheirCrash() {
        new LifecycleScenario(LifecycleScenario.Phase.LEAVE_ANNOUNCED, 127).run();
    }
}
