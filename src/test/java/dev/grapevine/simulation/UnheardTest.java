package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A subscriber is told when a publisher may have said more than it heard. */
@Tag("ci")
class UnheardTest {

    private static final NodeSettings FEW_LINKS = NodeSettings.defaults()
            .withOverlay(overlay -> overlay.withMaxPeers(8).withViews(views -> views.withViews(4, 12)));

    /** How a publisher's life ends while a subscriber is cut off from it. */
    enum End {
        CRASH,
        RESTART,
        STOP;

        void of(SimulatedCluster cluster, int member) {
            if (this == STOP) {
                cluster.stop(member);
            } else {
                cluster.crash(member);
            }
            if (this == RESTART) {
                cluster.restart(member);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void whoWasCutOffIsToldThatAPublisherMayHaveSaidMore(End end) {
        Seeds.run("UnheardTest", 2, seed -> {
            for (int members : List.of(2, 3, 10)) {
                assertThat(cutOff(members, NodeSettings.defaults(), end, 3, seed))
                        .as("%d members, seed %d", members, seed)
                        .containsExactly("1", "2", "3", "from 4");
            }
        });
    }

    @ParameterizedTest
    @EnumSource
    void soItIsIfNothingWasEverHeardOfThePublisher(End end) {
        Seeds.run("UnheardTest", 2, seed -> assertThat(cutOff(3, NodeSettings.defaults(), end, 0, seed))
                .as("seed %d", seed)
                .containsExactly("from 1"));
    }

    @Test
    @Tag("full")
    void soItIsWhereEachMemberHasLinksToAFew() {
        // The others may still have what came meanwhile, and hand it on before or after they tell of the death.
        Seeds.run("UnheardTest", 1, seed -> {
            List<String> given = cutOff(30, FEW_LINKS, End.CRASH, 3, seed);
            assertThat(String.join(" ", given)).as("seed %d", seed).matches("1 2 3 (from 4.*|4 5 6 from 7)");
        });
    }

    @Test
    void aPublisherThatComesBackGoesOnWhereItWas() {
        Seeds.run("UnheardTest", 2, seed -> {
            SimulatedCluster cluster = start(3, NodeSettings.defaults(), seed);
            List<String> given = listen(cluster, Order.PUBLISHER);
            say(cluster, 1, 3);
            Partition cut = cluster.partition(Set.of(0), Set.of(1, 2));
            cluster.advance(Duration.ofSeconds(60));
            say(cluster, 4, 6);
            cut.heal();
            cluster.awaitMembership(Duration.ofSeconds(120));
            cluster.advance(Duration.ofSeconds(10));
            assertThat(given).as("seed %d", seed).containsExactly("1", "2", "3", "from 4", "4", "5", "6");
        });
    }

    @Test
    void whoeverStopsInOrderLeavesNoDoubt() {
        Seeds.run("UnheardTest", 5, seed -> {
            for (Order order : Order.values()) {
                SimulatedCluster cluster = start(5, NodeSettings.defaults(), seed);
                List<String> given = listen(cluster, order);
                topic(cluster.node(1), order).publish("last").subscribe();
                cluster.stop(1);
                cluster.stop(2);
                cluster.restart(2);
                cluster.advance(Duration.ofSeconds(60));
                assertThat(given).as("%s, seed %d", order, seed).containsExactly("last");
            }
        });
    }

    @Test
    void whoStoodStillWhileAPublisherSaidMuchAndStoppedIsToldWhatItMisses() {
        SimulatedCluster cluster = start(3, NodeSettings.defaults(), 3);
        List<String> given = listen(cluster, Order.PUBLISHER);
        cluster.stall(0, Duration.ofSeconds(30)); // outlasts the wait of a stopping publisher
        for (int i = 1; i <= 1000; i++) {
            topic(cluster.node(1), Order.PUBLISHER).publish("x".repeat(1000)).subscribe();
        }
        cluster.advance(Duration.ofSeconds(1));
        cluster.stop(1);
        cluster.advance(Duration.ofSeconds(60));
        assertThat(given.size() == 1000 || given.get(given.size() - 1).matches("from .*|.* to 1000"))
                .as("%d given, no gap", given.size())
                .isTrue();
    }

    /** With two members, nobody is left to tell the subscriber that it was removed. */
    @ParameterizedTest
    @CsvSource({"2, 8", "2, 25", "3, 8", "3, 25"})
    void aPausedSubscriberGetsTheMessagesOfAKilledPublisherOrAGap(int members, int seconds) {
        Seeds.run("UnheardTest", 20, seed -> {
            SimulatedCluster cluster = start(members, NodeSettings.defaults(), seed);
            List<String> given = listen(cluster, Order.PUBLISHER);
            cluster.stall(0, Duration.ofSeconds(seconds));
            cluster.advance(Duration.ofSeconds(seconds - 2));
            say(cluster, 1, 2);
            cluster.advance(Duration.ofSeconds(1));
            cluster.crash(1);
            cluster.advance(Duration.ofSeconds(30));
            assertThat(given).as("seed %d", seed).isIn(List.of("from 1"), List.of("1", "2", "from 3"));
        });
    }

    @Test
    void aShortPauseCausesNoGapForADeployOrALaterKill() {
        Seeds.run("UnheardTest", 20, seed -> {
            SimulatedCluster cluster = start(4, NodeSettings.defaults(), seed);
            List<Delivery<String>> given = new ArrayList<>();
            topic(cluster.node(0), Order.PUBLISHER).deliveries().subscribe(given::add);
            cluster.stall(0, Duration.ofSeconds(3));
            cluster.advance(Duration.ofSeconds(1));
            cluster.stop(1);
            cluster.advance(Duration.ofSeconds(4));
            cluster.crash(2);
            cluster.advance(Duration.ofSeconds(30));
            assertThat(given).as("seed %d", seed).isEmpty();
        });
    }

    @Test
    void whoGreetsANewcomerAndStopsAtOnceIsHeard() {
        Seeds.run("UnheardTest", 20, seed -> {
            SimulatedCluster cluster = start(5, NodeSettings.defaults(), seed);
            List<String> given = new ArrayList<>();
            Origin greeter = cluster.origin(1);
            cluster.stop(0);
            cluster.advance(Duration.ofSeconds(5));
            cluster.node(1)
                    .membership()
                    .filter(event -> event.type() == MembershipEvent.Type.JOINED
                            && event.member().id().equals(cluster.origin(0).id()))
                    .next()
                    .subscribe(joined -> {
                        topic(cluster.node(1), Order.PUBLISHER)
                                .publish("welcome")
                                .subscribe();
                        cluster.node(1).stop().subscribe();
                    });
            cluster.onStart((index, node) -> {
                if (index == 0) {
                    listen(node, greeter, Order.PUBLISHER, given);
                }
            });
            cluster.restart(0);
            cluster.advance(Duration.ofSeconds(60));
            assertThat(given).as("seed %d", seed).isNotEmpty();
        });
    }

    @Test
    void criticalMessagesAndCausalTopicsAreToldOfToo() {
        SimulatedCluster cluster = start(3, NodeSettings.defaults(), 1);
        List<String> causal = listen(cluster, Order.CAUSAL);
        List<Delivery<String>> critical = new ArrayList<>();
        Topic<String> alarms = cluster.node(0).topic("alarms", Codecs.utf8());
        alarms.with(SubscriberOptions.defaults().withBuffer(16, Overflow.ERROR))
                .deliveries()
                .subscribe(critical::add);
        topic(cluster.node(1), Order.CAUSAL).publish("1").subscribe();
        cluster.node(1)
                .topic("alarms", Codecs.utf8())
                .publish("fire", Priority.CRITICAL)
                .subscribe();
        cluster.advance(Duration.ofSeconds(1));
        Origin publisher = cluster.origin(1);
        cluster.crash(1);
        cluster.advance(Duration.ofSeconds(60));
        assertThat(causal).containsExactly("1", "from 2");
        assertThat(critical)
                .containsExactly(
                        new Message<>("alarms", publisher, Priority.CRITICAL, 1, "fire"),
                        new Gap<>("alarms", publisher, Priority.CRITICAL, 2, 1, Gap.Reason.LOST));
    }

    /** What the first member is given of the second, which says three things more and ends while the first is cut off. */
    private static List<String> cutOff(int members, NodeSettings settings, End end, int heard, long seed) {
        SimulatedCluster cluster = start(members, settings, seed);
        List<String> given = listen(cluster, Order.PUBLISHER);
        say(cluster, 1, heard);
        Partition cut =
                cluster.partition(Set.of(0), IntStream.range(1, members).boxed().collect(Collectors.toSet()));
        say(cluster, heard + 1, heard + 3);
        end.of(cluster, 1);
        cluster.advance(Duration.ofSeconds(20));
        cut.heal();
        cluster.advance(Duration.ofSeconds(120));
        // Whoever is seen once more when the cut heals ends a second time.
        return given.stream().distinct().toList();
    }

    private static SimulatedCluster start(int members, NodeSettings settings, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .settings(settings)
                .replay(Seeds.replay("UnheardTest", seed))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(30));
        cluster.advance(Duration.ofSeconds(10));
        return cluster;
    }

    private enum Order {
        PUBLISHER,
        CAUSAL
    }

    private static Topic<String> topic(Grapevine node, Order order) {
        return order == Order.CAUSAL ? node.causalTopic("chat", Codecs.utf8()) : node.topic("chat", Codecs.utf8());
    }

    private static void say(SimulatedCluster cluster, int from, int to) {
        for (int i = from; i <= to; i++) {
            topic(cluster.node(1), Order.PUBLISHER).publish("" + i).subscribe();
            cluster.advance(Duration.ofMillis(100));
        }
    }

    /** What the first member is given of the present life of the second. */
    private static List<String> listen(SimulatedCluster cluster, Order order) {
        Origin publisher = cluster.origin(1);
        List<String> given = new ArrayList<>();
        listen(cluster.node(0), publisher, order, given);
        return given;
    }

    private static void listen(Grapevine node, Origin publisher, Order order, List<String> given) {
        topic(node, order)
                .with(SubscriberOptions.defaults().withBuffer(1024, Overflow.ERROR))
                .deliveries()
                .subscribe(delivery -> {
                    if (delivery instanceof Message<String> message
                            && message.publisher().equals(publisher)) {
                        given.add(message.value());
                    } else if (delivery instanceof Gap<String> gap
                            && gap.publisher().equals(publisher)) {
                        given.add(gap.isOpenEnded() ? "from " + gap.from() : gap.from() + " to " + gap.to());
                    }
                });
    }
}
