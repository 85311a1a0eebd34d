package dev.grapevine.spring.event;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.cache.SharedCaches;
import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.spring.support.ManagedNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;

class EarlyEventsTest {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(1).seed(1).start();
    private final List<Integer> sizes = new ArrayList<>();

    @Test
    void anEventThatArrivesDuringTheInitialSyncFindsTheClustersData() {
        cluster.await(
                cluster.node(0)
                        .map("items", Codecs.utf8())
                        .putAll(Flux.range(0, 2_000).map(i -> Map.entry("k" + i, "x".repeat(1_000)))),
                LIMIT);
        EventTopic sender = start(cluster.node(0));
        cluster.faults().bandwidth(100_000);
        cluster.grow(2);
        start(cluster.node(1));
        cluster.advance(Duration.ofSeconds(2));

        sender.send(new EventFrame("placed", Bytes.utf8("{}")));
        cluster.advance(LIMIT);

        assertThat(sizes).containsExactly(2_000);
    }

    private EventTopic start(Grapevine node) {
        EventTopic topic = new EventTopic(
                new ManagedNode(node),
                "events",
                cluster.scheduler(),
                false,
                (event, origin) ->
                        () -> sizes.add(node.map("items", Codecs.utf8()).size()),
                GrapevineTracing.NONE,
                new SharedCaches(node, cluster.scheduler()));
        topic.start();
        return topic;
    }
}
