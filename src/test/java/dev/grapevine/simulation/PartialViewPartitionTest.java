package dev.grapevine.simulation;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.topic.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A few members are cut off from a cluster in partial-view mode, where they had no link to most of it. */
@NullMarked
@Tag("full")
class PartialViewPartitionTest {

    private static final String NAME = "PartialViewPartitionTest";

    @Test
    void aMemberThatIsCutOffLosesItsQuorumAndReturnsWithoutDisturbingTheOthers() {
        cutOff(1, cluster(1).members(20), 30);
    }

    @ParameterizedTest
    @CsvSource({"1, 30", "2, 60", "5, 60", "13, 60"})
    void aGroupThatIsCutOffLosesItsQuorumAndReturnsWithoutDisturbingTheOthers(int group, int removalSeconds) {
        Seeds.run(NAME, 3, seed -> cutOff(group, cluster(seed), removalSeconds));
    }

    private static SimulatedClusterBuilder cluster(long seed) {
        return SimulatedCluster.builder()
                .members(40)
                .expectedMembers(3)
                .seed(seed)
                .encoding(false)
                .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(16)))
                .replay(Seeds.replay(NAME, seed));
    }

    private static void cutOff(int group, SimulatedClusterBuilder builder, int removalSeconds) {
        SimulatedCluster cluster = builder.start();
        cluster.awaitMembership(ofMinutes(1));
        cluster.advance(ofSeconds(20));
        List<Integer> all = IntStream.range(0, cluster.size()).boxed().toList();
        List<Integer> majority = all.subList(0, all.size() - group);
        List<Integer> minority = all.subList(majority.size(), all.size());
        List<List<String>> received =
                all.stream().map(member -> subscribe(cluster, member)).toList();
        List<String> sent = new ArrayList<>(publishOnAll(cluster, "before"));

        cluster.partition(Set.copyOf(majority), Set.copyOf(minority));
        cluster.advance(ofSeconds(30));
        assertThat(minority)
                .noneMatch(member -> cluster.node(member).currentQuorum().isMajority());
        cluster.advance(ofSeconds(removalSeconds - 30));
        assertThat(minority).allMatch(member -> cluster.node(member).members().size() <= group);
        sent.addAll(publishOnAll(cluster, "during"));

        List<MembershipEvent> events = new ArrayList<>();
        majority.forEach(member -> cluster.node(member).membership().subscribe(events::add));
        List<?> healthy = majority.stream().map(cluster::origin).toList();
        cluster.heal();
        cluster.awaitMembership(ofMinutes(1));
        cluster.advance(ofSeconds(20));
        assertThat(events)
                .filteredOn(event -> healthy.contains(event.member().origin()))
                .extracting(MembershipEvent::type)
                .containsOnly(MembershipEvent.Type.JOINED);
        assertThat(all).allMatch(member -> cluster.node(member).currentQuorum().isMajority());
        assertThat(received).allSatisfy(values -> assertThat(values).containsExactlyInAnyOrderElementsOf(sent));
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

    private static List<String> publishOnAll(SimulatedCluster cluster, String prefix) {
        List<String> sent = new ArrayList<>();
        for (int member = 0; member < cluster.size(); member++) {
            cluster.await(cluster.node(member).topic("t", Codecs.utf8()).publish(prefix + member), ofSeconds(5));
            sent.add(prefix + member);
        }
        cluster.advance(ofSeconds(1));
        return sent;
    }
}
