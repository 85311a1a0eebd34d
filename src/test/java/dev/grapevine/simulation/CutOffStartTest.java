package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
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
import reactor.core.publisher.Flux;

@NullMarked
@Tag("ci")
class CutOffStartTest {

    private static final Duration LIMIT = Duration.ofSeconds(12);

    @ParameterizedTest
    @CsvSource({"drop, 0, 8", "reject, -600, 8", "reject, 600, 2", "relay, -600, 8"})
    void membersReceiveExactlyTheMessagesOfTheirLifetime(String fault, int clockAhead, int seconds) {
        SimulatedCluster cluster = start(2, NodeSettings.defaults(), 1);
        List<Object> atOld = subscribe(cluster, 1);
        growCutOff(cluster, fault);
        cluster.faults().clock(2, Duration.ofSeconds(clockAhead));
        List<Object> atNew = subscribe(cluster, 2);
        publish(cluster, 0, "a");
        publish(cluster, 2, "b");
        cluster.advance(Duration.ofSeconds(seconds));

        cluster.heal();
        if (fault.equals("relay")) {
            cluster.partition(Set.of(0), Set.of(2));
        }
        cluster.advance(LIMIT);

        assertThat(atNew).containsExactly("b", "a");
        assertThat(atOld).containsExactly("a", "b");
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "5, 2", "3, 256"})
    void membersThatStartOnDifferentSidesMissNothingInAnyMode(int members, int maxPeers) {
        Seeds.run("CutOffStartTest", 10, seed -> {
            SimulatedCluster cluster = start(
                    members, NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(maxPeers)), seed);
            growCutOff(cluster, "drop");
            List<Object> atFirst = subscribe(cluster, members);
            publish(cluster, 0, "a");
            cluster.advance(Duration.ofSeconds(1));
            cluster.grow(members + 2);
            cluster.faults().isolate(members, Set.of());
            List<Object> atSecond = subscribe(cluster, members + 1);
            publish(cluster, members, "b");
            publish(cluster, members + 1, "c");
            cluster.advance(Duration.ofSeconds(6));

            cluster.heal();
            cluster.advance(LIMIT);

            assertThat(atFirst).containsOnlyOnce("a", "b", "c");
            assertThat(atSecond).containsOnlyOnce("b", "c");
        });
    }

    @ParameterizedTest
    @CsvSource({"0, false", "8, true"})
    void evictedMessagesAreAGapExceptForAnOrdinaryJoiner(int seconds, boolean hasGap) {
        SimulatedCluster cluster = start(1, NodeSettings.defaults(), 1);
        growCutOff(cluster, "reject");
        List<Object> received = subscribe(cluster, 1);
        String payload = "x".repeat(50_000);
        cluster.advance(Duration.ofMillis(100));
        for (long left = NodeSettings.defaults().dissemination().retainedBytes(); left > 0; left -= 45_000) {
            cluster.await(cluster.node(0).topic("t", Codecs.utf8()).publish(payload), LIMIT);
        }
        cluster.advance(Duration.ofSeconds(seconds));

        cluster.heal();
        cluster.advance(LIMIT);

        assertThat(received.stream().anyMatch(each -> !payload.equals(each))).isEqualTo(hasGap);
    }

    @Test
    void topicsThatHaveBecomeIdleAreDeliveredToo() {
        SimulatedCluster cluster = start(1, NodeSettings.defaults(), 1);
        growCutOff(cluster, "reject");
        List<Object> received = subscribe(cluster, 1);
        publish(cluster, 0, "a");
        for (int i = 0; i <= Limits.ACTIVE_STREAMS; i++) {
            cluster.await(cluster.node(0).topic("t" + i, Codecs.utf8()).publish(""), LIMIT);
        }
        cluster.advance(Duration.ofNanos(3 * Limits.UNUSED_NANOS));

        cluster.heal();
        cluster.advance(LIMIT);

        assertThat(received).containsExactly("a");
    }

    @Test
    void membersThatReportNoUptimeFallBackOnTheirEpochs() {
        SimulatedSite site = new SimulatedSite(1, 3);
        site.omitsExtension = true;
        Topic<String> cutOff = site.start(0, "node-1:7946").topic("t", Codecs.utf8());
        site.start(1);
        site.advance(6_000);
        site.partition(1);
        Topic<String> joiner = site.start(2, "node-1:7946").topic("t", Codecs.utf8());
        List<String> received = new ArrayList<>();
        Flux.merge(cutOff.messages(), joiner.messages()).map(Message::value).subscribe(received::add);
        site.advance(30_000);
        cutOff.publish("a").and(joiner.publish("b")).subscribe();
        site.advance(5_000);

        site.heal();
        site.advance(20_000);

        assertThat(received).containsExactlyInAnyOrder("a", "a", "b", "b");
    }

    @Test
    void aJoinerOnALossyLinkReceivesEverythingThatIsPublishedOnceItIsReady() {
        Seeds.run("CutOffStartTest", 200, seed -> {
            int members = 1 + (int) (seed % 3);
            SimulatedCluster cluster = start(members, NodeSettings.defaults(), seed);
            cluster.grow(members + 1);
            cluster.faults().lossyLink(members, 0.3);
            List<Object> received = subscribe(cluster, members);
            cluster.await(cluster.node(members).ready(), Duration.ofMinutes(3));
            List<String> published =
                    IntStream.range(0, 60).mapToObj(String::valueOf).toList();

            for (int i = 0; i < published.size(); i++) {
                cluster.await(
                        cluster.node(i % members).topic("t", Codecs.utf8()).publish(published.get(i)), LIMIT);
                cluster.advance(Duration.ofMillis(50));
            }
            cluster.heal();
            cluster.advance(Duration.ofSeconds(30));

            assertThat(received).containsAll(published);
        });
    }

    private static SimulatedCluster start(int members, NodeSettings settings, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .settings(settings)
                .encoding(true)
                .seed(seed)
                .start();
        cluster.advance(Duration.ofSeconds(6));
        publish(cluster, 0, "earlier");
        cluster.advance(Duration.ofSeconds(1));
        return cluster;
    }

    private static void growCutOff(SimulatedCluster cluster, String fault) {
        int joiner = cluster.size();
        cluster.grow(joiner + 1);
        if (fault.equals("drop")) {
            cluster.faults().isolate(joiner, Set.of());
        } else {
            IntStream.range(0, joiner).forEach(node -> cluster.faults().reject(Set.of(node), Set.of(joiner)));
        }
    }

    private static List<Object> subscribe(SimulatedCluster cluster, int node) {
        List<Object> received = new ArrayList<>();
        cluster.node(node)
                .topic("t", Codecs.utf8())
                .deliveries()
                .subscribe(each -> received.add(each instanceof Message<String> message ? message.value() : each));
        return received;
    }

    private static void publish(SimulatedCluster cluster, int node, String value) {
        cluster.advance(Duration.ofMillis(50));
        cluster.await(cluster.node(node).topic("t", Codecs.utf8()).publish(value), LIMIT);
    }
}
