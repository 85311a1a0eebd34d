package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.LinkState;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.NodeSettings;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Members that are short of CPU, and what a member costs in a cluster of more than 16. */
@NullMarked
@Tag("ci")
class OverloadSimulationTest {

    private static final String NAME = "OverloadSimulationTest";

    /** A hundred tasks per second, of which a member needs about ten. */
    private static final Duration SLOW_TASK = Duration.ofMillis(10);

    private static final Duration STARVED_TASK = Duration.ofMillis(200);

    @Test
    void aClusterRecoversByItselfWhenAnOverloadEnds() {
        Seeds.run(NAME, TestScale.size(1, 20), seed -> {
            SimulatedCluster cluster = settled(seed, 24, NodeSettings.defaults());
            AtomicInteger deaths = countDeaths(cluster);
            long usualLoad = publishFor(cluster, 20, SLOW_TASK);

            publishFor(cluster, 20, STARVED_TASK);
            publishFor(cluster, 30, SLOW_TASK);

            assertThat(publishFor(cluster, 20, SLOW_TASK)).as("tasks").isLessThan(2 * usualLoad);
            assertThat(unhealthyLinks(cluster)).as("unhealthy links of 552").isLessThan(24);
            assertThat(deaths).hasValue(0);
        });
    }

    @Test
    void membersThatAreShortOfCpuFormAClusterWithoutAFalseDeath() {
        Seeds.run(NAME, TestScale.size(1, 20), seed -> {
            SimulatedCluster cluster = builder(seed, 1).start();
            AtomicInteger deaths = countDeaths(cluster);
            while (cluster.size() < 40) {
                cluster.grow(cluster.size() + 1);
                cluster.faults().starve(cluster.size() - 1, SLOW_TASK);
                cluster.advance(Duration.ofMillis(250));
            }
            cluster.advance(Duration.ofSeconds(60));

            assertThat(deaths).hasValue(0);
            assertThat(nodes(cluster))
                    .allSatisfy(node -> assertThat(node.links()).hasSize(39));
            assertThat(unhealthyLinks(cluster)).isZero();
        });
    }

    @Test
    void aFrozenMemberIsStillRemovedDuringAnOverload() {
        Seeds.run(NAME, TestScale.size(1, 20), seed -> {
            SimulatedCluster cluster = settled(seed, 20, NodeSettings.defaults());
            publishFor(cluster, 20, Duration.ofMillis(100));

            cluster.stall(19, Duration.ofHours(1));

            assertThat(cluster.runUntil(() -> cluster.node(0).members().size() < 20, Duration.ofMinutes(2)))
                    .isTrue();
            assertThat(cluster.node(0).members())
                    .noneMatch(member -> member.origin().equals(cluster.origin(19)));
        });
    }

    @Test
    void aHealedPartitionDoesNotSlowTheRemovalOfAFrozenMember() {
        Seeds.run(NAME, TestScale.size(1, 20), seed -> {
            SimulatedCluster cluster = settled(seed, 24, NodeSettings.defaults());
            cluster.partition(
                    IntStream.range(0, 14).boxed().collect(Collectors.toSet()),
                    IntStream.range(14, 24).boxed().collect(Collectors.toSet()));
            cluster.advance(Duration.ofSeconds(40));
            cluster.heal();
            cluster.awaitMembership(Duration.ofMinutes(1));
            cluster.advance(Duration.ofSeconds(2));

            cluster.stall(5, Duration.ofHours(1));

            assertThat(cluster.runUntil(() -> cluster.node(0).members().size() == 23, Duration.ofSeconds(15)))
                    .isTrue();
        });
    }

    @Test
    void oneBadLinkInALargeMeshIsBypassedWithinThreeSeconds() {
        Seeds.run(NAME, TestScale.size(1, 20), seed -> {
            SimulatedCluster cluster = settled(seed, 32, NodeSettings.defaults());
            AtomicInteger received = new AtomicInteger();
            cluster.node(2).topic("news", Codecs.utf8()).messages().subscribe(message -> received.incrementAndGet());

            cluster.partition(Set.of(1), Set.of(2));
            cluster.node(1).topic("news", Codecs.utf8()).publish("text").subscribe();

            assertThat(cluster.runUntil(() -> received.get() == 1, Duration.ofSeconds(3)))
                    .isTrue();
        });
    }

