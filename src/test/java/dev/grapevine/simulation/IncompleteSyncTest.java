package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.InitialSync.Stage;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;

/** A member reports a complete sync only if it has the data. */
@NullMarked
@Tag("ci")
class IncompleteSyncTest {

    private static final int ENTRIES = 200;
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final Duration SOON = Duration.ofSeconds(20);

    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(1)
            .storage(SyncPolicy.EVERY_SECOND)
            .encoding(true)
            .latency(Duration.ofMillis(10), Duration.ofMillis(2))
            .seed(7)
            .start();

    @BeforeEach
    void fill() {
        cluster.await(map(0).putAll(Flux.range(0, ENTRIES).map(i -> Map.entry("k" + i, "x".repeat(5000)))), LIMIT);
        cluster.advance(SOON);
        cluster.faults().bandwidth(500_000);
    }

    @Test
    void aJoinerWaitsForASourceThatFailsBeforeListingItsStores() {
        cluster.grow(2);
        cluster.advance(Duration.ofMillis(24)); // it has accepted the link, and sent nothing else
        cluster.crash(0);
        cluster.advance(SOON);
        assertThat(cluster.node(1).initialSync().missing())
                .singleElement()
                .asString()
                .startsWith("the stores of");

        cluster.replace(0);

        assertCompletes(0, 1);
    }

    @Test
    void aJoinerOfAnIncompleteMemberIsIncompleteUntilTheDataReturns() {
        loseSource();
        assertThat(join()).isEqualTo(Stage.TIMED_OUT);
        assertThat(cluster.node(2).initialSync().unmetConditions()).containsExactly("complete-source");

        cluster.replace(0);

        assertCompletes(0, 1, 2);
        assertThat(join()).isEqualTo(Stage.COMPLETE);
    }

    @Test
    void aJoinerThatCompletesAfterItsTimeoutRepeatsItsEarlyRemovals() {
        cluster.grow(2);
        map(1).remove("k0").subscribe();
        cluster.advance(Duration.ofMillis(24));
        cluster.crash(0);
        cluster.await(cluster.node(1).ready(), LIMIT);
        assertThat(cluster.node(1).initialSync().stage()).isEqualTo(Stage.TIMED_OUT);

        cluster.replace(0);
        cluster.advance(SOON);

        assertThat(map(0).snapshot().keySet()).hasSize(ENTRIES - 1).doesNotContain("k0");
    }

    @Test
    @Tag("full")
    void deploysInheritTheMarkForAnHour() {
        loseSource();
        for (int old = 1; old <= 3; old++) {
            assertThat(join()).isEqualTo(Stage.TIMED_OUT);
            cluster.stop(old);
            cluster.advance(Duration.ofMinutes(20));
        }
        assertThat(join()).isEqualTo(Stage.COMPLETE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20, 100})
    void aSourceThatDiesAfterItsLeaveIsNotAwaited(int millis) {
        cluster.faults().bandwidth(80_000);
        cluster.grow(2);
        cluster.advance(Duration.ofMillis(millis));
        cluster.await(cluster.node(0).leave(), LIMIT);
        cluster.advance(Duration.ofSeconds(1));
        cluster.crash(0);

        cluster.await(cluster.node(1).ready(), SOON);

        Stage expected = map(1).size() == ENTRIES ? Stage.COMPLETE : Stage.TIMED_OUT;
        assertThat(cluster.node(1).initialSync().stage()).isEqualTo(expected);
    }

    private void loseSource() {
        cluster.grow(2);
        cluster.advance(Duration.ofSeconds(1));
        cluster.crash(0);
        cluster.await(cluster.node(1).ready(), LIMIT);
    }

    private Stage join() {
        cluster.grow(cluster.size() + 1);
        Grapevine joiner = cluster.node(cluster.size() - 1);
        cluster.await(joiner.ready(), SOON);
        return joiner.initialSync().stage();
    }

    private void assertCompletes(int... nodes) {
        for (int node : nodes) {
            assertThat(cluster.runUntil(() -> cluster.node(node).initialSync().stage() == Stage.COMPLETE, SOON))
                    .isTrue();
            assertThat(map(node).size()).isEqualTo(ENTRIES);
        }
    }

    private ReplicatedMap<String, String> map(int node) {
        return cluster.node(node).map("m", Codecs.utf8());
    }
}
