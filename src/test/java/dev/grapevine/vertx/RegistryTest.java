package dev.grapevine.vertx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.simulation.SimulatedCluster;
import io.vertx.core.spi.cluster.NodeInfo;
import io.vertx.core.spi.cluster.NodeListener;
import io.vertx.core.spi.cluster.RegistrationInfo;
import io.vertx.core.spi.cluster.RegistrationListener;
import io.vertx.core.spi.cluster.RegistrationUpdateEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What Vert.x's listeners are told, in virtual time. */
@Tag("ci")
class RegistryTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final Duration FEW_ROUND_TRIPS = Duration.ofMillis(100);

    private SimulatedCluster cluster;
    private final List<Node> nodes = new ArrayList<>();

    /** A registry, and what Vert.x would know from its listeners alone. */
    private final class Node implements RegistrationListener, NodeListener {
        final Registry registry;
        final String id;
        final Map<String, List<String>> routes = new HashMap<>();
        final List<String> events = new ArrayList<>();
        int updates;
        long sequence;

        Node(int index) {
            registry = new Registry(cluster.node(index));
            id = registry.nodeId();
            registry.consumers().listener(this);
            registry.nodeListener(this);
        }

        Mono<Void> join() {
            return registry.join().then(registry.announce(new NodeInfo("127.0.0.1", 15701, null)));
        }

        Mono<Void> register(String address) {
            return registry.add(address, new RegistrationInfo(id, sequence++, false));
        }

        @Override
        public void registrationsUpdated(RegistrationUpdateEvent event) {
            updates++;
            List<String> ids =
                    event.registrations().stream().map(RegistrationInfo::nodeId).toList();
            routes.compute(event.address(), (address, previous) -> ids.isEmpty() ? null : ids);
        }

        @Override
        public void nodeAdded(String nodeId) {
            events.add("added " + nodeId);
        }

        @Override
        public void nodeLeft(String nodeId) {
            events.add("left " + nodeId);
        }
    }

    @Test
    void aCompletedRegistrationOrRemovalIsRoutedByEveryNode() {
        start(3);
        RegistrationInfo consumer = new RegistrationInfo(id(1), 7, false);

        List<List<String>> added = routesAfter(nodes.get(1).registry.add("a", consumer), "a");
        List<List<String>> removed = routesAfter(nodes.get(1).registry.remove("a", consumer), "a");

        assertThat(added).hasSize(3).containsOnly(List.of(id(1)));
        assertThat(removed).hasSize(3).containsOnly(List.of());
        cluster.advance(Duration.ofSeconds(30));
        assertThat(nodes).allSatisfy(node -> assertThat(node.updates).isEqualTo(2));
    }

    @Test
    @Tag("full")
    void withPartialViewsACompletedRegistrationIsRoutedByEveryNode() {
        start(SimulatedCluster.builder()
                .members(20)
                .seed(7)
                .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(12)))
                .start());
        cluster.advance(Duration.ofSeconds(30));

        for (int i = 0; i < 20; i += 4) {
            assertThat(routesAfter(nodes.get(i).register("a" + i), "a" + i)).containsOnly(List.of(id(i)));
        }
    }

    @Test
    void theConsumersOfNodesThatAreKilledTogetherDisappear() {
        startWithAConsumerEach(5);

        cluster.crash(3);
        cluster.crash(4);
        Duration registering = timeOf(nodes.get(0).register("b"));
        cluster.advance(Duration.ofSeconds(1));

        assertThat(registering).isLessThan(Duration.ofSeconds(1));
        assertThat(nodes.subList(0, 3)).allSatisfy(node -> {
            assertThat(node.routes.get("a")).containsExactlyInAnyOrder(id(0), id(1), id(2));
            assertThat(node.routes.get("b")).containsExactly(id(0));
            assertThat(node.events).containsExactlyInAnyOrder("left " + id(3), "left " + id(4));
            assertThat(node.registry.nodeIds()).containsExactlyInAnyOrder(id(0), id(1), id(2));
        });
        assertThatThrownBy(() -> await(nodes.get(0).registry.info(id(3), Mono.empty())))
                .hasMessageContaining(id(3) + " is not in the cluster");
    }

    @Test
    void allConsumersReturnAfterAPartition() {
        partitionAndHeal(Duration.ofSeconds(90));
    }

    @Test
    @Tag("full")
    void allConsumersReturnAfterAPartitionSoLongThatTheMajorityHasDeletedThem() {
        partitionAndHeal(Duration.ofMinutes(70));
    }

    private void partitionAndHeal(Duration duration) {
        startWithAConsumerEach(3);

        cluster.partition(Set.of(0, 1), Set.of(2));
        cluster.advance(duration);
        await(nodes.get(2).register("b"));
        assertThat(nodes.get(0).routes).containsOnlyKeys("a");
        assertThat(nodes.get(0).routes.get("a")).containsExactlyInAnyOrder(id(0), id(1));
        assertThat(nodes.get(2).routes.get("a")).containsExactly(id(2));
        cluster.heal();
        cluster.advance(LIMIT);

        assertThat(nodes).allSatisfy(node -> {
            assertThat(node.routes.get("a")).containsExactlyInAnyOrder(id(0), id(1), id(2));
            assertThat(node.routes.get("b")).containsExactly(id(2));
            assertThat(node.registry.nodeIds()).containsExactlyInAnyOrder(id(0), id(1), id(2));
        });
        assertThat(nodes.get(0).events).startsWith("left " + id(2)).endsWith("added " + id(2));
        assertThat(nodes.get(2).events).contains("left " + id(0), "added " + id(0), "added " + id(1));
    }

    @Test
    void aReplyFindsANodeThatSendsBeforeItIsBackInTheCluster() {
        start(3);
        cluster.partition(Set.of(0, 1), Set.of(2));
        cluster.advance(Duration.ofSeconds(30));
        assertThat(nodes.get(0).registry.nodeIds()).doesNotContain(id(2));
        List<NodeInfo> found = new ArrayList<>();

        nodes.get(0).registry.info(id(2), Mono.never()).onErrorComplete().subscribe(found::add);
        cluster.advance(Duration.ofSeconds(2));
        cluster.heal();
        cluster.advance(Duration.ofSeconds(30));

        assertThat(found).containsExactly(nodes.get(2).registry.ownInfo());
    }

    @Test
    void theFirstConsumerRegistersAlthoughTheApplicationHasReachedTheLimitOfMaps() {
        start(2);
        Mono<Void> fill = Flux.range(0, 1024)
                .concatMap(i -> cluster.node(0).map("room." + i, Codecs.utf8()).put("k", "v"))
                .then();
        assertThatThrownBy(() -> await(fill)).hasMessageContaining("limit of 1024 non-empty maps");

        assertThat(routesAfter(nodes.get(0).register("a"), "a")).containsOnly(List.of(id(0)));
    }

    @Test
    void aStalledNodeDelaysOneRegistrationAndIsWaitedForAgainWhenItResumes() {
        start(3);
        cluster.stall(2, Duration.ofSeconds(4));

        assertThat(timeOf(nodes.get(0).register("a")))
                .isBetween(UpdateBarrier.TIMEOUT, UpdateBarrier.TIMEOUT.plus(FEW_ROUND_TRIPS));
        assertThat(timeOf(nodes.get(0).register("b"))).isLessThan(FEW_ROUND_TRIPS);
        assertThat(nodes.get(1).routes).containsOnlyKeys("a", "b");

        cluster.advance(Duration.ofSeconds(10));
        assertThat(nodes.get(2).routes).containsOnlyKeys("a", "b");
        cluster.stall(2, Duration.ofSeconds(1));
        assertThat(routesAfter(nodes.get(0).register("c"), "c")).containsOnly(List.of(id(0)));
    }

    @Test
    void aStalledNodeDelaysAStopByOneTimeoutAtMost() {
        startWithAConsumerEach(3);
        cluster.stall(2, LIMIT);
        Registry registry = nodes.get(0).registry;

        Duration stopping = timeOf(registry.leave().then(cluster.node(0).stop()));

        assertThat(stopping).isLessThan(UpdateBarrier.TIMEOUT.plusSeconds(3));
        assertThat(nodes.get(1).routes.get("a")).containsExactlyInAnyOrder(id(1), id(2));
    }

    @Test
    void aRestartedMemberIsANewNodeWithoutTheOldConsumers() {
        startWithAConsumerEach(2);

        cluster.crash(1);
        cluster.restart(1);
        cluster.awaitMembership(LIMIT);
        Node restarted = new Node(1);
        await(restarted.join());
        cluster.advance(Duration.ofSeconds(5));

        assertThat(restarted.id).isNotEqualTo(id(1));
        assertThat(nodes.get(0).events).containsExactlyInAnyOrder("left " + id(1), "added " + restarted.id);
        assertThat(nodes.get(0).routes).isEqualTo(Map.of("a", List.of(id(0))));
        assertThat(restarted.routes).isEqualTo(Map.of("a", List.of(id(0))));
    }

    @Test
    void aBurstOfAddressesIsSharedInBatches() {
        start(3);
        int addresses = TestScale.size(2_000, 10_000);
        Node node = nodes.get(0);
        long before = cluster.bytesSent(0, 1);

        Duration registering = timeOf(allAtOnce(addresses, i -> node.register("address." + i)));

        assertThat(nodes).allSatisfy(each -> assertThat(each.routes).hasSize(addresses));
        assertThat(registering).isLessThan(Duration.ofSeconds(2));
        assertThat(cluster.bytesSent(0, 1) - before).isLessThan(200L * addresses);
        await(node.registry.leave());
        assertThat(nodes.get(1).routes).isEmpty();
    }

    @Test
    void manyConsumersOfOneAddressAreOneEntryAndLocalOnesNone() {
        start(2);
        Node node = nodes.get(0);
        long before = cluster.bytesSent(0, 1);

        await(allAtOnce(10_000, i -> node.register("a")));
        await(Flux.range(0, 10_000)
                .flatMap(i -> node.registry.add("local." + i, new RegistrationInfo(node.id, i, true)))
                .then());

        assertThat(cluster.bytesSent(0, 1) - before).isLessThan(4_000);
        assertThat(nodes.get(1).routes).containsOnlyKeys("a");
        assertThat(nodes.get(1).routes.get("a")).hasSize(10_000);
        assertThat(nodes.get(1).updates).isEqualTo(2);
        assertThat(node.routes).hasSize(10_001);
    }

    @Test
    void consumersThatComeAndGoInABurstLeaveNothingBehind() {
        start(2);
        Registry registry = nodes.get(0).registry;

        Duration churning = timeOf(Flux.range(0, 2_000)
                .flatMap(i -> {
                    RegistrationInfo consumer = new RegistrationInfo(id(0), i, false);
                    return Mono.when(registry.add("a" + i % 50, consumer), registry.remove("a" + i % 50, consumer));
                })
                .then());
        cluster.advance(Duration.ofSeconds(1));

        assertThat(churning).isLessThan(Duration.ofSeconds(1));
        assertThat(nodes).allSatisfy(node -> assertThat(node.routes).isEmpty());
    }

    @Test
    void aListenerThatThrowsIsStillToldOfLaterChanges() {
        start(2);
        List<String> addresses = new ArrayList<>();
        nodes.get(1).registry.consumers().listener(new RegistrationListener() {
            @Override
            public void registrationsUpdated(RegistrationUpdateEvent event) {
                addresses.add(event.address());
                throw new IllegalStateException("expected by the test");
            }
        });

        await(nodes.get(0).register("a").then(nodes.get(0).register("b")));

        assertThat(addresses).containsExactly("a", "b");
    }

    @Test
    void anAddressThatCannotBeSharedIsRefusedAlone() {
        start(2);

        for (String address : List.of("x".repeat(1025), "\ud800")) {
            assertThatThrownBy(() -> await(nodes.get(0).register(address)))
                    .hasMessageContaining("valid Unicode of at most 1024 characters");
            assertThat(nodes.get(0).registry.consumers().get(address)).isEmpty();
        }
        String longest = "\u20ac".repeat(1024);
        assertThat(routesAfter(nodes.get(0).register(longest), longest)).containsOnly(List.of(id(0)));
    }

    @Test
    void aConsumerBeyondTheLimitIsRefused() {
        start(1);
        ConsumerTable table = nodes.get(0).registry.consumers();
        table.listener(new RegistrationListener() {});
        IntStream.range(0, ConsumerTable.MAX_CONSUMERS)
                .forEach(i -> table.add("a", new RegistrationInfo(id(0), i, false)));

        assertThatThrownBy(() -> await(nodes.get(0).register("b"))).hasMessageContaining("limit of 262144");
    }

    @Test
    void aMalformedRegistrationIsIgnored() {
        start(SimulatedCluster.builder().members(2).start(), 1);
        byte[] hugeCount = {0, 0, 0, 0, 0, 0, 0, 1, 127, -1, -1, -1};

        await(cluster.node(1)
                .presence("vertx.consumers", Codecs.utf8(), Codecs.byteArray())
                .enter("a", hugeCount));
        cluster.advance(Duration.ofSeconds(1));

        assertThat(nodes.get(0).registry.consumers().get("a")).isEmpty();
    }

    private void start(int members) {
        start(SimulatedCluster.builder().members(members).seed(1).start());
    }

    private void start(SimulatedCluster started) {
        start(started, started.size());
    }

    private void start(SimulatedCluster started, int vertxNodes) {
        cluster = started;
        cluster.awaitMembership(LIMIT);
        IntStream.range(0, vertxNodes).forEach(index -> nodes.add(new Node(index)));
        await(Flux.fromIterable(nodes).flatMap(Node::join).then());
    }

    private void startWithAConsumerEach(int members) {
        start(members);
        await(Flux.fromIterable(nodes).flatMap(node -> node.register("a")).then());
        cluster.advance(Duration.ofSeconds(1));
        nodes.forEach(node -> node.events.clear());
    }

    private static Mono<Void> allAtOnce(int count, IntFunction<Mono<Void>> call) {
        return Mono.when(IntStream.range(0, count).mapToObj(call).toList());
    }

    /** Returns each node's route at the moment when the call completes. */
    private List<List<String>> routesAfter(Mono<Void> call, String address) {
        return await(call.then(Mono.fromSupplier(() -> nodes.stream()
                .map(node -> node.routes.getOrDefault(address, List.of()))
                .toList())));
    }

    private Duration timeOf(Mono<Void> call) {
        Duration start = cluster.time();
        return await(call.then(Mono.fromSupplier(() -> cluster.time().minus(start))));
    }

    private <T> T await(Mono<T> call) {
        return cluster.await(call, LIMIT);
    }

    private String id(int index) {
        return nodes.get(index).id;
    }
}
