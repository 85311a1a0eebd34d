package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Origin;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** On a topic with few messages, no later message reveals a loss. */
@NullMarked
@Tag("ci")
class QuietTopicSimulationTest {

    private static final String NAME = "QuietTopicSimulationTest";
    private static final int TOPICS = 4;

    @ParameterizedTest
    @EnumSource
    void singleMessagesOutlastShortFaultsJoinsAndLeaves(OverlayMode mode) {
        Seeds.run(NAME, 40, seed -> new Run(mode, seed).run());
    }

    private record Receipt(int receiver, Origin publisher, String message) {}

    private static final class Run {
        private final SimulatedCluster cluster;
        private final SimulationRandom random;
        private final List<Integer> running = new ArrayList<>();
        private final List<Set<Origin>> seen = new ArrayList<>();
        private final List<Receipt> owed = new ArrayList<>();
        private final List<Receipt> received = new ArrayList<>();
        private final List<Receipt> gaps = new ArrayList<>();

        Run(OverlayMode mode, long seed) {
            random = SimulationRandom.derive(seed, NAME);
            cluster = mode.apply(
                            SimulatedCluster.builder().members(mode.members(5)).seed(seed))
                    .encoding(seed % 8 == 0)
                    .latency(ofMillis(1), ofMillis(5))
                    .replay(Seeds.replay(NAME, seed))
                    .start();
            cluster.awaitMembership(ofMinutes(1));
            cluster.onStart(this::subscribe);
        }

        private void subscribe(int member, Grapevine node) {
            running.add(member);
            seen.add(new HashSet<>());
            node.views().subscribe(view -> view.forEach(peer -> seen.get(member).add(peer.origin())));
            IntStream.range(0, TOPICS).forEach(topic -> node.topic("t" + topic, Codecs.utf8())
                    .deliveries()
                    .subscribe(delivery -> {
                        if (delivery instanceof Message<String> message) {
                            received.add(new Receipt(member, message.publisher(), message.value()));
                        } else if (delivery instanceof Gap<String> gap) {
                            gaps.add(new Receipt(member, gap.publisher(), "t" + topic));
                        }
                    }));
        }

        void run() {
            cluster.advance(ofSeconds(15));
            resize();
            publishFor(ofMillis(random.nextLong(12_000)));
            int cutOff = 1 + random.nextInt(running.size() - 1);
            cluster.partition(
                    Set.copyOf(running.subList(0, cutOff)), Set.copyOf(running.subList(cutOff, running.size())));
            publishFor(ofMillis(random.nextLong(20_000)));
            cluster.heal();
            publishFor(ofMillis(random.nextLong(5_000)));
            resize();
            publishFor(ofSeconds(2));
            cluster.advance(ofSeconds(45));

            assertThat(received).doesNotHaveDuplicates();
            owed.removeAll(new HashSet<>(received));
            owed.removeIf(receipt -> !running.contains(receipt.receiver) || isGapOfStoppedMember(receipt));
            if (!owed.isEmpty()) {
                throw cluster.failure("missing: " + owed);
            }
        }

        private boolean isGapOfStoppedMember(Receipt missing) {
            return running.stream().map(cluster::origin).noneMatch(missing.publisher::equals)
                    && gaps.stream()
                            .anyMatch(gap -> gap.receiver == missing.receiver
                                    && gap.publisher.equals(missing.publisher)
                                    && missing.message.startsWith(gap.message));
        }

        private void resize() {
            int change = random.nextInt(-1, 2);
            if (change > 0) {
                cluster.grow(cluster.size() + 1);
            } else if (change < 0) {
                cluster.stop(running.remove(1 + random.nextInt(running.size() - 1)));
            }
        }

        private void publishFor(Duration time) {
            for (int round = 0; round < 8; round++) {
                cluster.advance(time.dividedBy(8));
                int publisher = running.get(random.nextInt(running.size()));
                String topic = "t" + random.nextInt(TOPICS);
                String message = topic + " at " + cluster.time() + " in round " + round;
                cluster.node(publisher)
                        .topic(topic, Codecs.utf8())
                        .publish(message)
                        .subscribe(null, cluster::broken);
                running.stream()
                        .filter(receiver -> seen.get(publisher).contains(cluster.origin(receiver)))
                        .forEach(receiver -> owed.add(new Receipt(receiver, cluster.origin(publisher), message)));
            }
        }
    }
}
