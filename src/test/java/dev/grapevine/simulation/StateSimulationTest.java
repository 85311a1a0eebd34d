package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.FaultSchedule.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Majority operations and emptied stores under start-up faults, clock skew, partitions, restarts and deploys. */
class StateSimulationTest {

    private static final Duration DEADLINE = Duration.ofSeconds(90);
    private static final Duration LENGTH = Duration.ofSeconds(12);
    private static final Duration PAUSE = Duration.ofMillis(300);

    @Test
    @Tag("full")
    void confirmedOperationsKeepTheirOrderAndEmptiedStoresStayEmpty() {
        Seeds.run("StateSimulationTest", 100, seed -> new Scenario(seed, OverlayMode.MESH).run());
    }

    @Test
    @Tag("full")
    void majoritiesAndStoredStateHoldThroughSurgesAndStaleDirectories() {
        Seeds.run("StateSimulationTest", 50, seed -> new DeploymentScenario(seed, OverlayMode.MESH).run());
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTIAL", "CROSSING"})
    @Tag("full")
    void confirmedOperationsKeepTheirOrderBeyondAFullMesh(OverlayMode mode) {
        Seeds.run("StateSimulationTest", 10, seed -> new Scenario(seed, mode).run());
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTIAL", "CROSSING"})
    @Tag("full")
    void majoritiesHoldThroughDeploysBeyondAFullMesh(OverlayMode mode) {
        Seeds.run("StateSimulationTest", 10, seed -> new DeploymentScenario(seed, mode).run());
    }

    @Test
    void aRunInWhichTooFewOperationsSucceedFails() {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(2).expectedMembers(2).start();
        ClusterWorkload workload = new ClusterWorkload(cluster);
        cluster.crash(1);
        workload.planState(LENGTH, PAUSE);
        cluster.advance(LENGTH);

        assertThatThrownBy(() -> workload.awaitConvergence(DEADLINE)).hasMessageContaining("only 0 of");
    }

    @Test
    void aRunInWhichAnEmptiedStoreHasItsEntryAgainFails() {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(1).expectedMembers(1).start();
        ClusterWorkload workload = new ClusterWorkload(cluster);
        workload.planState(LENGTH, PAUSE);
        cluster.advance(LENGTH);
        cluster.await(cluster.node(0).set("emptied-set-1", Codecs.utf8()).add("entry"), DEADLINE);

        assertThatThrownBy(() -> workload.awaitConvergence(DEADLINE))
                .hasMessageContaining("read emptied-set-1=entry after a removal");
    }

    private static final class Scenario {
        private static final int[] MAX_SKEW_MILLIS = {5, 2_000, 25_000, 3_600_000};

        private final long seed;
        private final SimulationRandom random;
        private final SimulatedCluster cluster;
        private final ClusterWorkload workload;
        private final List<Integer> shuffled = new ArrayList<>();

        Scenario(long seed, OverlayMode mode) {
            this.seed = seed;
            this.random = SimulationRandom.derive(seed, "scenario");
            int members = mode.members(random.nextInt(3, 6));
            SimulatedClusterBuilder builder = SimulatedCluster.builder()
                    .members(members)
                    .expectedMembers(members)
                    .seed(seed)
                    .encoding(seed % 4 == 0)
                    .latency(Duration.ofMillis(1), upTo(20))
                    .settings(random.nextBoolean() ? NodeSettings.defaults() : Tight.STORES)
                    .replay(Seeds.replay("StateSimulationTest", seed));
            this.cluster = OldCluster.startInSomeSeeds(mode.apply(builder), OldCluster.STATE_WORKLOAD);
            this.workload = new ClusterWorkload(cluster);
            for (int node = 0; node < members; node++) {
                shuffled.add(random.nextInt(node + 1), node);
            }
        }

        void run() {
            int skew = MAX_SKEW_MILLIS[random.nextInt(MAX_SKEW_MILLIS.length)];
            shuffled.forEach(node -> cluster.faults().clock(node, upTo(2 * skew).minusMillis(skew)));
            disturbStart(random.nextInt(cluster.size()));
            workload.planState(LENGTH, PAUSE);
            cluster.advance(LENGTH);
            cluster.awaitMembership(DEADLINE);

            workload.planState(LENGTH, PAUSE);
            Duration end = cluster.time().plus(LENGTH);
            switch ((int) (seed % 3)) {
                case 0 -> rollDuringPartition();
                case 1 -> restartWhileAHolderIsUnreachable();
                default -> cluster.play(FaultSchedule.random(seed, cluster.size(), LENGTH, EnumSet.allOf(Kind.class)));
            }
            cluster.runUntil(() -> cluster.time().compareTo(end) > 0, LENGTH);
            cluster.heal();
            shuffled.forEach(cluster::restart);
            workload.awaitConvergence(DEADLINE);
            assertThat(workload.operations()).isGreaterThan(50);
        }

        private void rollDuringPartition() {
            cluster.advance(upTo(4_000));
            Set<Integer> minority = minority();
            isolate(minority);
            cluster.advance(upTo(20_000));
            workload.planState(LENGTH.multipliedBy(2), Duration.ofSeconds(1));
            for (int rounds = random.nextInt(2, 4); rounds > 0; rounds--) {
                for (int node : allBut(minority)) {
                    cluster.stop(node);
                    cluster.await(cluster.node(node).stop(), DEADLINE);
                    cluster.advance(upTo(1_000));
                    restart(node);
                    cluster.await(cluster.node(node).ready(), Duration.ofMinutes(3));
                    cluster.advance(upTo(2_000));
                }
            }
        }

        /** Leaves a majority of members that either missed the latest writes or lost them. */
        private void restartWhileAHolderIsUnreachable() {
            cluster.advance(upTo(2_000));
            Partition lagging = isolate(minority());
            cluster.advance(upTo(4_000));
            int holder = shuffled.get(cluster.size() - 1);
            if (random.nextBoolean()) {
                cluster.stall(holder, upTo(8_000));
            } else {
                isolate(Set.of(holder));
            }
            // One reachable member survives: if none did, the others could not tell their restart from a new cluster.
            List<Integer> crashed = shuffled.subList(random.nextInt(1, cluster.size() - 1), cluster.size() - 1);
            crashed.forEach(cluster::crash);
            lagging.heal();
            crashed.forEach(this::restart);
            workload.planState(LENGTH, Duration.ofSeconds(1));
            cluster.advance(LENGTH);
        }

        private void restart(int node) {
            cluster.restart(node);
            disturbStart(node);
        }

        private void disturbStart(int node) {
            switch (random.nextInt(6)) {
                case 0 -> cluster.stall(node, upTo(1_000));
                case 1, 2 -> {
                    Partition partition = isolate(Set.of(node));
                    cluster.play(new FaultSchedule().at(upTo(1_000), faults -> partition.heal()));
                }
                default -> {}
            }
        }

        private Partition isolate(Set<Integer> nodes) {
            return random.nextBoolean()
                    ? cluster.partition(nodes, allBut(nodes))
                    : cluster.faults().reject(nodes, allBut(nodes));
        }

        private Set<Integer> minority() {
            return new TreeSet<>(shuffled.subList(0, 1 + random.nextInt((cluster.size() - 1) / 2)));
        }

        private Set<Integer> allBut(Set<Integer> nodes) {
            Set<Integer> others = new TreeSet<>(shuffled);
            others.removeAll(nodes);
            return others;
        }

        private Duration upTo(int millis) {
            return Duration.ofMillis(1L + random.nextInt(millis));
        }
    }
}