    @Test
    void aJoinerThatCannotReachOneMemberOfALargeMeshGetsARelay() {
        Seeds.run(NAME, TestScale.size(1, 20), seed -> {
            SimulatedCluster cluster = settled(seed, 32, NodeSettings.defaults());
            cluster.grow(33);
            cluster.partition(Set.of(7), Set.of(32));
            AtomicInteger received = new AtomicInteger();
            cluster.node(7).topic("news", Codecs.utf8()).messages().subscribe(message -> received.incrementAndGet());
            cluster.advance(Duration.ofMillis(500));

            cluster.node(32).topic("news", Codecs.utf8()).publish("text").subscribe();

            assertThat(cluster.runUntil(() -> received.get() == 1, Duration.ofSeconds(3)))
                    .isTrue();
        });
    }

    @Test
    void aKillInALargeMeshIsKnownToAllWithinTwoSecondsAndCostsFewTasks() {
        Seeds.run(NAME, TestScale.size(1, 20), seed -> {
            SimulatedCluster cluster = settled(seed, 32, NodeSettings.defaults());
            long before = cluster.scheduler().executed();

            cluster.crash(31);
            cluster.advance(Duration.ofSeconds(2));

            assertThat(nodes(cluster).limit(31))
                    .allSatisfy(node -> assertThat(node.members()).hasSize(31));
            assertThat((cluster.scheduler().executed() - before) / 31)
                    .as("tasks per member")
                    .isLessThan(62);
        });
    }

    /** A member of 16 runs about five. The simulator has no keep-alives, which {@code KeepAliveTest} counts. */
    @ParameterizedTest(name = "maxPeers {0}")
    @CsvSource({"256, 5", "24, 8"})
    void anIdleMemberRunsFewTasksPerSecond(int maxPeers, int maxTasks) {
        int members = TestScale.size(40, 100);
        SimulatedCluster cluster =
                settled(1, members, NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(maxPeers)));
        nodes(cluster)
                .forEach(node ->
                        node.topic("news", Codecs.utf8()).publish("text").subscribe());
        cluster.advance(Duration.ofSeconds(70));

        long before = cluster.scheduler().executed();
        cluster.advance(Duration.ofSeconds(100));

        assertThat((cluster.scheduler().executed() - before) / 100.0 / members).isLessThan(maxTasks);
    }

    private static SimulatedClusterBuilder builder(long seed, int members) {
        return SimulatedCluster.builder()
                .members(members)
                .seedMembers(1)
                .seed(seed)
                .replay(Seeds.replay(NAME, seed));
    }

    private static SimulatedCluster settled(long seed, int members, NodeSettings settings) {
        SimulatedCluster cluster = builder(seed, members).settings(settings).start();
        cluster.awaitMembership(Duration.ofSeconds(30));
        cluster.advance(Duration.ofSeconds(35));
        return cluster;
    }

    private static AtomicInteger countDeaths(SimulatedCluster cluster) {
        AtomicInteger deaths = new AtomicInteger();
        cluster.onStart((index, node) -> node.membership()
                .filter(event -> event.type() == MembershipEvent.Type.DIED)
                .subscribe(death -> deaths.incrementAndGet()));
        return deaths;
    }

    /** Lets the members take turns to publish a message per second, and returns the number of tasks. */
    private static long publishFor(SimulatedCluster cluster, int seconds, Duration taskTime) {
        long before = cluster.scheduler().executed();
        IntStream.range(0, cluster.size()).forEach(member -> cluster.faults().starve(member, taskTime));
        for (int second = 0; second < seconds; second++) {
            int member = (int) (cluster.time().toSeconds() % cluster.size());
            cluster.node(member).topic("news", Codecs.utf8()).publish("text").subscribe();
            cluster.advance(Duration.ofSeconds(1));
        }
        return cluster.scheduler().executed() - before;
    }

    private static long unhealthyLinks(SimulatedCluster cluster) {
        return nodes(cluster)
                .flatMap(node -> node.links().stream())
                .filter(link -> link.state() != LinkState.HEALTHY)
                .count();
    }

    private static Stream<Grapevine> nodes(SimulatedCluster cluster) {
        return IntStream.range(0, cluster.size()).mapToObj(cluster::node);
    }
}
