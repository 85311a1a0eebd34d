package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.discovery.SeedProvider;
import dev.grapevine.protocol.step.DialFailure;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.simulation.network.Acceptor;
import dev.grapevine.simulation.network.ConnectionEnd;
import dev.grapevine.simulation.network.FrameCarrier;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.transport.LinkLimits;
import dev.grapevine.wire.Hello;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** What {@code ready()} guarantees when a start meets faults. */
@Tag("ci")
class StartupReadinessTest {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final Duration PAST_TIMEOUT = Duration.ofMinutes(3);
    private static final int ENTRIES = 100;

    private final SimulationContext context =
            new SimulationContext(1, "run the test again", LinkLimits.defaults(), FrameCarrier.encoding());

    @ParameterizedTest
    @CsvSource({"100, true", "4300, true", "100, false"})
    void aReplacementGetsAllEntriesAfterRefusedOrDroppedConnections(long millis, boolean refused) {
        Seeds.run("StartupReadinessTest", 20, seed -> {
            SimulatedCluster cluster = withLastStopped(2, seed);
            Partition fault =
                    refused ? cluster.faults().reject(Set.of(1), Set.of(0)) : cluster.partition(Set.of(1), Set.of(0));
            cluster.scheduler().schedule(fault::heal, millis, TimeUnit.MILLISECONDS);
            cluster.restart(1);
            cluster.await(cluster.node(1).ready(), LIMIT);
            assertThat(map(cluster.node(1)).size()).isEqualTo(ENTRIES);
        });
    }

    @Test
    void theGracePeriodRestartsWhenTheOnlyLinkDropsDuringTheSync() {
        Seeds.run("StartupReadinessTest", 20, seed -> {
            SimulatedCluster cluster = withLastStopped(2, seed);
            for (int i = 0; i < ENTRIES; i++) {
                cluster.await(map(cluster.node(0)).put("k" + i, "v".repeat(100_000)), LIMIT);
            }
            cluster.faults().bandwidth(1_000_000); // the sync outlasts the first grace period
            cluster.restart(1);
            cluster.advance(Duration.ofSeconds(6));
            assertThat(cluster.node(1).initialSync().stage()).isEqualTo(InitialSync.Stage.SYNCING);
            Partition fault = cluster.faults().reject(Set.of(1), Set.of(0));
            cluster.scheduler().schedule(fault::heal, 3, TimeUnit.SECONDS);
            cluster.faults().bandwidth(100_000_000);
            cluster.await(cluster.node(1).ready(), LIMIT);
            assertThat(map(cluster.node(1)).size()).isEqualTo(ENTRIES);
            assertThat(cluster.node(1).currentQuorum().present()).isEqualTo(2);
        });
    }

