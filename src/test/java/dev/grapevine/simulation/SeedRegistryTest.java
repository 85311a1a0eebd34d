package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import dev.grapevine.Grapevine;
import dev.grapevine.GrapevineBuilder;
import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.membership.Address;
import dev.grapevine.protocol.step.JoinState;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.link.Registration;
import dev.grapevine.simulation.network.FrameCarrier;
import dev.grapevine.simulation.network.SimulatedHost;
import dev.grapevine.simulation.network.SimulatedTransport;
import dev.grapevine.transport.LinkLimits;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** What nodes conclude from a seed registry, in virtual time. */
@NullMarked
@Tag("ci")
class SeedRegistryTest {

    private static final Logger LOG = (Logger) LoggerFactory.getLogger(Registration.class);
    private static final String SHARED = "172.17.0.2:7946";
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final SimulationContext context =
            new SimulationContext(1, "run the test again", LinkLimits.defaults(), FrameCarrier.encoding());
    private final Map<String, Long> renewedAt = new TreeMap<>();
    private final List<Connection> connections = new ArrayList<>();
    private ChronoUnit resolution = ChronoUnit.NANOS;

    enum State {
        UP,
        FAILING,
        HANGING,
        EMPTY
    }

    @AfterEach
    void resetLogLevel() {
        LOG.setLevel(null);
    }

    @Test
    void nodesThatStartTogetherMeetBeforeAnyIsReady() {
        List<Grapevine> nodes = List.of(start(State.UP), start(State.UP), start(State.UP));

        assertThat(context.runUntil(() -> nodes.stream().anyMatch(SeedRegistryTest::isReady), MINUTE))
                .isTrue();

        assertThat(nodes).filteredOn(SeedRegistryTest::isReady).allMatch(node -> size(node) > 1);
        assertThat(context.runUntil(() -> nodes.stream().allMatch(node -> size(node) == 3), SECOND))
                .isTrue();
    }

    @Test
    void theFirstNodeIsReadyAndAloneAfterTheGracePeriod() {
        Grapevine node = start(State.UP);

        assertThat(isReadyWithin(node, Duration.ofSeconds(4))).isFalse();
        assertThat(isReadyWithin(node, Duration.ofSeconds(2))).isTrue();
        assertThat(node.currentState()).isEqualTo(JoinState.ALONE);
    }

    @Test
    void theEntryOfAKilledNodeExpiresAndThatOfAStoppedOneGoesImmediately() {
        startCluster();
        Grapevine stopped = start(State.UP);
        start(State.UP);
        pass(MINUTE);
        assertThat(renewedAt).hasSize(4);

        stopped.stop().subscribe();
        context.network().crash(context.network().hosts().get(3));
        pass(Duration.ofSeconds(5));
        assertThat(renewedAt).containsOnlyKeys(address(0), address(1), address(3));

        pass(Duration.ofSeconds(70));
        assertThat(renewedAt).containsOnlyKeys(address(0), address(1));
    }

    @ParameterizedTest
    @EnumSource(names = {"FAILING", "HANGING", "EMPTY"})
    @Tag("full")
    void anOutageNeitherSplitsTheClusterNorMakesANewNodeReadyAlone(State outage) {
        List<Grapevine> running = startCluster();
        connections.forEach(connection -> connection.state = outage);
        Grapevine late = start(outage);

        assertThat(context.runUntil(
                        () -> isReady(late) || running.stream().anyMatch(node -> size(node) != 2),
                        Duration.ofMinutes(10)))
                .isFalse();
        assertThat(late.currentState()).isEqualTo(JoinState.SEEKING);

        connections.forEach(connection -> connection.state = State.UP);
        assertSyncs(late);
    }

    @Test
    void aNodeThatStartsBeforeTheClusterHasRenewedItsExpiredEntriesWaitsForThem() {
        startCluster();
        connections.forEach(connection -> connection.state = State.FAILING);
        pass(Duration.ofMinutes(2));
        Grapevine late = start(State.UP);

        assertThat(isReadyWithin(late, Duration.ofSeconds(7))).isFalse();

        connections.forEach(connection -> connection.state = State.UP);
        assertSyncs(late);
    }

    @Test
    void aNodeStaysUnreadyWhileAnInstanceThatItCannotReachRenewsItsEntry() {
        List<Grapevine> node = new ArrayList<>();

        List<String> lines = LogLines.of(Registration.class.getName(), () -> {
            for (int round = 0; round < 18; round++) {
                renewedAt.put("node-9:7946", now());
                if (node.isEmpty()) {
                    node.add(start(State.UP));
                }
                assertThat(isReadyWithin(node.get(0), Duration.ofSeconds(10))).isFalse();
            }
        });

        assertThat(lines).hasSize(3).allMatch(line -> line.contains("not reachable") && line.contains("node-9:7946"));
        assertThat(isReadyWithin(node.get(0), Duration.ofSeconds(20))).isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {61, -120})
    void anExpiredEntryIsNotDialledAndIsRemovedOnceItsOwnerCouldHaveRenewedIt(long ageSeconds) {
        Grapevine stranger = start(State.FAILING);
        renewedAt.put(address(0), now() - Duration.ofSeconds(ageSeconds).toNanos());
        Grapevine node = start(State.UP);

        assertThat(isReadyWithin(node, Duration.ofSeconds(22))).isTrue();

        assertThat(size(node) + size(stranger)).isEqualTo(2);
        assertThat(renewedAt).containsOnlyKeys(address(1));
    }

