package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Whoever is shown as present is given what is published from then on: members greet whom they see join. */
@Tag("ci")
class GreetingTest {

    private static final Duration DEADLINE = Duration.ofSeconds(30);
    private static final NodeSettings FEW_LINKS = NodeSettings.defaults()
            .withOverlay(overlay -> overlay.withMaxPeers(8).withViews(views -> views.withViews(4, 12)));

    /** What is said, and how. */
    enum Kind {
        NORMAL,
        CRITICAL,
        CAUSAL,
        LARGE
    }

    @ParameterizedTest
    @EnumSource
    void aNewcomerIsGivenTheGreetingsOfAllWhoSawItJoin(Kind kind) {
        Seeds.run("GreetingTest", 1, seed -> greet(kind, 10, NodeSettings.defaults(), seed));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void soItIsWhereEachMemberHasLinksToAFew(Kind kind) {
        Seeds.run("GreetingTest", 1, seed -> greet(kind, 30, FEW_LINKS, seed));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void theFirstMessageAfterAHealedSplitReachesAllWhoAreShown(Kind kind) {
        Seeds.run("GreetingTest", 1, seed -> afterSplit(kind, 10, NodeSettings.defaults(), seed));
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void soItDoesWhereEachMemberHasLinksToAFew(Kind kind) {
        Seeds.run("GreetingTest", 1, seed -> afterSplit(kind, 30, FEW_LINKS, seed));
    }

    private static SimulatedCluster start(int members, NodeSettings settings, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .seed(seed)
                .settings(settings)
                .replay(Seeds.replay("GreetingTest", seed))
                .start();
        cluster.awaitMembership(DEADLINE);
        cluster.advance(Duration.ofSeconds(10));
        return cluster;
    }

    private static void greet(Kind kind, int members, NodeSettings settings, long seed) {
        SimulatedCluster cluster = start(members, settings, seed);
        Hall hall = new Hall(cluster, kind);
        cluster.onStart(hall::enter);
        cluster.advance(Duration.ofSeconds(1));
        hall.isOpen = true;
        for (int round = 1; round <= 3; round++) {
            int newcomer = (int) (seed + round) % members;
            cluster.stop(newcomer);
            cluster.awaitMembership(DEADLINE);
            cluster.restart(newcomer);
            cluster.awaitMembership(DEADLINE);
            cluster.runUntil(() -> hall.missing().isEmpty(), Duration.ofSeconds(10));
            assertThat(hall.missing()).as("seed %d, round %d", seed, round).isEmpty();
            assertThat(hall.gaps).as("gaps, seed %d, round %d", seed, round).isEmpty();
        }
        assertThat(hall.sent).isGreaterThan(members);
    }

    private static void afterSplit(Kind kind, int members, NodeSettings settings, long seed) {
        SimulatedCluster cluster = start(members, settings, seed);
        Set<Integer> one = new TreeSet<>();
        Set<Integer> other = new TreeSet<>();
        for (int i = 0; i < members; i++) {
            (i % 2 == 0 ? one : other).add(i);
        }
        Partition split = cluster.partition(one, other);
        cluster.advance(Duration.ofSeconds(60));
        Hall hall = new Hall(cluster, kind);
        cluster.onStart(hall::listen);
        split.heal();
        cluster.awaitMembership(Duration.ofSeconds(120));
        int speaker = (int) seed % members;
        for (int i = 0; i < members; i++) {
            hall.greet(cluster.node(speaker), cluster.origin(i));
        }
        cluster.runUntil(() -> hall.missing().isEmpty(), Duration.ofSeconds(120));
        assertThat(hall.missing()).as("seed %d", seed).isEmpty();
    }

    /** Remembers who was greeted by whom, and who heard it. */
    private static final class Hall {

        private final SimulatedCluster cluster;
        private final Kind kind;
        private final Map<Origin, Set<String>> due = new TreeMap<>();
        private final List<Gap<String>> gaps = new ArrayList<>();
        private boolean isOpen;
        private int sent;

        Hall(SimulatedCluster cluster, Kind kind) {
            this.cluster = cluster;
            this.kind = kind;
        }

        private Topic<String> topic(Grapevine node) {
            return kind == Kind.CAUSAL
                    ? node.causalTopic("welcome", Codecs.utf8())
                    : node.topic("welcome", Codecs.utf8());
        }

        void enter(int index, Grapevine node) {
            listen(index, node);
            say("I am " + index, node);
            node.membership()
                    .filter(event -> event.type() == MembershipEvent.Type.JOINED)
                    .map(event -> event.member().origin())
                    .filter(joined -> isOpen && !joined.equals(node.self().origin()))
                    .subscribe(joined -> greet(node, joined));
        }

        void listen(int index, Grapevine node) {
            topic(node)
                    .with(SubscriberOptions.defaults().withBuffer(1024, Overflow.ERROR))
                    .deliveries()
                    .subscribe(delivery -> {
                        if (delivery instanceof Message<String> message) {
                            due.getOrDefault(node.self().origin(), new TreeSet<>())
                                    .remove(message.value().strip());
                        } else if (delivery instanceof Gap<String> gap) {
                            gaps.add(gap);
                        }
                    });
        }

        void greet(Grapevine by, Origin whom) {
            String greeting = by.self().id() + " greets " + whom;
            due.computeIfAbsent(whom, origin -> new TreeSet<>()).add(greeting);
            sent++;
            say(greeting, by);
        }

        private void say(String words, Grapevine by) {
            String said = kind == Kind.LARGE ? words + " ".repeat(100_000) : words;
            topic(by)
                    .publish(said, kind == Kind.CRITICAL ? Priority.CRITICAL : Priority.NORMAL)
                    .subscribe(nothing -> {}, stopped -> {});
        }

        /** Greetings of those who are there and have not heard them. */
        List<String> missing() {
            return IntStream.range(0, cluster.size())
                    .filter(cluster::isRunning)
                    .mapToObj(cluster::origin)
                    .flatMap(origin -> due.getOrDefault(origin, Set.of()).stream())
                    .toList();
        }
    }
}
