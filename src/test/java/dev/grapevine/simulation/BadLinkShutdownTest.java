package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import reactor.core.publisher.Flux;

/** The first member stops, and its link to the last one is bad. */
@NullMarked
@Tag("ci")
class BadLinkShutdownTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final List<Gap<String>> gaps = new ArrayList<>();
    private SimulatedCluster cluster;
    private int received;
    private Duration stopTime = Duration.ZERO;

    @ParameterizedTest
    @CsvSource({
        "3, 1250000, 1000, 10000, NORMAL",
        "2, 125000, 280, 10000, NORMAL",
        "3, 250000, 400, 10000, CRITICAL",
        "3, 250000, 8, 500000, NORMAL"
    })
    void aSlowMemberGetsTheRetainedMessages(int members, long rate, int count, int size, Priority priority) {
        start(members);
        cluster.faults().thinLink(members - 1, rate);
        publish(count, size, priority);

        assertThat(stop()).isEmpty();
        assertThat(received).isEqualTo(count);
    }

    @Test
    void messagesThatMissTheDeadlineAreReported() {
        start(3);
        cluster.faults().thinLink(2, 125_000);
        publish(600, 10_000, Priority.NORMAL);

        assertThat(stop()).endsWith("may be lost: 1 slow or unreachable members' share of the last messages");
        assertThat(stopTime).isBetween(Duration.ofSeconds(22), Duration.ofSeconds(25));
    }

    @Test
    void writesAreHandedOverUntilTheDeadline() {
        start(2);
        cluster.faults().thinLink(1, 125_000);
        var map = cluster.node(0).map("stock", Codecs.utf8());
        cluster.await(
                Flux.range(0, 600)
                        .concatMap(i -> map.put("k" + i, "x".repeat(10_000)))
                        .then(),
                LIMIT);

        assertThat(stop()).containsPattern("may be lost: \\d+ changes to maps and queues");
        assertThat(stopTime).isBetween(Duration.ofSeconds(22), Duration.ofSeconds(25));
    }

    private void start(int members) {
        cluster = SimulatedCluster.builder().members(members).seed(1).start();
        cluster.awaitMembership(LIMIT);
        topic(1).messages().subscribe();
        topic(members - 1).deliveries().subscribe(delivery -> {
            if (delivery instanceof Gap<String> gap) {
                gaps.add(gap);
            } else {
                received++;
            }
        });
        cluster.advance(Duration.ofSeconds(7));
    }

    private Topic<String> topic(int member) {
        return cluster.node(member).topic("orders", Codecs.utf8());
    }

    private void publish(int count, int size, Priority priority) {
        cluster.await(topic(0).publishAll(Flux.just("x".repeat(size)).repeat(count - 1), priority), LIMIT);
    }

    /** Returns the warnings, among which is the summary if anything may be lost. */
    private String stop() {
        Duration start = cluster.time();
        List<String> lines = LogLines.of(
                "dev.grapevine.runtime.node.NodeShutdown",
                () -> cluster.await(cluster.node(0).stop(), LIMIT));
        stopTime = cluster.time().minus(start);
        return String.join("\n", lines);
    }
}
