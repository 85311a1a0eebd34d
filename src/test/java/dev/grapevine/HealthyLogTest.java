package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class HealthyLogTest {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    @Test
    void aMemberThatJoinsAndStopsLogsSixPlainLines() {
        SimulatedCluster cluster =
                SimulatedCluster.builder().members(2).expectedMembers(3).seed(1).start();
        cluster.advance(Duration.ofSeconds(10));

        // The tests' configuration gives NodeLog a level of its own.
        try (var log = new SecureNodes.Log("dev.grapevine", Level.INFO);
                var unused = new SecureNodes.Log("dev.grapevine.runtime.node.NodeLog", Level.INFO)) {
            cluster.grow(3);
            cluster.advance(Duration.ofSeconds(10));
            Grapevine node = cluster.node(2);
            cluster.await(node.stop(), LIMIT);

            String prefix = "/" + node.self().name() + ": ";
            List<String> lines = log.lines().stream()
                    .filter(line -> line.contains(prefix))
                    .map(line -> line.substring(line.indexOf(prefix) + prefix.length()))
                    .toList();
            assertThat(log.lines()).allMatch(line -> line.startsWith("[INFO]"));
            assertThat(lines)
                    .satisfiesExactly(
                            line -> assertThat(line)
                                    .isEqualTo("starting; other members can connect to "
                                            + node.self().address()),
                            line -> assertThat(line).isEqualTo("connected to other members"),
                            line -> assertThat(line).isEqualTo("ready, in a cluster of 3 members"),
                            line -> assertThat(line).matches("joined: .*; members now: 3"),
                            line -> assertThat(line).isEqualTo("leaving the cluster"),
                            line -> assertThat(line).matches("stopped in \\d+ ms"));
        }
    }
}
