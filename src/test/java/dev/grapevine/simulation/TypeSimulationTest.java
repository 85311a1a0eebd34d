package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.FaultSchedule.Kind;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Data types of whole nodes through loss, crashes and partitions. */
@Tag("full")
class TypeSimulationTest {

    private static final Duration LENGTH = Duration.ofSeconds(8);

    @Test
    void afterAnyFaultsAllShowTheSameAndNothingIsLostOrRisesAgain() {
        Seeds.run("TypeSimulationTest", 40, TypeSimulationTest::run);
    }

    private static void run(long seed) {
        int members = 2 + (int) (seed % 4);
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .settings(seed % 2 == 0 ? NodeSettings.defaults() : Tight.STORES)
                .replay(Seeds.replay("TypeSimulationTest", seed))
                .start();
        ClusterWorkload workload = new ClusterWorkload(cluster);
        cluster.play(FaultSchedule.random(seed, members, LENGTH, EnumSet.of(Kind.LOSS, Kind.PARTITION, Kind.CRASH)));
        workload.planTypes(LENGTH, Duration.ofMillis(20));
        cluster.advance(LENGTH);
        if (seed % 3 == 0) { // long enough for members to be removed, and for what was theirs
            Partition cut = cluster.partition(Set.of(0), Set.of(1));
            workload.planTypes(Duration.ofSeconds(90), Duration.ofSeconds(1));
            cluster.advance(Duration.ofSeconds(90));
            cut.heal();
        }
        cluster.heal();
        workload.awaitConvergence(Duration.ofSeconds(90));
        assertThat(workload.operations()).isGreaterThan(50);
    }
}
