package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.step.Filling;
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
    @SuppressWarnings("deprecation")
    void observersOfEitherMethodReceiveEachChangeOfAJoiningNode() {
        List<InitialSync> preferred = new ArrayList<>();
        List<InitialSync> deprecated = new ArrayList<>();
        GrapevineObserver both = GrapevineObserver.composite(List.of(
                new GrapevineObserver() {
                    @Override
                    public void initialSyncChanged(InitialSync sync) {
                        preferred.add(sync);
                    }
                },
                new GrapevineObserver() {
                    @Override
                    public void fillingChanged(Filling filling) {
                        deprecated.add(InitialSync.from(filling));
                    }
                }));
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(1)
                .observers(node -> node == 1 ? both : GrapevineObserver.NONE)
                .start();
        cluster.await(cluster.node(0).map("m", Codecs.utf8()).put("a", "1"), PATIENCE);

        cluster.grow(2);
        assertThat(cluster.node(1).initialSync().stage()).isEqualTo(InitialSync.Stage.SEEKING);
        cluster.await(cluster.node(1).ready(), PATIENCE);

        assertThat(preferred).isEqualTo(deprecated).endsWith(cluster.node(1).initialSync());
        assertThat(preferred)
                .map(InitialSync::stage)
                .startsWith(InitialSync.Stage.SYNCING)
                .endsWith(InitialSync.Stage.COMPLETE);
    }

    @ParameterizedTest
    @CsvSource({
        "SEEKING, SEEKING, false",
        "FILLING, SYNCING, false",
        "FILLED, COMPLETE, true",
        "TIMED_OUT, TIMED_OUT, true"
    })
    void eachStageKeepsItsProgress(Filling.Stage old, InitialSync.Stage stage, boolean ready) {
        assertThat(InitialSync.from(new Filling(old, List.of("prices"), 3, 7)))
                .returns(stage, InitialSync::stage)
                .returns(ready, InitialSync::isReady)
                .returns(stage == InitialSync.Stage.SEEKING ? List.of("prices") : List.of(), InitialSync::refusals)
                .hasToString("InitialSync[stage=" + stage + ", missing=[prices], entries=3, expected=7]");
    }
}
