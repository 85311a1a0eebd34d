package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

/** What a user of the simulator sees of storage, one case at a time. */
class StoredStateTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** An upper bound of the calls that change the disk during a start. */
    private static final int CALLS_PER_START = 12;

    @Test
    void aFlagSurvivesAPowerCut() {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(3).storage(SyncPolicy.ALWAYS).start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        cluster.await(cluster.node(0).flag("dark").enable(), Duration.ofSeconds(1));

        cluster.faults().cutAllPower().restart(0);
        cluster.await(cluster.node(0).bind(), Duration.ofSeconds(1));

        assertThat(cluster.node(0).flag("dark").isEnabled()).isTrue();
    }

    @Test
    void aConfirmedWriteAndRemovalSurviveWithoutTheWritersDisk() {
        Seeds.run("StoredStateTest", 50, seed -> {
            SimulatedCluster cluster = start(seed, SyncPolicy.ALWAYS);
            cluster.await(map(cluster, 0).put("removed", "value", Replicas.all(), LIMIT), LIMIT);
            cluster.disk(1).latency(Duration.ofMillis(200));
            cluster.disk(2).latency(Duration.ofMillis(200));
            cluster.await(
                    map(cluster, 0)
                            .put("kept", "value", Replicas.to(2), LIMIT)
                            .and(map(cluster, 0).remove("removed", Replicas.to(2), LIMIT)),
                    LIMIT);

            cluster.faults().cutAllPower();
            cluster.disk(0).wipe();
            restartAll(cluster);

            assertThat(map(cluster, 0).snapshot()).isEqualTo(Map.of("kept", "value"));
        });
    }

    @Test
    void aRestartedMemberFetchesOnlyWhatItMissed() {
        Seeds.run("StoredStateTest", 10, seed -> {
            SimulatedCluster cluster = start(seed, SyncPolicy.EVERY_SECOND);
            putKilobytes(cluster, 0, 1000);
            cluster.faults().cutPower(2);
            putKilobytes(cluster, 1000, 20);
            cluster.await(map(cluster, 0).remove("key-0"), LIMIT);

            assertThat(bytesFetchedBy2(cluster)).isBetween(20_000L, 100_000L);

            cluster.faults().cutPower(2);
            putKilobytes(cluster, 1020, 20);
            cluster.faults().cutAllPower().restart(0).restart(1);
            assertThat(bytesFetchedBy2(cluster))
                    .as("from members that restarted too")
                    .isBetween(20_000L, 100_000L);

            cluster.faults().cutPower(2);
            cluster.disk(2).wipe();
            assertThat(bytesFetchedBy2(cluster)).as("with an empty disk").isGreaterThan(1_000_000L);
        });
    }

    private static void putKilobytes(SimulatedCluster cluster, int first, int count) {
        cluster.await(
                map(cluster, 0).putAll(Flux.range(first, count).map(key -> Map.entry("key-" + key, "x".repeat(1000)))),
                LIMIT);
        cluster.advance(Duration.ofSeconds(2));
    }

    private static long bytesFetchedBy2(SimulatedCluster cluster) {
        long before = cluster.bytesSent(0, 2) + cluster.bytesSent(1, 2);
        restartAll(cluster);
        assertThat(map(cluster, 2).snapshot())
                .isEqualTo(map(cluster, 0).snapshot())
                .doesNotContainKey("key-0");
        return cluster.bytesSent(0, 2) + cluster.bytesSent(1, 2) - before;
    }

    @Test
    void aStaleBackupDoesNotBringBackAStoreThatWasEmptiedBeforeAllMembersRestarted() {
        SimulatedCluster cluster = start(1, SyncPolicy.EVERY_SECOND);
        cluster.await(map(cluster, 0).put("key", "value"), LIMIT);
        cluster.advance(Duration.ofSeconds(2));
        Map<String, byte[]> backup = cluster.disk(2).copy();
        cluster.await(map(cluster, 0).remove("key"), LIMIT);
        cluster.advance(Duration.ofMinutes(3));

        cluster.faults().cutAllPower();
        cluster.disk(1).wipe();
        cluster.disk(2).restore(backup);
        cluster.faults().restart(2).restart(1);
        cluster.await(cluster.node(1).ready(), LIMIT);
        assertThat(map(cluster, 1).get("key")).isEqualTo("value");
        restartAll(cluster);

        for (int member = 0; member < 3; member++) {
            assertThat(map(cluster, member).snapshot()).isEmpty();
        }
    }

    @Test
    void aMemberWhoseClockWasSetBackRejoinsWithAHigherEpoch() {
        SimulatedCluster cluster = start(1, SyncPolicy.NEVER);
        long epoch = cluster.origin(2).epoch();

        cluster.faults().cutPower(2).clock(2, Duration.ofDays(-1));
        restartAll(cluster);

        assertThat(cluster.origin(2)).isEqualTo(cluster.node(2).self().origin());
        assertThat(cluster.origin(2).epoch()).isGreaterThan(epoch);
    }

    @Test
    void aStalledDiskHoldsUpItsWritersButNotTheMember() {
        SimulatedCluster cluster = start(1, SyncPolicy.ALWAYS);
        cluster.disk(0).stall(Duration.ofHours(1));
        CompletableFuture<Void> write = map(cluster, 0).put("own", "value").toFuture();
        cluster.await(map(cluster, 1).put("other", "value"), LIMIT);

        cluster.advance(Duration.ofMinutes(1));
        assertThat(write).isNotDone();
        assertThat(map(cluster, 0).snapshot().keySet()).isEqualTo(Set.of("own", "other"));
        cluster.awaitMembership(Duration.ZERO);

        cluster.heal();
        cluster.advance(Duration.ofMillis(10));
        assertThat(write).isCompleted();
    }

    @Test
    void aCrashAndThenAPowerCutAtAnyCallsOfTwoStartsLoseAndDamageNothing() {
        Seeds.run("StoredStateTest", 10, seed -> {
            for (int crashAt = 1; crashAt <= CALLS_PER_START; crashAt++) {
                SimulatedCluster cluster = startAlone(seed);
                for (int cutAt = 1; cutAt <= CALLS_PER_START; cutAt++) {
                    cluster.await(map(cluster, 0).put("key-" + cutAt, "value"), LIMIT);
                    interruptStart(cluster, crashAt, () -> cluster.crash(0));
                    interruptStart(cluster, cutAt, () -> cluster.faults().cutPower(0));
                    assertThat(reloadUndamaged(cluster)).hasSize(cutAt);
                }
            }
        });
    }

    private static void interruptStart(SimulatedCluster cluster, int calls, Runnable fault) {
        cluster.faults().crash(0).restart(0);
        cluster.disk(0).interruptAfter(calls, fault);
        cluster.advance(Duration.ofMillis(10));
        cluster.heal();
    }

    @Test
    void aWriteThatReplacesTheVictimOfAFailedSyncAfterARestartSurvivesAPowerCut() {
        SimulatedCluster cluster = startAlone(1);
        cluster.disk(0).failNextSync();
        assertThatThrownBy(() -> cluster.await(map(cluster, 0).put("key", "cached"), LIMIT))
                .isInstanceOf(StorageException.class);
        assertThat(reloadUndamaged(cluster)).isEqualTo(Map.of("key", "cached"));

        cluster.await(map(cluster, 0).put("key", "completed"), LIMIT);
        cluster.faults().cutPower(0);

        assertThat(reloadUndamaged(cluster)).isEqualTo(Map.of("key", "completed"));
    }

    private static SimulatedCluster startAlone(long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(1)
                .seed(seed)
                .storage(SyncPolicy.ALWAYS)
                .start();
        cluster.awaitMembership(LIMIT);
        return cluster;
    }

    private static Map<String, String> reloadUndamaged(SimulatedCluster cluster) {
        cluster.faults().crash(0).restart(0);
        cluster.await(cluster.node(0).bind(), LIMIT);
        assertThat(cluster.node(0).currentStorage().orElseThrow().damagedFiles())
                .isEmpty();
        return map(cluster, 0).snapshot();
    }

    @Test
    void aStartOnADiskThatIsInUseFailsTheSimulation() throws IOException {
        SimulatedCluster cluster =
                SimulatedCluster.builder().storage(SyncPolicy.ALWAYS).start();
        cluster.disk(1).device().lock();

        assertThatThrownBy(() -> cluster.awaitMembership(LIMIT))
                .isInstanceOf(SimulationFailure.class)
                .cause()
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("node-1:/");
    }

    private static SimulatedCluster start(long seed, SyncPolicy sync) {
        SimulatedCluster cluster =
                SimulatedCluster.builder().seed(seed).storage(sync).start();
        cluster.awaitMembership(LIMIT);
        return cluster;
    }

    private static void restartAll(SimulatedCluster cluster) {
        for (int member = 0; member < cluster.size(); member++) {
            cluster.restart(member);
        }
        cluster.awaitMembership(LIMIT);
        cluster.advance(Duration.ofSeconds(15));
    }

    private static ReplicatedMap<String, String> map(SimulatedCluster cluster, int member) {
        return cluster.node(member).map("map", Codecs.utf8());
    }
}
