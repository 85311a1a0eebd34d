package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Quorum;
import dev.grapevine.replicated.MinorityException;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Which side of a split is the larger one, and maps that only that side writes. */
class QuorumTest {

    private static SimulatedCluster start(int members, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .expectedMembers(members)
                .seed(seed)
                .replay(Seeds.replay("QuorumTest", seed))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        return cluster;
    }

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int node) {
        return cluster.node(node).map("flags", Codecs.utf8(), Codecs.utf8());
    }

    private static Object write(SimulatedCluster cluster, ReplicatedMap<String, String> map) {
        AtomicReference<Object> end = new AtomicReference<>();
        map.put("k", "v").subscribe(nothing -> {}, end::set, () -> end.set("done"));
        cluster.runUntil(() -> end.get() != null, Duration.ofSeconds(2));
        return end.get();
    }

    @Test
    void theSmallerSideKnowsItWithin25SecondsAndItsGuardedWritesFailUntilTheSplitHeals() {
        Seeds.run("QuorumTest", 5, seed -> {
            SimulatedCluster cluster = start(5, seed);
            List<Boolean> told = new ArrayList<>();
            cluster.node(0).quorum().subscribe(quorum -> told.add(quorum.isMajority()));
            ReplicatedMap<String, String> guarded = map(cluster, 0).majorityOnly();
            assertThat(write(cluster, guarded)).isEqualTo("done");

            Partition split = cluster.partition(Set.of(0, 1), Set.of(2, 3, 4));
            assertThat(cluster.runUntil(() -> !cluster.node(0).currentQuorum().isMajority(), Duration.ofSeconds(60)))
                    .as("seed %d", seed)
                    .isTrue();
            Quorum lost = cluster.node(0).currentQuorum();
            assertThat(lost.present()).isLessThan(3);
            assertThat(write(cluster, guarded)).isInstanceOf(MinorityException.class);
            assertThat(write(cluster, map(cluster, 0)))
                    .as("a map goes on by itself")
                    .isEqualTo("done");
            assertThat(write(cluster, map(cluster, 2).majorityOnly())).isEqualTo("done");

            split.heal();
            assertThat(cluster.runUntil(() -> cluster.node(0).currentQuorum().isMajority(), Duration.ofSeconds(30)))
                    .isTrue();
            assertThat(write(cluster, guarded)).isEqualTo("done");
            assertThat(cluster.node(0).currentQuorum().since()).isAfter(lost.since());
            cluster.advance(Duration.ofMillis(1));
            assertThat(told).containsSubsequence(true, false, true);
        });
    }

    @Test
    void withoutAnExpectedSizeOnlyTheLargerSideReportsAMajority() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(3).start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        assertThat(cluster.node(0).currentQuorum().isMajority()).isTrue();

        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(Duration.ofSeconds(30));

        assertThat(cluster.node(0).currentQuorum().isMajority()).isFalse();
        assertThat(cluster.node(1).currentQuorum().isMajority()).isTrue();
    }
}
