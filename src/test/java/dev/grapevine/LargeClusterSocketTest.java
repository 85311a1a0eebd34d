package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.protocol.NodeSettings;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Leases, majorities and backpressure over TCP, with the default views. */
@NullMarked
@Tag("real-time")
@Tag("full")
class LargeClusterSocketTest {

    private static final Duration PATIENCE = Await.PATIENCE;

    private final List<Grapevine> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        Flux.fromIterable(nodes).flatMap(Grapevine::stop).blockLast(PATIENCE.multipliedBy(2));
    }

    @Test
    void oneMemberLeadsAndLocksWritesAndBurstsWorkWithoutAFullMesh() {
        start(TestScale.size(20, 50));
        List<Grapevine> leaders = new CopyOnWriteArrayList<>();
        nodes.forEach(node -> node.leases(Replicas.majority())
                .lead("leader", lease -> Mono.never().doFirst(() -> leaders.add(node)))
                .subscribe());
        List<String> values =
                IntStream.range(0, 2_000).mapToObj(Integer::toString).toList();
        Future<List<String>> received = nodes.get(9)
                .topic("t", Codecs.utf8())
                .with(SubscriberOptions.defaults().withBackpressure(PATIENCE))
                .messages()
                .map(Message::value)
                .take(values.size())
                .collectList()
                .toFuture();
        Await.until("a member leads", () -> !leaders.isEmpty());

        Flux.fromIterable(nodes.subList(1, 5))
                .flatMap(LargeClusterSocketTest::appendUnderLock)
                .blockLast(PATIENCE);
        map(nodes.get(5)).caughtUp(Replicas.majority(), PATIENCE).block(PATIENCE);
        nodes.get(6)
                .topic("t", Codecs.utf8())
                .publishAll(Flux.fromIterable(values))
                .block(PATIENCE);

        assertThat(map(nodes.get(5)).get("k")).isEqualTo("++++");
        assertThat(received).succeedsWithin(PATIENCE).isEqualTo(values);
        assertThat(leaders).hasSize(1);
        leaders.get(0).stop().block(PATIENCE);
        Await.until("another member leads", () -> leaders.size() == 2);
    }

    private void start(int members) {
        for (int i = 0; i < members; i++) {
            GrapevineBuilder builder = Grapevine.builder("large")
                    .bind("127.0.0.1:0")
                    .expectedMembers(members)
                    .settings(NodeSettings.defaults().withOverlay(overlay -> overlay.withMaxPeers(16)));
            nodes.add((i == 0
                            ? builder
                            : builder.seeds(nodes.get(0).self().address().toString()))
                    .build());
            nodes.get(i).start().block(PATIENCE);
        }
        Flux.fromIterable(nodes).flatMap(Grapevine::ready).blockLast(PATIENCE);
        map(nodes.get(0)).put("k", "", Replicas.majority(), PATIENCE).block(PATIENCE);
        // Not all at one instant: each renewal evicts two neighbours, which keep extra links while they seek others.
        List<Grapevine> meshed = new ArrayList<>(nodes);
        Await.until("each member has released the links outside its view", () -> {
            meshed.removeIf(node -> node.links().size() < 16);
            return meshed.isEmpty()
                    && nodes.stream().allMatch(node -> node.members().size() == members);
        });
    }

    private static Mono<Void> appendUnderLock(Grapevine node) {
        ReplicatedMap<String, String> map = map(node);
        return node.leases(Replicas.majority())
                .run("lock", PATIENCE, lease -> map.caughtUp(Replicas.majority(), PATIENCE)
                        .then(Mono.defer(() -> map.put(
                                "k", Objects.requireNonNull(map.get("k")) + "+", Replicas.majority(), PATIENCE))));
    }

    private static ReplicatedMap<String, String> map(Grapevine node) {
        return node.map("m", Codecs.utf8());
    }
}
