package dev.grapevine.simulation;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A member returns after the others have removed it, in a full mesh and in partial-view mode. */
@NullMarked
@Tag("ci")
class ReturningMemberTest {

    private static final String NAME = "ReturningMemberTest";
    private static final int MEMBERS = 9;
    private static final int ABSENT = MEMBERS - 1;
    private static final int JOINER = MEMBERS;

    @ParameterizedTest
    @ValueSource(ints = {256, 5})
    @Tag("full")
    void theOthersDoNotSuspectEachOtherWhenAPausedMemberResumes(int maxPeers) {
        Seeds.run(NAME, 5, seed -> {
            SimulatedCluster cluster = settled(seed, maxPeers);
            List<MembershipEvent> events = new ArrayList<>();
            others().forEach(member -> cluster.node(member).membership().subscribe(events::add));

            cluster.stall(ABSENT, ofSeconds(20));
            cluster.advance(ofSeconds(30));

            assertThat(events)
                    .filteredOn(event -> event.type() == MembershipEvent.Type.SUSPECTED)
                    .extracting(event -> event.member().origin())
                    .containsOnly(cluster.origin(ABSENT));
        });
    }

    @ParameterizedTest
    @CsvSource({"256, 1, 2", "256, 1, 8", "256, 15, 2", "256, 15, 20", "5, 1, 8", "5, 15, 2", "5, 15, 20"})
    void itExchangesTheMissedMessagesWithAMemberThatJoinedMeanwhile(
            int maxPeers, int secondsUntilJoin, int secondsUntilHeal) {
        Seeds.run(NAME, 5, seed -> {
            SimulatedCluster cluster = settled(seed, maxPeers);
            publish(cluster, ABSENT, "old");
            cluster.advance(ofSeconds(1));
            cluster.partition(Set.of(ABSENT), others());
            cluster.advance(ofSeconds(secondsUntilJoin));
            cluster.grow(JOINER + 1);
            cluster.partition(Set.of(ABSENT), Set.of(JOINER));
            List<List<String>> received = List.of(subscribe(cluster, ABSENT), subscribe(cluster, JOINER));
            cluster.advance(ofSeconds(1));

            publish(cluster, ABSENT, "absent");
            publish(cluster, JOINER, "joiner");
            cluster.advance(ofSeconds(secondsUntilHeal));
            cluster.heal();
            cluster.advance(ofSeconds(30));

            assertThat(received).containsExactly(List.of("absent", "joiner"), List.of("joiner", "absent"));
        });
    }

    @Test
    void aMemberThatJoinedMeanwhileGetsAGapForWhatWasEvicted() {
        SimulatedCluster cluster = settled(1, 256);
        cluster.partition(Set.of(ABSENT), others());
        cluster.grow(JOINER + 1);
        cluster.partition(Set.of(ABSENT), Set.of(JOINER));
        List<Delivery<String>> deliveries = deliveries(cluster, JOINER);
        cluster.advance(ofSeconds(40));
        deliveries.clear();

        long messages = NodeSettings.defaults().dissemination().retainedBytes() / 30_000 + 10;
        for (int i = 0; i < messages; i++) {
            publish(cluster, ABSENT, "x".repeat(30_000));
        }
        cluster.heal();
        cluster.advance(ofSeconds(30));

        assertThat(deliveries).first().isInstanceOfSatisfying(Gap.class, gap -> assertThat(gap.from())
                .isOne());
        assertThat(deliveries).last().isInstanceOfSatisfying(Message.class, last -> assertThat(last.sequence())
                .isEqualTo(messages));
    }

