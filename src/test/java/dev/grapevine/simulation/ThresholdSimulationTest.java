package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.request.RequestService;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.Disposables;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A cluster crosses {@code maxPeers} while all members publish. */
@NullMarked
@Tag("ci")
class ThresholdSimulationTest {

    private static final String NAME = "ThresholdSimulationTest";

    @ParameterizedTest
    @CsvSource({"24, 12, 16, 10", "24, 12, 16, 4", "24, 12, 8, 4", "24, 2, 16, 4"})
    @Tag("full")
    void membersThatStopTogetherLoseNoMessage(int before, int after, int maxPeers, int neighbours) {
        Seeds.run(NAME, 20, seed -> {
            Run run = new Run(seed, before, maxPeers, neighbours);

            for (int member = after; member < before; member++) {
                run.cluster.stop(member);
                run.cluster.advance(ofMillis(seed % 2 == 0 ? 0 : seed * seed));
            }
            run.cluster.advance(ofSeconds(3));

            run.assertNothingIsLost(after);
        });
    }

    @Test
    @Tag("full")
    void membersThatJoinTogetherLoseNoMessage() {
        Seeds.run(NAME, 10, seed -> {
            Run run = new Run(seed, 12, 16, 4);

            run.cluster.grow(24);
            run.cluster.advance(ofSeconds(14));

            run.assertNothingIsLost(12);
        });
    }

    /** It knows too few members to leave the full mesh, while the others have not returned to it. */
    @ParameterizedTest
    @ValueSource(ints = {16, 13})
    @Tag("full")
    void aMemberThatJoinsJustBelowTheThresholdReceivesMessagesImmediately(int remaining) {
        Seeds.run(NAME, 10, seed -> {
            Run run = new Run(seed, 18, 16, 4);
            IntStream.range(remaining, 18).forEach(run.cluster::stop);
            run.cluster.advance(ofSeconds(3));

            run.cluster.grow(19);
            run.cluster.await(run.cluster.node(18).ready(), ofMinutes(1));
            run.cluster.advance(ofSeconds(1));

            assertThat(IntStream.range(0, remaining)).allMatch(publisher -> run.count(18, publisher) > 0);
            run.assertNothingIsLost(remaining);
        });
    }

    /** The others do not count the leaver, so they are in a full mesh, where nobody forwards its messages. */
    @ParameterizedTest
    @CsvSource({"5, 200", "6, 11000"})
    void aMemberThatHasLeftReachesAFullMeshOfTheLargestSize(int before, long millis) {
        Seeds.run(NAME, 10, seed -> {
            SimulatedCluster cluster = settled(builder(seed, before, 4, 4).seedMembers(2));
            cluster.await(cluster.node(4).leave(), ofMinutes(1)); // no seed, so a joiner does not dial it
            cluster.grow(6);
            cluster.advance(ofMillis(millis));
            List<Integer> reached = new ArrayList<>();
            List<Integer> remaining = List.of(0, 1, 2, 3, 5);
            remaining.forEach(member -> cluster.node(member)
                    .topic("t", Codecs.utf8())
                    .messages()
                    .subscribe(message -> reached.add(member)));

            cluster.await(cluster.node(4).topic("t", Codecs.utf8()).publish("last"), ofSeconds(1));
            cluster.advance(ofMillis(100));

            assertThat(reached).containsExactlyInAnyOrderElementsOf(remaining);
        });
    }

    @Test
    @Tag("full")
    void twoMembersThatReturnFromAPartitionFindNeighboursAmongFullViews() {
        Seeds.run(NAME, 20, seed -> {
            Run run = new Run(seed, 9, 4, 4);
            run.cluster.partition(Set.of(7, 8), Set.of(0, 1, 2, 3, 4, 5, 6));
            run.cluster.advance(ofSeconds(30));
            for (int member = 0; member < 7; member++) {
                run.cluster.stop(member);
                run.cluster.advance(ofSeconds(1));
                run.cluster.crash(member);
                run.cluster.restart(member);
                run.cluster.advance(ofSeconds(2));
            }
            run.cluster.heal();
            run.cluster.awaitMembership(ofMinutes(1));
            run.cluster.advance(ofSeconds(15));
            int before = run.count(8, 0);

            run.cluster.advance(ofSeconds(2));

            assertThat(run.count(8, 0)).isGreaterThan(before + 20);
        });
    }

