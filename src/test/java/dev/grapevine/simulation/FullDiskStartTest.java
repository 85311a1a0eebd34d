package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class FullDiskStartTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @ParameterizedTest
    @EnumSource
    void aMemberStartsOnAFullDiskServesFromMemoryAndStoresEverythingOnceThereIsSpace(SyncPolicy policy) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(2).storage(policy).seed(1).start();
        cluster.awaitMembership(LIMIT);
        cluster.await(map(cluster, 1).put("stored", "v"), LIMIT);
        cluster.stop(1);
        cluster.advance(Duration.ofSeconds(15));
        cluster.await(map(cluster, 0).put("missed", "v"), LIMIT);

        cluster.disk(1).capacity(0);
        cluster.restart(1);
        cluster.advance(Duration.ofSeconds(10));
        boolean completed = cluster.await(
                map(cluster, 1).put("own", "v").thenReturn(true).onErrorReturn(StorageException.class, false), LIMIT);

        assertThat(completed).isEqualTo(policy != SyncPolicy.ALWAYS);
        assertThat(map(cluster, 1).snapshot()).containsOnlyKeys("stored", "missed", "own");
        assertThat(cluster.node(1).currentStorage().orElseThrow().failure()).contains("No space left on device");

        cluster.disk(1).capacity(Long.MAX_VALUE);
        cluster.advance(Duration.ofSeconds(31));
        assertThat(cluster.node(1).currentStorage().orElseThrow().failure()).isNull();
        cluster.faults().cutAllPower();
        cluster.restart(1);
        cluster.advance(Duration.ofSeconds(1));
        assertThat(map(cluster, 1).snapshot()).containsOnlyKeys("stored", "missed", "own");
    }

    @ParameterizedTest
    @EnumSource
    void aRunOnAFullDiskLeavesTheStoredStateAsItWas(SyncPolicy policy) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(1).storage(policy).seed(1).start();
        cluster.awaitMembership(LIMIT);
        cluster.await(map(cluster, 0).put("stored", "v"), LIMIT);
        cluster.advance(Duration.ofSeconds(2));
        cluster.disk(0).capacity(0);
        for (int run = 0; run < 2; run++) {
            cluster.stop(0);
            cluster.advance(Duration.ofSeconds(15));
            cluster.restart(0);
            cluster.advance(Duration.ofSeconds(10));
            assertThat(map(cluster, 0).snapshot()).isEqualTo(Map.of("stored", "v"));
        }
    }

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int member) {
        return cluster.node(member).map("map", Codecs.utf8());
    }
}