    @Test
    void malformedEntriesAreIgnoredAndLoggedOnceWithoutControlCharacters() {
        List.of("\nERROR forged:1", "", "no-port", "host:0", "host:99999", "srv:name", "a\u001bb:1", "node-0:+1")
                .forEach(entry -> renewedAt.put(entry, now()));

        List<String> lines = LogLines.of(Registration.class.getName(), () -> {
            Grapevine node = start(State.UP);
            assertThat(isReadyWithin(node, Duration.ofSeconds(6))).isTrue();
            assertThat(node.currentState()).isEqualTo(JoinState.ALONE);
            renewedAt.remove("");
            renewedAt.put("\u0001first", now());
            pass(Duration.ofMinutes(3));
        });

        assertThat(lines).hasSize(2).allMatch(line -> line.contains("ignoring 8 entries"));
        assertThat(lines.get(1)).endsWith("'?first'");
    }

    @Test
    void anOutageIsLoggedOncePerMinuteAndDelaysTheStopByFiveSeconds() {
        List<String> lines = LogLines.of(Registration.class.getName(), () -> {
            Grapevine node = start(State.HANGING);
            pass(Duration.ofSeconds(100));
            assertThat(context.runUntil(node.stop().toFuture()::isDone, Duration.ofSeconds(8)))
                    .isTrue();
        });

        assertThat(lines).hasSize(3).allMatch(line -> line.endsWith("no answer within 5 s"));
    }

    @Test
    void aRegistryThatFlapsLogsOneOutageAndOneRecoveryPerMinute() {
        LOG.setLevel(Level.INFO);
        List<String> lines = LogLines.of(Registration.class.getName(), () -> {
            start(State.UP);
            for (State state : List.of(State.FAILING, State.UP, State.FAILING, State.UP)) {
                connections.get(0).state = state;
                pass(Duration.ofSeconds(14));
            }
        });

        assertThat(lines).hasSize(2).last().asString().endsWith("available again");
    }

