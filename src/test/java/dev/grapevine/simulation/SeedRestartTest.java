package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import java.time.Duration;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
@Tag("ci")
class SeedRestartTest {

    private static final Duration LIMIT = Duration.ofSeconds(10);

    @ParameterizedTest
    @CsvSource({
        "2, 1, 256, stop, 0", "3, 1, 256, stop, 60", "3, 1, 256, kill, 0", "3, 1, 256, kill, 2",
        "2, 1, 256, silence, 3", "2, 1, 256, silence, 60", "4, 2, 256, kill, 2", "4, 3, 256, stop, 5",
        "5, 1, 2, stop, 15", "5, 1, 2, kill, 0", "5, 1, 2, silence, 30", "6, 2, 2, kill, 5"
    })
    void restartedSeedsActOnTheDataOfTheirCluster(int members, int seeds, int maxPeers, String end, int seconds) {
        Seeds.run("SeedRestartTest", 20, seed -> {
            SimulatedCluster cluster = SimulatedCluster.builder()
                    .members(members)
                    .seedMembers(seeds)
                    .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(maxPeers)))
                    .seed(seed)
                    .start();
            cluster.await(cluster.node(seeds).map("m", Codecs.utf8()).putIfAbsent("k", "chosen"), LIMIT);
            cluster.advance(Duration.ofSeconds(1));
            if (end.equals("silence")) {
                cluster.faults().isolate(0, Set.of());
            }
            IntStream.range(0, seeds).forEach(end.equals("stop") ? cluster::stop : cluster::crash);
            cluster.advance(Duration.ofSeconds(seconds).plusMillis(seed % 20 * seconds * 30));
            cluster.heal();

            IntStream.range(0, seeds).forEach(seed % 2 == 0 ? cluster::restart : cluster::replace);
            Grapevine node = cluster.node(0);
            cluster.await(node.map("m", Codecs.utf8()).putIfAbsent("k", "default"), LIMIT);

            assertThat(node.map("m", Codecs.utf8()).get("k")).isEqualTo("chosen");
        });
    }
}