    @Test
    void aTopicThatStartsInAPartitionArrivesWholeInWhicheverModeItHeals() {
        Seeds.run(NAME, 60, seed -> {
            SimulationRandom random = SimulationRandom.derive(seed, "partition");
            SimulatedCluster cluster = settled(seed, 10, 8, 4);
            int cutOff = 1 + random.nextInt(5);
            int remaining = 10 - random.nextInt(3);
            List<List<String>> received = IntStream.range(0, remaining)
                    .mapToObj(member -> {
                        List<String> values = new ArrayList<>();
                        cluster.node(member)
                                .topic("t", Codecs.utf8())
                                .messages()
                                .map(Message::value)
                                .subscribe(values::add);
                        return values;
                    })
                    .toList();

            cluster.partition(range(0, cutOff), range(cutOff, 10));
            IntStream.range(remaining, 10).forEach(cluster::stop);
            cluster.advance(ofMillis(random.nextLong(20_000)));
            List<String> sent =
                    IntStream.range(0, remaining).mapToObj(Integer::toString).toList();
            IntStream.range(0, remaining)
                    .forEach(member -> cluster.await(
                            cluster.node(member).topic("t", Codecs.utf8()).publish(sent.get(member)), ofSeconds(1)));
            cluster.advance(ofMillis(random.nextLong(10_000)));
            cluster.heal();
            cluster.advance(ofSeconds(50));

            assertThat(received).allSatisfy(values -> assertThat(values).containsExactlyInAnyOrderElementsOf(sent));
        });
    }

    @Test
    void aSwitchOfModesGivesNewMembersNoEarlierMessagesOrGaps() {
        Seeds.run(NAME, 20, seed -> {
            SimulatedCluster cluster = settled(seed, 8, 8, 4);
            IntStream.range(0, 8)
                    .forEach(member -> cluster.await(
                            cluster.node(member).topic("t", Codecs.utf8()).publish("early"), ofSeconds(1)));
            cluster.advance(ofSeconds(2));
            List<Delivery<String>> deliveries = new ArrayList<>();
            cluster.onStart((member, node) ->
                    node.topic("t", Codecs.utf8()).deliveries().subscribe(deliveries::add));

            cluster.grow(9);
            cluster.advance(ofSeconds(seed % 10));
            cluster.grow(10);
            cluster.advance(ofSeconds(40));

            assertThat(deliveries).isEmpty();
        });
    }

    private static Set<Integer> range(int from, int to) {
        return Set.copyOf(IntStream.range(from, to).boxed().toList());
    }

    private static SimulatedCluster settled(long seed, int members, int maxPeers, int neighbours) {
        return settled(builder(seed, members, maxPeers, neighbours));
    }

    private static SimulatedClusterBuilder builder(long seed, int members, int maxPeers, int neighbours) {
        return SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .encoding(seed % 4 == 0)
                .latency(ofMillis(1), ofMillis(5))
                .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(maxPeers)
                        .withViews(views -> views.withViews(neighbours, 24))))
                .replay(Seeds.replay(NAME, seed));
    }

    private static SimulatedCluster settled(SimulatedClusterBuilder builder) {
        SimulatedCluster cluster = builder.start();
        cluster.awaitMembership(ofMinutes(1));
        cluster.advance(ofSeconds(15));
        return cluster;
    }

    private static final class Run {
        final SimulatedCluster cluster;
        private final Map<Integer, Integer> accepted = new TreeMap<>();
        private final Map<String, Integer> received = new TreeMap<>();
        private final List<String> problems = new ArrayList<>();
        private final Disposable.Composite load = Disposables.composite();

        Run(long seed, int members, int maxPeers, int neighbours) {
            cluster = settled(seed, members, maxPeers, neighbours);
            cluster.await(service(0).serve(request -> Mono.just("pong")), ofMinutes(1));
            cluster.onStart((member, node) -> start(member));
            cluster.advance(ofSeconds(1));
        }

        private RequestService<String, String> service(int member) {
            return cluster.node(member).service("ping", Codecs.utf8(), Codecs.utf8());
        }

        private void start(int member) {
            Topic<String> topic = cluster.node(member).topic("t", Codecs.utf8());
            topic.deliveries().subscribe(delivery -> record(member, delivery));
            load.add(every(50, member)
                    .concatMap(tick ->
                            topic.publish("" + member).doOnSuccess(done -> accepted.merge(member, 1, Integer::sum)))
                    .onErrorComplete(IllegalStateException.class)
                    .subscribe());
            load.add(every(700, member)
                    .flatMap(tick -> service(member).request("ping"))
                    .onErrorComplete(IllegalStateException.class)
                    .subscribe(null, error -> problems.add(member + ": " + error)));
        }

        private Flux<Long> every(int millis, int member) {
            return cluster.node(member)
                    .ready()
                    .thenMany(Flux.interval(ofMillis(millis), cluster.scheduler()))
                    .onBackpressureDrop();
        }

        private void record(int member, Delivery<String> delivery) {
            if (delivery instanceof Message<String> message) {
                received.merge(member + "/" + message.value(), 1, Integer::sum);
            }
        }

        int count(int receiver, int publisher) {
            return received.getOrDefault(receiver + "/" + publisher, 0);
        }

        /** Checks the first members, which have been present all the time. */
        void assertNothingIsLost(int receivers) {
            load.dispose();
            cluster.advance(ofSeconds(30));
            accepted.forEach((publisher, sent) -> IntStream.range(0, receivers)
                    .filter(receiver -> count(receiver, publisher) != sent)
                    .forEach(receiver -> problems.add(
                            receiver + " has " + count(receiver, publisher) + " of " + sent + " from " + publisher)));

            assertThat(accepted).hasSize(cluster.size());
            assertThat(problems).isEmpty();
        }
    }
}