    @ParameterizedTest
    @CsvSource({"3, 1", "9, 1", "3, 120", "9, 120", "20, 60", "32, 60"})
    @Tag("full")
    void aReadyNodeKnowsAllMembersAndHasAMajority(int members, long latencyMillis) {
        Seeds.run("StartupReadinessTest", 10, seed -> {
            SimulatedCluster cluster = SimulatedCluster.builder()
                    .members(members)
                    .expectedMembers(members)
                    .seed(seed)
                    .latency(Duration.ofMillis(latencyMillis), Duration.ofMillis(1))
                    .start();
            cluster.advance(LIMIT);
            cluster.stop(members - 1);
            cluster.advance(LIMIT);
            cluster.restart(members - 1);
            Grapevine node = cluster.node(members - 1);
            cluster.await(node.ready(), Duration.ofSeconds(2));
            assertThat(node.members()).hasSize(members);
            assertThat(node.currentQuorum().present()).isEqualTo(members);
            cluster.await(map(node).majorityOnly().put("k", "v"), LIMIT);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 8})
    void nodesThatReachAllTheirSeedsSkipTheGracePeriod(int members) {
        Seeds.run("StartupReadinessTest", 20, seed -> {
            SimulatedCluster cluster =
                    SimulatedCluster.builder().members(members).seed(seed).start();
            for (int i = 0; i < members; i++) {
                cluster.await(cluster.node(i).ready(), LIMIT);
            }
            assertThat(cluster.time()).isLessThan(Duration.ofSeconds(1));
        });
    }

    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "true, true", "false, true"})
    void aFailedOrEmptyLookUpIsRetried(boolean fails, boolean alsoSeedsItself) {
        startHolder();
        SeedProvider provider = () -> {
            if (context.scheduler().nanos() > Duration.ofSeconds(4).toNanos()) {
                return Mono.just(List.of("node-0"));
            }
            return fails ? Mono.error(new IOException("registry down")) : Mono.just(List.of());
        };
        assertSyncs(start(
                builder().seeds(alsoSeedsItself ? List.of("node-1") : List.of()).seedProvider(provider)));
    }

    @Test
    void theFirstInstanceIsReadyAfterTheConfiguredGracePeriod() {
        Grapevine node = start(builder()
                .seeds("absent")
                .settings(all -> all.withAntiEntropy(maps -> maps.withReadyGracePeriod(Duration.ofSeconds(20)))));
        assertThat(isReadyWithin(node, Duration.ofMillis(19_900))).isFalse();
        assertThat(isReadyWithin(node, Duration.ofMillis(300))).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"NOT_TRUSTED", "WRONG_VERSION", "SUPERSEDED"})
    void refusedNodesStayUnreadyPastTheTimeoutAndSyncOnceAccepted(DialFailure cause) {
        startHolder();
        SimulatedHost holder = context.network().hosts().get(0);
        Acceptor accepting = holder.acceptor();
        holder.open(new Refusing(cause));
        Grapevine one = start(builder().seeds("node-0", "node-1", "node-2"));
        Grapevine other = start(builder().seeds("node-0", "node-1", "node-2"));
        assertThat(isReadyWithin(one, PAST_TIMEOUT)).isFalse();
        assertThat(other.members()).hasSize(2);
        assertThat(other.initialSync().refusals()).singleElement().asString().contains("node-0", cause.name());
        context.network().conditions().latency(Duration.ofMillis(60), Duration.ZERO);
        holder.open(accepting);
        assertSyncs(one);
        assertSyncs(other);
    }

    @Test
    void nodesBehindARefusedPeerStayUnreadyWithItAndSyncOnceAccepted() {
        startHolder();
        SimulatedHost holder = context.network().hosts().get(0);
        Acceptor accepting = holder.acceptor();
        holder.open(new Refusing(DialFailure.NOT_TRUSTED));
        Grapevine refused = start(builder().seeds("node-0"));
        assertThat(isReadyWithin(refused, LIMIT)).isFalse();
        Grapevine second = start(builder().seeds("node-1"));
        assertThat(isReadyWithin(second, LIMIT)).isFalse();
        Grapevine third = start(builder().seeds("node-2"));
        assertThat(isReadyWithin(refused, PAST_TIMEOUT)).isFalse();
        assertThat(third.initialSync().refusals()).singleElement().asString().contains("is refused by the cluster");
        context.network().conditions().latency(Duration.ofMillis(60), Duration.ZERO);
        holder.open(accepting);
        List<Grapevine> all = List.of(refused, second, third);
        assertThat(context.runUntil(
                        () -> all.stream()
                                .anyMatch(node -> node.initialSync().isReady()
                                        && map(node).size() < ENTRIES),
                        LIMIT))
                .as("ready without the data")
                .isFalse();
        all.forEach(this::assertSyncs);
    }

    @Test
    void aLinkedPeerLearnsWhenARefusalBeginsAndEnds() {
        SimulatedHost seed = context.addHost();
        start(builder().seeds("node-0"));
        Grapevine behind = start(builder().seeds("node-1", "absent"));
        assertThat(isReadyWithin(behind, Duration.ofSeconds(2))).isFalse();
        seed.open(new Refusing(DialFailure.NOT_TRUSTED));
        assertThat(isReadyWithin(behind, PAST_TIMEOUT)).isFalse();
        seed.open(new Refusing(DialFailure.FOREIGN_CLUSTER));
        assertReadyAfterGrace(behind);
    }

    @Test
    void nodesThatWereAllRefusedDoNotWaitForEachOther() {
        SimulatedHost seed = context.addHost();
        seed.open(new Refusing(DialFailure.NOT_TRUSTED));
        Grapevine one = start(builder().seeds("node-0"));
        Grapevine other = start(builder().seeds("node-0", "node-1"));
        assertThat(isReadyWithin(other, LIMIT)).isFalse();
        seed.open(new Refusing(DialFailure.FOREIGN_CLUSTER));
        assertThat(isReadyWithin(one, LIMIT)).isTrue();
        assertThat(isReadyWithin(other, LIMIT)).isTrue();
    }

    @Test
    void leavingDoesNotMakeANodeReady() {
        Grapevine node = start(builder().seeds("absent"));
        assertThat(isReadyWithin(node, Duration.ofSeconds(1))).isFalse();
        node.leave().subscribe();
        assertThat(isReadyWithin(node, LIMIT)).isFalse();
    }

    @Test
    void theOverrideTreatsARefusingSeedAsUnreachable() {
        context.addHost().open(new Refusing(DialFailure.NOT_TRUSTED));
        assertReadyAfterGrace(start(builder()
                .seeds("node-0")
                .settings(all -> all.withAntiEntropy(maps -> maps.withReadyWhenRefused(true)))));
    }

    @Test
    void aRefusalEndsWhenAnotherClusterTakesOverTheAddress() {
        SimulatedHost seed = context.addHost();
        seed.open(new Refusing(DialFailure.NOT_TRUSTED));
        Grapevine node = start(builder().seeds("node-0"));
        assertThat(isReadyWithin(node, PAST_TIMEOUT)).isFalse();
        seed.open(new Refusing(DialFailure.FOREIGN_CLUSTER));
        assertReadyAfterGrace(node);
    }

    @Test
    void aReadyPeerOutweighsARefusingSeed() {
        startHolder();
        context.addHost().open(new Refusing(DialFailure.NOT_TRUSTED));
        Grapevine node = start(builder().seeds("node-0", "node-1", "absent"));
        assertThat(isReadyWithin(node, Duration.ofMillis(500))).isTrue();
        assertSyncs(node);
    }

    private void assertReadyAfterGrace(Grapevine node) {
        assertThat(isReadyWithin(node, Duration.ofMillis(4900))).isFalse();
        assertThat(isReadyWithin(node, Duration.ofSeconds(3))).isTrue();
        assertThat(node.initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
    }

    private void assertSyncs(Grapevine node) {
        assertThat(isReadyWithin(node, LIMIT)).isTrue();
        assertThat(node.initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
        assertThat(map(node).size()).isEqualTo(ENTRIES);
    }

    private boolean isReadyWithin(Grapevine node, Duration time) {
        return context.runUntil(() -> node.initialSync().isReady(), time);
    }

    private void startHolder() {
        Grapevine holder = start(builder());
        fill(holder);
        assertThat(isReadyWithin(holder, Duration.ofMillis(100))).isTrue();
    }

    private GrapevineBuilder builder() {
        return SimulatedBuilders.onNextHost(context);
    }

    private Grapevine start(GrapevineBuilder builder) {
        Grapevine node = builder.build();
        node.start().subscribe(started -> {}, context.network()::broken);
        return node;
    }

    private static SimulatedCluster withLastStopped(int members, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .expectedMembers(members)
                .seed(seed)
                .start();
        cluster.awaitMembership(LIMIT);
        cluster.stop(members - 1);
        fill(cluster.node(0));
        cluster.advance(LIMIT);
        return cluster;
    }

    private static void fill(Grapevine node) {
        for (int i = 0; i < ENTRIES; i++) {
            map(node).put("k" + i, "v").subscribe();
        }
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("m", Codecs.utf8());
    }

    private record Refusing(DialFailure cause) implements Acceptor {
        @Override
        public DialFailure judge(Hello remote, Bytes extension, boolean dialled) {
            return cause;
        }

        @Override
        public Hello hello() {
            throw new AssertionError("A refused peer gets no hello");
        }

        @Override
        public boolean accepted(ConnectionEnd end) {
            return false;
        }

        @Override
        public void rejected(RejectReason reason, String detail) {}
    }
}
