package dev.grapevine.lease;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import dev.grapevine.storage.SyncPolicy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Under the sync policy {@code always}, the disk of member 0 is full. */
@NullMarked
@Tag("ci")
class FullDiskLeaseTest {

    private static SimulatedCluster start(SimulatedClusterBuilder builder) {
        SimulatedCluster cluster = builder.storage(SyncPolicy.ALWAYS).seed(1).start();
        cluster.awaitMembership(ofMinutes(1));
        cluster.advance(ofSeconds(10));
        cluster.disk(0).capacity(0);
        return cluster;
    }

    private static Leases leases(SimulatedCluster cluster, int member) {
        return cluster.node(member).leases(Replicas.all());
    }

    private static boolean succeeds(SimulatedCluster cluster, Mono<?> call) {
        return cluster.await(call.thenReturn(true).onErrorReturn(false), ofMinutes(1));
    }

    @Test
    void theOthersTakeLocksUnderAllButNoNames() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(3));

        assertThat(cluster.await(leases(cluster, 1).tryRun("lock", lease -> Mono.empty()), ofSeconds(1)))
                .isTrue();
        assertThat(succeeds(cluster, leases(cluster, 1).once("name", ofHours(1))))
                .isFalse();
        assertThat(cluster.await(cluster.node(1).leases().once("other", ofHours(1)), ofSeconds(1)))
                .isTrue();
    }

    @Test
    void aScheduleKeepsRunningUnderAMajority() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(3));
        List<Instant> runs = new ArrayList<>();

        for (int member = 0; member < 3; member++) {
            cluster.node(member)
                    .leases()
                    .schedule(
                            "task",
                            Schedule.fixedRate(ofSeconds(10)),
                            (lease, planned) -> Mono.fromRunnable(() -> runs.add(planned)))
                    .subscribe();
        }
        cluster.advance(ofSeconds(125));

        assertThat(runs).doesNotHaveDuplicates().hasSizeGreaterThanOrEqualTo(12);
    }

    @Test
    void itsAnswerIsNoVoteInAMajority() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(2).expectedMembers(2));

        assertThat(succeeds(cluster, cluster.node(1).leases(Replicas.majority()).once("name", ofHours(1))))
                .isFalse();
    }

    @Test
    void itConfirmsNoWriteOfAMap() {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(2));

        assertThat(succeeds(
                        cluster,
                        cluster.node(1).map("map", Codecs.utf8()).put("key", "value", Replicas.all(), ofSeconds(5))))
                .isFalse();
    }
}
