package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.queue.WorkQueue;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.request.RequestService;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Partial-view mode over TCP: nine members with up to four neighbours each. */
@NullMarked
@Tag("real-time")
class PartialViewSocketTest {

    private static final Duration PATIENCE = Await.PATIENCE;
    private static final int MEMBERS = 9;
    private static final int MAX_PEERS = 4;
    private static final int BATCH = 50;

    /** The links of the initial mesh are released soon. */
    private static final NodeSettings SETTINGS = NodeSettings.defaults()
            .withOverlay(overlay -> overlay.withMaxPeers(MAX_PEERS)
                    .withLinkIdle(Duration.ofMillis(500))
                    .withViews(views -> views.withViews(MAX_PEERS, MEMBERS)));

    private final List<Node> nodes = new ArrayList<>();
    private final List<String> sent = new ArrayList<>();

    @BeforeEach
    void start() {
        for (int i = 0; i < MEMBERS; i++) {
            GrapevineBuilder builder =
                    Grapevine.builder("partial").name("m" + i).bind("127.0.0.1:0");
            if (i > 0) {
                builder.seeds(nodes.get(0).grapevine.self().address().toString());
            }
            nodes.add(new Node(builder.settings(SETTINGS)));
            nodes.get(i).grapevine.start().block(PATIENCE);
        }
        awaitMembership();
        Await.until("only the links to neighbours remain", () -> nodes.stream()
                .allMatch(node -> node.transport.peers().size() <= MAX_PEERS));
    }

    @AfterEach
    void stop() {
        Flux.fromIterable(nodes).flatMap(node -> node.grapevine.stop()).blockLast(PATIENCE);
    }

    @Test
    @Tag("ci")
    void messagesWritesAndCallsReachMembersWithoutALinkAndSurviveTheCrashOfARelay() {
        Node source = nodes.get(1);
        Node distant = sendThroughRelays(source);
        Node relay = nodes.stream()
                .filter(node -> node.origin().equals(distant.transport.parent(source.origin())))
                .findFirst()
                .orElseThrow();
        distant.service().serve(request -> Mono.just("re: " + request.value())).block(PATIENCE);
        assertThat(source.service().request("before").block(PATIENCE)).isEqualTo("re: before");

        List<String> runs = new CopyOnWriteArrayList<>();
        relay.queue()
                .work(job -> Mono.fromRunnable(() -> runs.add("relay")).then(Mono.never()))
                .block(PATIENCE);
        CompletableFuture<Void> job = source.queue().send("job").toFuture();
        Await.until("the job runs on the relay", () -> !runs.isEmpty());
        distant.queue()
                .work(retry -> Mono.fromRunnable(() -> runs.add("distant")))
                .block(PATIENCE);

        relay.transport.deafen();
        send(source);
        crash(relay);
        send(source);

        assertAllReceived();
        Mono.fromFuture(job).block(PATIENCE);
        assertThat(runs).containsExactly("relay", "distant");
        assertThat(source.service().request("after").block(PATIENCE)).isEqualTo("re: after");
        awaitMembership();
        for (Node node : nodes) {
            Await.until(node + " reports the crash", () -> node.deaths.contains(relay.origin()));
        }
    }

    @Test
    @Tag("full")
    void aShrinkingClusterLosesNothingAndReturnsToAFullMesh() {
        Node source = nodes.get(1);
        sendThroughRelays(source);
        source.map().put("0", "0", Replicas.to(2), PATIENCE).block(PATIENCE);
        source.map().put("first", "confirmed", Replicas.all(), PATIENCE).block(PATIENCE);
        assertThat(nodes).allSatisfy(node -> assertThat(node.map().get("first")).isEqualTo("confirmed"));

        while (nodes.size() > MAX_PEERS + 1) {
            send(source);
            nodes.remove(nodes.size() - 1).grapevine.stop().block(PATIENCE);
        }
        send(source);

        assertAllReceived();
        awaitMembership();
        Await.until("all are linked", () -> nodes.stream()
                .allMatch(node -> node.transport.peers().size() == MAX_PEERS));
        source.map().put("last", "confirmed", Replicas.all(), PATIENCE).block(PATIENCE);
        assertThat(nodes).allSatisfy(node -> assertThat(node.map().get("last")).isEqualTo("confirmed"));
    }

    /**
     * Returns a member that has received a batch of messages and writes without any link to their source. Repairs and
     * shuffles open temporary links, so one batch may not show that.
     */
    private Node sendThroughRelays(Node source) {
        for (int attempt = 0; attempt < 20; attempt++) {
            nodes.forEach(node -> node.transport.mark());
            send(source);
            assertAllReceived();
            Optional<Node> distant = nodes.stream()
                    .filter(node -> node != source && !node.transport.wasLinkedTo(source.origin()))
                    .filter(node -> node.transport.parent(source.origin()) != null)
                    .findFirst();
            if (distant.isPresent()) {
                return distant.get();
            }
        }
        throw new AssertionError("Every member had a link to " + source);
    }

    /** Publishes a batch of values, and writes each to a key of its own. */
    private void send(Node source) {
        List<String> values = IntStream.range(sent.size(), sent.size() + BATCH)
                .mapToObj(Integer::toString)
                .toList();
        sent.addAll(values);
        Flux.fromIterable(values)
                .concatMap(
                        value -> source.topic().publish(value).then(source.map().put(value, value)))
                .blockLast(PATIENCE);
    }

    /** Closes the port and the sockets, and ends the event loop, so that the node neither leaves nor hands over. */
    private void crash(Node node) {
        node.transport.dispose().block(PATIENCE);
        nodes.remove(node);
    }

    private void assertAllReceived() {
        for (Node node : nodes) {
            Await.until(node + " has the last message", () -> node.received.contains(sent.get(sent.size() - 1)));
            assertThat(node.received).isEqualTo(sent);
            Await.until(node + " has all writes", () -> sent.stream()
                    .allMatch(value -> value.equals(node.map().get(value))));
        }
    }

    private void awaitMembership() {
        Await.until("all list each other", () -> nodes.stream()
                .allMatch(node -> node.grapevine.members().size() == nodes.size()));
    }

    private static final class Node {

        final TappedTransport transport = new TappedTransport();
        final Grapevine grapevine;

        /** The values of the messages, and any gaps. */
        final List<String> received = new CopyOnWriteArrayList<>();

        final List<Origin> deaths = new CopyOnWriteArrayList<>();

        Node(GrapevineBuilder builder) {
            this.grapevine = builder.transport(transport).build();
            topic().deliveries()
                    .map(delivery ->
                            delivery instanceof Message<String> message ? message.value() : delivery.toString())
                    .subscribe(received::add);
            grapevine
                    .membership()
                    .filter(event -> event.type() == MembershipEvent.Type.DIED)
                    .subscribe(event -> deaths.add(event.member().origin()));
        }

        Origin origin() {
            return grapevine.self().origin();
        }

        Topic<String> topic() {
            return grapevine.topic("values", Codecs.utf8());
        }

        ReplicatedMap<String, String> map() {
            return grapevine.map("values", Codecs.utf8(), Codecs.utf8());
        }

        RequestService<String, String> service() {
            return grapevine.service("echo", Codecs.utf8(), Codecs.utf8());
        }

        WorkQueue<String> queue() {
            return grapevine.queue("jobs", Codecs.utf8());
        }

        @Override
        public String toString() {
            return grapevine.self().name();
        }
    }
}
