package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.InitialSync.Stage;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A joiner loses the peer that it is syncing from. */
@NullMarked
@Tag("ci")
class InterruptedInitialSyncTest {

    private static final int ENTRIES = 30_000;
    private static final Duration LIMIT = Duration.ofMinutes(3);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(1).seed(7).start();

    @Test
    void aJoinerWaitsForAPausedSource() {
        fill();
        beginSync();

        cluster.stall(0, Duration.ofSeconds(20));

        assertThat(awaitReady(1).stage()).isEqualTo(Stage.COMPLETE);
        assertThat(map(1).size()).isEqualTo(ENTRIES);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 20})
    void aSecondJoinerWaitsWithTheFirst(int secondsLater) {
        fill();
        beginSync();
        cluster.stall(0, Duration.ofMinutes(1));
        cluster.advance(Duration.ofSeconds(secondsLater));

        cluster.grow(3);

        assertThat(awaitReady(2).stage()).isEqualTo(Stage.COMPLETE);
        assertThat(map(2).size()).isEqualTo(ENTRIES);
    }

    @Test
    void aJoinerWhoseOnlySourceCrashesTimesOutAndNamesWhatIsMissing() {
        fill();
        beginSync();

        cluster.crash(0);
        InitialSync result = awaitReady(1);

        assertThat(result.stage()).isEqualTo(Stage.TIMED_OUT);
        assertThat(result.missing()).contains("m");
        assertThat(result.entries()).isLessThan(ENTRIES);
    }

    @Test
    void aJoinerCompletesFromAnotherMemberIfItsSourceCrashes() {
        fill();
        cluster.grow(2);
        awaitReady(1);
        beginSync();
        Duration crashed = cluster.time();

        cluster.crash(0);

        assertThat(awaitReady(2).stage()).isEqualTo(Stage.COMPLETE);
        assertThat(map(2).size()).isEqualTo(ENTRIES);
        assertThat(cluster.time().minus(crashed)).isLessThan(Duration.ofSeconds(30));
    }

    @Test
    void aJoinerCompletesFromASourceThatStopsGracefully() {
        fill();
        beginSync();

        cluster.stop(0);

        assertThat(awaitReady(1).stage()).isEqualTo(Stage.COMPLETE);
        assertThat(map(1).size()).isEqualTo(ENTRIES);
    }

    private void fill() {
        Map<String, String> entries =
                IntStream.range(0, ENTRIES).boxed().collect(Collectors.toMap(i -> "key-" + i, i -> "x".repeat(100)));
        cluster.await(map(0).putAll(entries), LIMIT);
    }

    private void beginSync() {
        int joiner = cluster.size();
        cluster.faults().latency(Duration.ofMillis(40), Duration.ofMillis(1));
        cluster.grow(joiner + 1);
        assertThat(cluster.runUntil(() -> cluster.node(joiner).initialSync().entries() > 0, LIMIT))
                .isTrue();
    }

    private InitialSync awaitReady(int node) {
        cluster.await(cluster.node(node).ready(), LIMIT);
        return cluster.node(node).initialSync();
    }

    private ReplicatedMap<String, String> map(int node) {
        return cluster.node(node).map("m", Codecs.utf8());
    }
}
