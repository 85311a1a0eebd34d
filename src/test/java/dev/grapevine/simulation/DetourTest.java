package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Two members that cannot reach each other, because of a firewall or NAT, while others reach both. */
class DetourTest {

    private static final String LONG = "x".repeat(300_000);

    @Test
    void twoThatCannotReachEachOtherHearWhatEitherPublishesByWayOfAThird() {
        Seeds.run("DetourTest", 2, seed -> {
            for (int members : List.of(3, 5)) {
                SimulatedCluster cluster = start(members, seed);
                Partition firewall = cluster.partition(Set.of(0), Set.of(1));
                cluster.advance(Duration.ofSeconds(15));
                Given one = new Given(cluster, 0);
                Given other = new Given(cluster, 1);
                for (int i = 1; i <= 100; i++) {
                    one.publish("message " + i);
                    other.publish("message " + i);
                    cluster.advance(Duration.ofMillis(20));
                }
                one.publish(LONG);
                cluster.advance(Duration.ofSeconds(5));
                one.assertHeard(other, 101);
                other.assertHeard(one, 100);

                firewall.heal();
                cluster.advance(Duration.ofSeconds(60));
                one.publish("again");
                cluster.advance(Duration.ofSeconds(1));
                one.assertHeard(other, 102);
            }
        });
    }

    @Test
    void whenTheRelayDiesAnotherTakesItsPlaceAndNothingIsLostOrDoubled() {
        Seeds.run("DetourTest", 2, seed -> {
            SimulatedCluster cluster = start(5, seed);
            cluster.partition(Set.of(0), Set.of(1));
            cluster.advance(Duration.ofSeconds(15));
            Given one = new Given(cluster, 0);
            Given other = new Given(cluster, 1);
            for (int i = 1; i <= 200; i++) {
                one.publish("message " + i);
                cluster.advance(Duration.ofMillis(50));
                if (i == 50 || i == 100) {
                    cluster.crash(i / 50 + 1);
                }
            }
            cluster.advance(Duration.ofSeconds(10));
            one.assertHeard(other, 200);
        });
    }

    private static SimulatedCluster start(int members, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .replay(Seeds.replay("DetourTest", seed))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        return cluster;
    }

    /** What one member says, and is given of the others. */
    private static final class Given {

        private final Topic<String> topic;
        private final List<String> said = new ArrayList<>();
        private final List<Object> given = new ArrayList<>();

        Given(SimulatedCluster cluster, int node) {
            topic = cluster.node(node).topic("chat", Codecs.utf8());
            topic.with(SubscriberOptions.defaults().withBuffer(1024, Overflow.ERROR))
                    .deliveries()
                    .filter(delivery -> !(delivery instanceof Message<String> message)
                            || !message.publisher().equals(cluster.origin(node)))
                    .subscribe(delivery ->
                            given.add(delivery instanceof Message<String> message ? message.value() : delivery));
        }

        void publish(String words) {
            said.add(words);
            topic.publish(words, Priority.NORMAL).subscribe();
        }

        void assertHeard(Given by, int count) {
            assertThat(said).hasSize(count);
            assertThat(by.given.stream().map(Given::brief))
                    .containsExactlyElementsOf(said.stream().map(Given::brief).toList());
        }

        private static Object brief(Object delivery) {
            return delivery instanceof String text && text.length() > 100 ? text.length() : delivery;
        }
    }
}
