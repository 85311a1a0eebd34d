package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.Disposable;

/** A topic for each chat room or job: names that are used for a while, by the thousand, cost nothing afterwards. */
@Tag("full")
class ManyTopicsTest {

    private static final int NAMES = Integer.getInteger("grapevine.simulation.names", 10_000);

    private final SimulatedCluster cluster = SimulatedCluster.builder()
            .members(3)
            .seed(7)
            .encoding(false)
            .replay("mvn -Dtest=ManyTopicsTest test")
            .start();

    private Topic<String> room(int node, int number) {
        return cluster.node(node).topic("room " + number, Codecs.utf8());
    }

    private void use(int number, String... words) {
        List<Delivery<String>> given = new ArrayList<>();
        Disposable reader = room(1, number)
                .with(SubscriberOptions.defaults().withBuffer(16, Overflow.ERROR))
                .deliveries()
                .subscribe(given::add);
        for (String word : words) {
            room(0, number).publish(word).subscribe(nothing -> {}, cluster::broken);
        }
        cluster.advance(Duration.ofMillis(5));
        assertThat(given.stream().map(ManyTopicsTest::value))
                .as("room %d", number)
                .containsExactly((Object[]) words);
        reader.dispose();
    }

    private static Object value(Delivery<String> given) {
        return given instanceof Message<String> message ? message.value() : given;
    }

    @Test
    void topicsThatAreUsedOneAfterTheOtherWorkWithoutEnd() {
        cluster.awaitMembership(Duration.ofSeconds(10));
        for (int number = 0; number < NAMES; number++) {
            use(number, "hello", "bye");
        }
        cluster.advance(Duration.ofSeconds(30));
        for (int number = 0; number < 10; number++) {
            use(number, "once more");
            use(NAMES / 2 + number, "once more");
        }
    }

    @Test
    void whatRestedGoesOnWithoutSilentLossOrRepetition() {
        Seeds.run("ManyTopicsTest", 2, seed -> {
            SimulatedCluster members = SimulatedCluster.builder()
                    .members(3)
                    .seed(seed)
                    .encoding(false)
                    .replay(Seeds.replay("ManyTopicsTest", seed))
                    .start();
            members.awaitMembership(Duration.ofSeconds(10));
            members.advance(Duration.ofSeconds(10));
            Map<String, List<String>> said = new HashMap<>();
            Map<String, List<Object>> given = new HashMap<>();
            List<Topic<String>> rooms = new ArrayList<>();
            for (int number = 0; number < 3_000; number++) {
                String name = "room " + number;
                rooms.add(members.node(0).topic(name, Codecs.utf8()));
                members.node(1)
                        .topic(name, Codecs.utf8())
                        .with(SubscriberOptions.defaults().withBuffer(1024, Overflow.ERROR))
                        .deliveries()
                        .subscribe(delivery -> given.computeIfAbsent(name, unused -> new ArrayList<>())
                                .add(value(delivery)));
            }
            members.faults().loss(0.1);
            SplittableRandom random = new SplittableRandom(seed);
            for (int i = 0; i < 15_000; i++) {
                Topic<String> room = rooms.get(random.nextInt(rooms.size()));
                said.computeIfAbsent(room.name(), unused -> new ArrayList<>()).add("" + i);
                room.publish("" + i).subscribe(nothing -> {}, members::broken);
                members.advance(Duration.ofMillis(5));
                if (i == 5_000 || i == 10_000) {
                    members.stall(
                            i / 5_000 - 1, Duration.ofSeconds(i == 5_000 ? 2 : 12)); // the publisher, then the reader
                }
            }
            members.advance(Duration.ofSeconds(60));
            said.forEach((name, words) -> {
                List<Object> told = given.getOrDefault(name, List.of());
                List<Object> heard =
                        told.stream().filter(String.class::isInstance).toList();
                assertThat(told.equals(words) || told.size() > heard.size())
                        .as("%s, seed %d: %s of %s", name, seed, told, words)
                        .isTrue();
                assertThat(words.stream().filter(heard::contains).toList()).isEqualTo(heard);
            });
        });
    }
}
