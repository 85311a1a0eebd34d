package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.simulation.SimulatedCluster;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
@Tag("real-time")
class InitialSyncTest {

    @Test
    void anObserverReceivesEachChangeOfAJoiningNode() {
        List<InitialSync> changes = new ArrayList<>();
        GrapevineObserver observer = new GrapevineObserver() {
            @Override
            public void initialSyncChanged(InitialSync sync) {
                changes.add(sync);
            }
        };
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(1)
                .observers(node -> node == 1 ? observer : GrapevineObserver.NONE)
                .start();
        cluster.await(cluster.node(0).map("m", Codecs.utf8()).put("a", "1"), PATIENCE);

        cluster.grow(2);
        assertThat(cluster.node(1).initialSync().stage()).isEqualTo(InitialSync.Stage.SEEKING);
        cluster.await(cluster.node(1).ready(), PATIENCE);

        assertThat(changes).endsWith(cluster.node(1).initialSync());
        assertThat(changes)
                .map(InitialSync::stage)
                .startsWith(InitialSync.Stage.SYNCING)
                .endsWith(InitialSync.Stage.COMPLETE);
    }

    @ParameterizedTest
    @CsvSource({"SEEKING, false", "SYNCING, false", "COMPLETE, true", "TIMED_OUT, true"})
    void theStageDecidesReadinessAndRefusals(InitialSync.Stage stage, boolean ready) {
        assertThat(InitialSyncs.of(stage, List.of("prices"), 3, 7))
                .returns(ready, InitialSync::isReady)
                .returns(stage == InitialSync.Stage.SEEKING ? List.of("prices") : List.of(), InitialSync::refusals);
    }
}
