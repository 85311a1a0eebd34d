package dev.grapevine.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Origin;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@NullMarked
@Tag("ci")
class UncleanShutdownTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final List<Integer> ALL = List.of(0, 1, 2);

    private final List<Origin> reported = new ArrayList<>();

    private SimulatedCluster start(SyncPolicy policy) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(ALL.size())
                .seed(1)
                .storage(policy)
                .observers(member -> new GrapevineObserver() {
                    @Override
                    public void uncleanShutdownDetected(Origin previous) {
                        reported.add(previous);
                    }
                })
                .start();
        cluster.awaitMembership(LIMIT);
        return cluster;
    }

    private static void restart(SimulatedCluster cluster, List<Integer> members) {
        members.forEach(cluster::restart);
        cluster.awaitMembership(LIMIT);
    }

    private static void stop(SimulatedCluster cluster, List<Integer> members) {
        members.forEach(cluster::stop);
        members.forEach(member -> cluster.await(cluster.node(member).stop(), LIMIT));
    }

    @ParameterizedTest
    @EnumSource(SyncPolicy.class)
    void aPowerCutOfAllMembersIsReportedByTheirNextRunsOnly(SyncPolicy policy) {
        SimulatedCluster cluster = start(policy);
        List<Origin> runs = ALL.stream().map(cluster::origin).toList();

        cluster.faults().cutAllPower();
        restart(cluster, ALL);
        stop(cluster, ALL);
        restart(cluster, ALL);

        assertThat(reported).containsExactlyInAnyOrderElementsOf(runs);
    }

    @ParameterizedTest
    @EnumSource(SyncPolicy.class)
    void aRollingDeployIsNotReported(SyncPolicy policy) {
        SimulatedCluster cluster = start(policy);

        for (int member : ALL) {
            stop(cluster, List.of(member));
            restart(cluster, List.of(member));
        }

        assertThat(reported).isEmpty();
    }
}
