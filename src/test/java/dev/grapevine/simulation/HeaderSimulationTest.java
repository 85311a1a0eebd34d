package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codecs;
import dev.grapevine.header.Headers;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A message keeps its own headers on every way that it can take to a subscriber. */
@Tag("ci")
class HeaderSimulationTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Headers TENANT = Headers.of("tenant", "acme");

    /** Small and large messages; every third one has no headers. */
    private static final List<Envelope<String>> MIXED = IntStream.range(0, 100)
            .mapToObj(i -> new Envelope<>(
                    i + "x".repeat(i % 20 == 7 ? 120_000 : i),
                    i % 3 == 0 ? Headers.EMPTY : TENANT.with("number", Integer.toString(i))))
            .toList();

    enum Route {
        DIRECT,
        CRITICAL,
        CAUSAL,
        ZONE_RELAYS,
        RELAY_ROUTE,
        PARTIAL_VIEW,
        BY_REFERENCE
    }

    private final Set<ProtocolEvent> events = EnumSet.noneOf(ProtocolEvent.class);

    @ParameterizedTest
    @EnumSource
    void headersSurviveLossDuplicationAndReordering(Route route) {
        for (long seed = 1; seed <= TestScale.seeds(2); seed++) {
            SimulatedCluster cluster = start(route, seed);
            List<List<Object>> received = IntStream.range(0, cluster.size())
                    .mapToObj(member -> collect(topic(cluster, member, route)))
                    .toList();
            events.clear();
            cluster.faults().loss(0.1).duplication(0.1).reordering(0.2);

            Flux<Envelope<String>> paced = Flux.fromIterable(MIXED)
                    .buffer(3)
                    .delayElements(Duration.ofMillis(20), cluster.scheduler())
                    .flatMapIterable(batch -> batch);
            Priority priority = route == Route.CRITICAL ? Priority.CRITICAL : Priority.NORMAL;
            cluster.await(topic(cluster, 0, route).publishAll(paced, priority), PATIENCE);
            cluster.faults().loss(0);

            for (List<Object> ofMember : received) {
                assertReceives(cluster, ofMember, MIXED);
            }
            assertThat(events).contains(ProtocolEvent.REPAIR_SERVED, ProtocolEvent.TRANSFER_COMPLETED);
        }
    }

    @ParameterizedTest
    @EnumSource(names = "CAUSAL", mode = EnumSource.Mode.EXCLUDE)
    void headersAreReplayedWithRetainedMessages(Route route) {
        SimulatedCluster cluster = start(route, 1);
        Priority priority = route == Route.CRITICAL ? Priority.CRITICAL : Priority.NORMAL;
        cluster.await(topic(cluster, 0, route).publishAll(Flux.fromIterable(MIXED), priority), PATIENCE);
        cluster.advance(Duration.ofSeconds(3));

        assertReceives(cluster, collect(topic(cluster, 0, route).from(Start.RETAINED)), MIXED);
        assertReceives(cluster, collect(topic(cluster, 1, route).from(Start.RETAINED)), MIXED);
    }

    @Test
    void aRedeliveredMessageHasItsHeadersAndSoHasOneThatIsGivenUp() {
        SimulatedCluster cluster = start(Route.DIRECT, 1);
        List<Object> attempts = new ArrayList<>();
        List<Object> unhandled = new ArrayList<>();
        topic(cluster, 1, Route.DIRECT)
                .handle(message -> {
                    attempts.add(message.value());
                    return Mono.error(new PlannedFailure());
                })
                .subscribe(failed -> unhandled.add(content(failed.delivery())));

        cluster.await(cluster.node(0).topic("t", Codecs.utf8()).publish("order", TENANT), PATIENCE);
        cluster.advance(Duration.ofSeconds(70));

        assertThat(attempts).hasSize(10).containsOnly(new Envelope<>("order", TENANT));
        assertThat(unhandled).containsExactly(new Envelope<>("order", TENANT));
    }

    /** They are twice the retention window, and would exceed a wire frame if only their payloads were counted. */
    @Test
    void thousandsOfTinyMessagesWithTheLargestHeadersArriveFromOnePublishAll() {
        SimulatedCluster cluster = start(Route.DIRECT, 1);
        List<Envelope<String>> heavy = IntStream.range(0, 4_096)
                .mapToObj(i -> new Envelope<>("x", Headers.of("h", (i + "y".repeat(8_187)).substring(0, 8_187))))
                .toList();
        List<Object> received = collect(topic(cluster, 1, Route.DIRECT));

        cluster.await(topic(cluster, 0, Route.DIRECT).publishAll(Flux.fromIterable(heavy)), PATIENCE);

        assertReceives(cluster, received, heavy);
    }

    @Test
    void aSubscriberWithoutEnvelopesGetsTheValueAlone() {
        SimulatedCluster cluster = start(Route.DIRECT, 1);
        List<Object> received = collect(cluster.node(1).topic("t", Codecs.utf8()));

        cluster.await(topic(cluster, 0, Route.DIRECT).publishAll(Flux.fromIterable(MIXED)), PATIENCE);

        assertReceives(cluster, received, MIXED.stream().map(Envelope::value).toList());
    }

    @Test
    void bytesThatAreRepublishedCarryNoHeaders() {
        SimulatedCluster cluster = start(Route.DIRECT, 1);
        for (int member : List.of(0, 1)) {
            Topic<Bytes> in = cluster.node(member).topic("in", Codecs.bytes());
            Topic<Bytes> out = cluster.node(member).topic("t", Codecs.bytes());
            in.handle(message -> out.publish(message.value())).subscribe();
            in.envelopes()
                    .handle(message -> out.publish(message.value().value()))
                    .subscribe();
        }
        List<Object> received = collect(topic(cluster, 2, Route.DIRECT));

        cluster.await(cluster.node(0).topic("in", Codecs.bytes()).publish(Bytes.utf8("x"), TENANT), PATIENCE);
        cluster.advance(Duration.ofSeconds(1));

        assertThat(received).hasSize(4).containsOnly(new Envelope<>("x", Headers.EMPTY));
    }

    @Test
    void theOuterHeadersOfNestedEnvelopesWin() {
        SimulatedCluster cluster = start(Route.DIRECT, 1);
        List<Object> received = collect(topic(cluster, 1, Route.DIRECT));
        Envelope<String> inner =
                new Envelope<>("x", Headers.of("tenant", "inner").with("id", "7"));

        cluster.await(topic(cluster, 0, Route.DIRECT).publish(inner, TENANT), PATIENCE);

        assertReceives(cluster, received, List.of(new Envelope<>("x", TENANT.with("id", "7"))));
    }

    private SimulatedCluster start(Route route, long seed) {
        SimulatedClusterBuilder builder = SimulatedCluster.builder()
                .seed(seed)
                .encoding(route != Route.BY_REFERENCE)
                .observers(member -> new GrapevineObserver() {
                    @Override
                    public void protocol(ProtocolEvent event, long count) {
                        events.add(event);
                    }
                });
        if (route == Route.ZONE_RELAYS) {
            builder.members(6).zones("a", "b");
        } else if (route == Route.PARTIAL_VIEW) {
            builder.members(12).settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(6)
                    .withViews(views -> views.withViews(4, 12))));
        }
        SimulatedCluster cluster = builder.start();
        cluster.awaitMembership(PATIENCE);
        cluster.advance(Duration.ofSeconds(5));
        if (route == Route.RELAY_ROUTE) {
            cluster.partition(Set.of(0), Set.of(1));
            cluster.advance(Duration.ofSeconds(15));
        }
        return cluster;
    }

    private static Topic<Envelope<String>> topic(SimulatedCluster cluster, int member, Route route) {
        return route == Route.CAUSAL
                ? cluster.node(member).causalTopic("t", Codecs.utf8()).envelopes()
                : cluster.node(member).topic("t", Codecs.utf8()).envelopes();
    }

    private static List<Object> collect(Topic<?> topic) {
        List<Object> received = new ArrayList<>();
        topic.deliveries().subscribe(delivery -> received.add(content(delivery)));
        return received;
    }

    private static Object content(Delivery<?> delivery) {
        return delivery instanceof Message<?> message ? message.value() : delivery;
    }

    private static void assertReceives(SimulatedCluster cluster, List<Object> received, List<?> expected) {
        cluster.runUntil(() -> received.size() >= expected.size(), PATIENCE);
        for (int i = 0; i < received.size(); i++) {
            assertThat(received.get(i)).as("message %d", i).isEqualTo(expected.get(i));
        }
        assertThat(received.size()).isEqualTo(expected.size());
    }
}