    /** MySQL stores whole seconds. */
    @ParameterizedTest
    @EnumSource(names = {"NANOS", "SECONDS"})
    void aSecondInstanceWithTheSameAddressStaysUnreadyUntilTheFirstHasStopped(ChronoUnit unit) {
        resolution = unit;
        Grapevine first = startAt(SHARED);
        pass(MINUTE);
        Grapevine second = startAt(SHARED);

        assertThat(isReadyWithin(second, Duration.ofMinutes(10))).isFalse();
        assertThat(second.initialSync().refusals()).singleElement().asString().contains(SHARED, "grapevine.advertise");

        first.stop().subscribe();
        assertThat(isReadyWithin(second, Duration.ofSeconds(15))).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"NANOS", "SECONDS"})
    @Tag("full")
    void ofInstancesThatStartTogetherWithTheSameAddressOneBecomesReady(ChronoUnit unit) {
        resolution = unit;
        for (int millis : new int[] {0, 1, 300, 4_900}) {
            Grapevine first = startAt(SHARED);
            pass(Duration.ofMillis(millis));
            List<Grapevine> nodes = List.of(first, startAt(SHARED), startAt(SHARED));
            pass(Duration.ofMinutes(2));

            assertThat(nodes)
                    .as("%d ms apart", millis)
                    .filteredOn(SeedRegistryTest::isReady)
                    .hasSize(1);
            nodes.forEach(node -> node.stop().subscribe());
            pass(MINUTE);
        }
    }

    @Test
    void aDuplicateThatStopsLeavesTheEntryToItsOwner() {
        startAt(SHARED);
        pass(MINUTE);
        Grapevine second = startAt(SHARED);
        pass(SECOND);

        second.stop().subscribe();

        assertThat(context.runUntil(renewedAt::isEmpty, MINUTE)).isFalse();
    }

    /** On the second host, the shared address leads to the duplicate, which its neighbour takes for the owner. */
    @Test
    void aDuplicateFormsNoSecondClusterWithANeighbourOnItsHost() {
        renewedAt.put("node-0:7946", now());
        List<Grapevine> nodes = List.of(start(State.UP), start(State.UP));

        for (int round = 0; round < 18; round++) {
            pass(Duration.ofSeconds(10));
            renewedAt.put(address(0), now());
        }

        assertThat(nodes).allMatch(node -> size(node) == 2).noneMatch(SeedRegistryTest::isReady);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void nodesThatRestartAtTheirAddressesAfterAKillAreNoDuplicates(int count) {
        List<Grapevine> nodes = new ArrayList<>();
        for (int host = 0; host < count; host++) {
            renewedAt.put("node-" + host + ":7946", now() - SECOND.toNanos());
            nodes.add(start(State.UP));
        }

        assertThat(context.runUntil(() -> nodes.stream().anyMatch(SeedRegistryTest::isRefused), Duration.ofSeconds(22)))
                .isFalse();

        assertThat(renewedAt).hasSize(count);
        assertThat(nodes).allMatch(node -> node.initialSync().stage() == InitialSync.Stage.COMPLETE);
    }

    @Test
    void aNodeThatRestartsAtItsAddressDoesNotWaitIfItFindsAReadyPeer() {
        startCluster();
        renewedAt.put("node-2:7946", now() - SECOND.toNanos());
        Grapevine restarted = start(State.UP);

        assertThat(isReadyWithin(restarted, SECOND)).isTrue();

        restarted.stop().subscribe();
        pass(Duration.ofSeconds(5));
        assertThat(renewedAt).containsOnlyKeys(address(0), address(1));
    }

    @Test
    void aWriteThatTimedOutButWasAppliedIsNoDuplicate() {
        Grapevine node = start(State.UP);
        pass(SECOND);
        connections.get(0).state = State.HANGING;
        pass(SECOND);
        renewedAt.put(address(0), now());
        connections.get(0).state = State.UP;

        assertThat(context.runUntil(() -> isRefused(node), MINUTE)).isFalse();
        assertThat(isReady(node)).isTrue();
    }

    private Grapevine startAt(String address) {
        return start(State.UP, builder -> builder.advertise(address));
    }

    private static boolean isRefused(Grapevine node) {
        return !node.initialSync().refusals().isEmpty();
    }

    private List<Grapevine> startCluster() {
        List<Grapevine> nodes = List.of(start(State.UP), start(State.UP));
        nodes.forEach(node -> assertThat(isReadyWithin(node, MINUTE)).isTrue());
        map(nodes.get(0)).put("key", "value").subscribe();
        pass(SECOND);
        return nodes;
    }

    private void assertSyncs(Grapevine node) {
        assertThat(isReadyWithin(node, MINUTE)).isTrue();
        assertThat(map(node).snapshot()).containsEntry("key", "value");
        assertThat(size(node)).isEqualTo(3);
    }

    /** The timeout of the initial sync is shorter than that of a registration, and must not end the wait for it. */
    private Grapevine start(State state) {
        return start(state, builder -> builder);
    }

    private Grapevine start(State state, UnaryOperator<GrapevineBuilder> options) {
        SimulatedHost host = context.addHost();
        Scheduler users = host.process().parallel();
        String address = host.address().toString();
        Connection connection = new Connection(state);
        connections.add(connection);
        Grapevine node = options.apply(Grapevine.builder("test"))
                .bind(address)
                .seedRegistry(connection)
                .settings(all -> state == State.UP
                        ? all
                        : all.withAntiEntropy(maps -> maps.withReadyTimeout(Duration.ofSeconds(3))))
                .trustedNetwork(true)
                .transport(new SimulatedTransport(context.network(), host))
                .environment(new Environment(
                        users,
                        users,
                        users,
                        this::now,
                        () -> 1 + now() / 1_000_000,
                        SimulationRandom.derive(1, address)))
                .build();
        node.start().subscribe(started -> {}, context.network()::broken);
        return node;
    }

    private long now() {
        return context.scheduler().nanos();
    }

    private String address(int host) {
        return context.network().hosts().get(host).address().toString();
    }

    private void pass(Duration time) {
        context.runUntil(() -> false, time);
    }

    private boolean isReadyWithin(Grapevine node, Duration time) {
        return context.runUntil(() -> isReady(node), time);
    }

    private static boolean isReady(Grapevine node) {
        return node.initialSync().isReady();
    }

    private static int size(Grapevine node) {
        return node.members().size();
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("m", Codecs.utf8());
    }

    /** One node's access to the shared entries. */
    private final class Connection implements SeedRegistry {

        private State state;

        Connection(State state) {
            this.state = state;
        }

        @Override
        public Mono<Map<String, Duration>> register(String cluster, Address self) {
            return ifUp(Mono.fromSupplier(() -> {
                renewedAt.put(self.toString(), now());
                Map<String, Duration> ages = new TreeMap<>();
                renewedAt.forEach((address, time) -> ages.put(address, Duration.ofNanos(now() - time)));
                return ages;
            }));
        }

        @Override
        public Mono<Map<String, Instant>> entries(String cluster) {
            return ifUp(Mono.fromSupplier(() -> {
                Map<String, Instant> times = new TreeMap<>();
                renewedAt.forEach((address, time) ->
                        times.put(address, Instant.EPOCH.plusNanos(time).truncatedTo(resolution)));
                return times;
            }));
        }

        @Override
        public Mono<Void> remove(String cluster, Address address) {
            return ifUp(Mono.fromRunnable(() -> renewedAt.remove(address.toString())));
        }

        private <T> Mono<T> ifUp(Mono<T> result) {
            return switch (state) {
                case UP -> result;
                case FAILING -> Mono.error(new IOException("connection refused"));
                case HANGING -> Mono.never();
                case EMPTY -> Mono.empty();
            };
        }
    }
}
