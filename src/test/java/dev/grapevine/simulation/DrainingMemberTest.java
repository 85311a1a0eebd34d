package dev.grapevine.simulation;

import static dev.grapevine.simulation.FlowScenario.SMALL;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.replicated.ReplicatedMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A member that has left still writes and publishes, while its peers change. Only members 0 to 2 are seeds. */
@NullMarked
@Tag("ci")
class DrainingMemberTest {

    private static FlowScenario withPartialViews(long seed) {
        NodeSettings settings = NodeSettings.defaults()
                .withOverlay(overlay -> overlay.withMaxPeers(4).withViews(views -> views.withViews(3, 12)));
        FlowScenario s = new FlowScenario(
                SimulatedCluster.builder().members(12).seed(seed).settings(settings));
        s.pass(15);
        return s;
    }

    private static ReplicatedMap<String, String> map(FlowScenario s, int node) {
        return s.cluster.node(node).map("m", Codecs.utf8());
    }

    private static void assertLastWriteAndMessageArrive(FlowScenario s, int from, int to, FlowScenario.Reader reader) {
        s.time(map(s, from).put("k", "v").then(s.topic(from).publish(SMALL)));
        s.cluster.stop(from);
        s.pass(5);

        assertThat(map(s, to).get("k")).isEqualTo("v");
        reader.assertReceives(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reachesAMemberThatJoinedAfterItsLeave(boolean othersStop) {
        Seeds.run("DrainingMemberTest", 10, seed -> {
            FlowScenario s =
                    new FlowScenario(SimulatedCluster.builder().members(5).seed(seed));
            s.cluster.stop(3);
            s.time(s.cluster.node(4).leave());
            s.pass(1);
            s.cluster.replace(3);
            FlowScenario.Reader reader = s.read(s.topic(3), 0);
            s.time(s.cluster.node(3).ready());
            if (othersStop) {
                List.of(0, 1, 2).forEach(s.cluster::stop);
                s.pass(1);
            }

            assertLastWriteAndMessageArrive(s, 4, 3, reader);
        });
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void reconnectsForTheHandoverAfterAPartitionHasHealed(boolean leavesFirst, boolean rejects) {
        Seeds.run("DrainingMemberTest", 10, seed -> {
            FlowScenario s =
                    new FlowScenario(SimulatedCluster.builder().members(3).seed(seed));
            if (leavesFirst) {
                s.time(s.cluster.node(1).leave());
            }
            Partition partition = rejects
                    ? s.cluster.faults().reject(Set.of(1), Set.of(0, 2))
                    : s.cluster.partition(Set.of(1), Set.of(0, 2));
            s.pass(90);
            s.time(map(s, 1).put("k", "v"));
            partition.heal();

            s.time(s.cluster.node(1).stop());
            s.pass(10);

            assertThat(map(s, 0).get("k")).isEqualTo("v");
        });
    }

    @Test
    void doesNotWaitForAMemberWhoseProcessHasEnded() {
        FlowScenario s = new FlowScenario(SimulatedCluster.builder().members(2).seed(1));
        s.cluster.crash(0);
        s.pass(30);
        s.time(map(s, 1).put("k", "v"));

        assertThat(s.time(s.cluster.node(1).stop())).isLessThan(Duration.ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 25})
    @Tag("full")
    void keepsItsLinksInPartialViewModeWhileItIsQuiet(int seconds) {
        Seeds.run("DrainingMemberTest", 4, seed -> {
            FlowScenario s = withPartialViews(seed);
            FlowScenario.Reader reader = s.read(s.topic(0), 0);
            s.time(s.cluster.node(11).leave());
            s.pass(seconds);

            assertLastWriteAndMessageArrive(s, 11, 0, reader);
        });
    }

    @Test
    @Tag("full")
    void replacesNeighboursThatLeaveAtTheSameTime() {
        Seeds.run("DrainingMemberTest", 4, seed -> {
            FlowScenario s = withPartialViews(seed);
            List<FlowScenario.Reader> readers = IntStream.range(0, 6)
                    .mapToObj(node -> s.read(s.topic(node), 0))
                    .toList();
            List<String> written = new ArrayList<>();
            List<String> published = new ArrayList<>();
            for (int node = 6; node < 12; node++) {
                ReplicatedMap<String, String> map = map(s, node);
                Mono<Void> publish = s.topic(node).publish(SMALL);
                String prefix = node + "/";
                Flux.interval(Duration.ofMillis(20), s.cluster.scheduler())
                        .map(i -> prefix + i)
                        .concatMap(key -> map.put(key, "v")
                                .doOnSuccess(done -> written.add(key))
                                .then(publish)
                                .doOnSuccess(done -> published.add(key)))
                        .onErrorComplete()
                        .subscribe();
            }
            s.pass(1);
            IntStream.range(6, 12).forEach(node -> s.cluster.node(node).leave().subscribe());
            s.pass(1);
            IntStream.range(6, 12).forEach(s.cluster::stop);
            s.pass(20);

            assertThat(published).hasSizeGreaterThan(500);
            assertThat(map(s, 0).snapshot().keySet()).containsAll(written);
            readers.forEach(reader -> reader.assertReceives(published.size()));
        });
    }
}