    @ParameterizedTest
    @CsvSource({"256, 1, false", "256, 1, true", "256, 4, false", "5, 1, false", "5, 1, true", "5, 4, false"})
    @Tag("full")
    void itGetsTheMessageOrAGapFromAPublisherThatStartedAndEndedMeanwhile(
            int maxPeers, int absentMembers, boolean isKilled) {
        Seeds.run(NAME, 20, seed -> {
            Random random = new Random(seed * 7919);
            SimulatedCluster cluster = settled(seed, maxPeers);
            Set<Integer> absent = range(MEMBERS - absentMembers, MEMBERS);
            List<List<Delivery<String>>> received = absent.stream()
                    .sorted()
                    .map(member -> deliveries(cluster, member))
                    .toList();
            cluster.partition(absent, range(0, MEMBERS - absentMembers));
            cluster.advance(ofMillis(1L << random.nextInt(8, 17)));
            cluster.grow(JOINER + 1);
            cluster.partition(absent, Set.of(JOINER));
            Origin publisher = cluster.origin(JOINER);
            cluster.advance(ofSeconds(1));
            publish(cluster, JOINER, "missed");
            if (isKilled) {
                cluster.crash(JOINER);
            } else {
                cluster.await(cluster.node(JOINER).stop(), ofSeconds(60));
            }
            cluster.advance(ofMillis(1L << random.nextInt(5, 16)));

            cluster.heal();
            cluster.advance(ofSeconds(60));

            assertThat(received).allSatisfy(deliveries -> assertThat(deliveries)
                    .extracting(ReturningMemberTest::publisherOf)
                    .contains(publisher));
        });
    }

    @ParameterizedTest
    @CsvSource({"256, true", "256, false", "5, true", "5, false"})
    @Tag("full")
    void itGetsTheMessageOrAGapFromANewPublisherThatEndsDuringItsReturn(int maxPeers, boolean isKilled) {
        Seeds.run(NAME, 20, seed -> {
            SimulatedCluster cluster = settled(seed, maxPeers);
            List<Delivery<String>> received = deliveries(cluster, ABSENT);
            cluster.partition(Set.of(ABSENT), others());
            cluster.grow(JOINER + 1);
            cluster.partition(Set.of(ABSENT), Set.of(JOINER));
            Origin publisher = cluster.origin(JOINER);
            cluster.advance(ofSeconds(50));
            publish(cluster, JOINER, "missed");

            cluster.heal();
            assertThat(cluster.runUntil(() -> cluster.node(ABSENT).members().size() > 1, ofSeconds(60)))
                    .isTrue();
            if (isKilled) {
                cluster.crash(JOINER);
            } else {
                cluster.stop(JOINER);
            }
            cluster.advance(ofSeconds(30));

            assertThat(received).extracting(ReturningMemberTest::publisherOf).contains(publisher);
        });
    }

    private static Origin publisherOf(Delivery<String> delivery) {
        return delivery instanceof Gap<String> gap ? gap.publisher() : ((Message<String>) delivery).publisher();
    }

    private static List<Delivery<String>> deliveries(SimulatedCluster cluster, int member) {
        List<Delivery<String>> deliveries = new ArrayList<>();
        cluster.node(member).topic("t", Codecs.utf8()).deliveries().subscribe(deliveries::add);
        return deliveries;
    }

    private static Set<Integer> range(int from, int to) {
        return Set.copyOf(IntStream.range(from, to).boxed().toList());
    }

    private static Set<Integer> others() {
        return range(0, ABSENT);
    }

    private static List<String> subscribe(SimulatedCluster cluster, int member) {
        List<String> values = new ArrayList<>();
        cluster.node(member)
                .topic("t", Codecs.utf8())
                .messages()
                .map(Message::value)
                .subscribe(values::add);
        return values;
    }

    private static void publish(SimulatedCluster cluster, int member, String value) {
        cluster.await(cluster.node(member).topic("t", Codecs.utf8()).publish(value), ofSeconds(5));
    }

    private static SimulatedCluster settled(long seed, int maxPeers) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(MEMBERS)
                .seed(seed)
                .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(maxPeers)
                        .withViews(views -> views.withViews(4, 24))))
                .replay(Seeds.replay(NAME, seed))
                .start();
        cluster.advance(ofSeconds(15));
        return cluster;
    }
}
