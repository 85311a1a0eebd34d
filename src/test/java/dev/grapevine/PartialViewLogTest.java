package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
@Tag("real-time")
class PartialViewLogTest {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final SecureNodes.Log log = new SecureNodes.Log("dev.grapevine.runtime.node.NodeLog", Level.INFO);

    @AfterEach
    void closeLog() {
        log.close();
    }

    @Test
    void eachChangeOfModeIsLoggedOnce() {
        SimulatedCluster cluster = start(4, 2);
        cluster.awaitMembership(LIMIT);
        assertThat(lines("full mesh"))
                .containsExactly("[INFO] simulated/node-0: switched to partial-view mode, because 3 other members"
                        + " exceed maxPeers of 2. To keep a full mesh, raise maxPeers"
                        + " (grapevine.max-peers) on all members");

        cluster.crash(3);
        cluster.awaitMembership(LIMIT);
        assertThat(lines("full mesh"))
                .hasSize(2)
                .endsWith("[INFO] simulated/node-0: returned to a full mesh with 2 other members");
    }

    @Test
    void aClusterThatStaysAFullMeshLogsNoMode() {
        start(3, 2).awaitMembership(LIMIT);

        assertThat(lines("connected to other members")).isNotEmpty();
        assertThat(lines("full mesh")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"511, 0", "512, 1", "600, 1"})
    void maxPeersMustBeBelowMaxConnections(int maxPeers, int warnings) {
        start(1, maxPeers).advance(Duration.ofSeconds(1));

        assertThat(lines("maxConnections")).hasSize(warnings).allSatisfy(line -> assertThat(line)
                .startsWith("[WARN] simulated/node-0: maxPeers is " + maxPeers + ", but maxConnections is only 512")
                .contains("grapevine.links.max-connections", "grapevine.max-peers"));
    }

    private static SimulatedCluster start(int members, int maxPeers) {
        return SimulatedCluster.builder()
                .members(members)
                .seed(1)
                .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(maxPeers)))
                .start();
    }

    private List<String> lines(String about) {
        return log.lines().stream()
                .filter(line -> line.contains("simulated/node-0:") && line.contains(about))
                .toList();
    }
}
