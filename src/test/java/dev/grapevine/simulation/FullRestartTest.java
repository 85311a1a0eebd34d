package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Presence;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

@NullMarked
class FullRestartTest {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Test
    void anEmptyMemberIsNotReadyWhileItsSeedIsLoading() {
        SimulatedCluster cluster = start(2);
        cluster.await(map(cluster, 0).put("colour", "red", Replicas.all(), LIMIT), LIMIT);
        cluster.faults().cutAllPower();
        cluster.disk(1).wipe();

        cluster.disk(0).stall(Duration.ofSeconds(30));
        cluster.faults().restart(0).restart(1);
        cluster.await(cluster.node(1).ready(), LIMIT);

        assertThat(map(cluster, 1).get("colour")).isEqualTo("red");
    }

    @Test
    void aStaleMemberThatStartsFirstAndKeepsItsValueRevertsNothing() {
        SimulatedCluster cluster = start(2);
        cluster.await(map(cluster, 0).put("colour", "blue", Replicas.all(), LIMIT), LIMIT);
        cluster.crash(0);
        cluster.await(map(cluster, 1).put("colour", "red"), LIMIT);
        cluster.crash(1);

        cluster.restart(0);
        cluster.await(
                cluster.node(0).ready().then(map(cluster, 0).update("colour", value -> value == null ? "blue" : value)),
                LIMIT);
        cluster.restart(1);
        cluster.advance(LIMIT);

        assertThat(map(cluster, 0).siblings("colour")).containsExactly("red");
    }

    @Test
    @Tag("full")
    void theDirectoryShrinksWithValuesThatAreOverwrittenInOneRunOrInMany() {
        for (int keysPerRun : new int[] {900, 150}) {
            SimulatedCluster cluster = start(1);
            write(cluster, 0, 900, "x".repeat(100_000));
            for (int first = 0; first < 900; first += keysPerRun) {
                write(cluster, first, keysPerRun, "small");
                cluster.faults().crash(0).restart(0);
                cluster.advance(LIMIT);
            }

            assertThat(cluster.node(0).currentStorage().orElseThrow().diskBytes())
                    .isLessThan(64 << 20);
        }
    }

    @Test
    void aNameThatWasAPresenceIsStoredAsAnotherType() {
        SimulatedCluster cluster = start(3);
        Presence<String, String> users = cluster.node(0).presence("name", Codecs.utf8(), Codecs.utf8());
        cluster.await(users.enter("ann", "phone", Replicas.all(), LIMIT).then(users.leave("ann")), LIMIT);
        cluster.advance(Duration.ofMillis(3));
        cluster.await(cluster.node(1).set("name", Codecs.utf8()).add("element"), LIMIT);

        cluster.faults().cutAllPower().restart(1);
        cluster.await(cluster.node(1).bind(), LIMIT);

        assertThat(cluster.node(1).set("name", Codecs.utf8()).contains("element"))
                .isTrue();
    }

    private static void write(SimulatedCluster cluster, int first, int count, String value) {
        cluster.await(
                map(cluster, 0).putAll(Flux.range(first, count).map(key -> Map.entry("key-" + key, value))), LIMIT);
        cluster.advance(LIMIT);
    }

    private static SimulatedCluster start(int members) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .storage(SyncPolicy.ALWAYS)
                .start();
        cluster.awaitMembership(LIMIT);
        return cluster;
    }

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int member) {
        return cluster.node(member).map("map", Codecs.utf8());
    }
}
