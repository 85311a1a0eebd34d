package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.replicated.MapEvent;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.spring.restart.RestartableGrapevine;
import dev.grapevine.test.LoopbackCluster;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.test.StepVerifier;

@NullMarked
@Tag("real-time")
class MapWatchTest {

    private final Grapevine node = new RestartableGrapevine(
            () -> Grapevine.builder(LoopbackCluster.newName())
                    .bind("127.0.0.1:0")
                    .build(),
            GrapevineTracing.NONE,
            leases -> leases);
    private final ReplicatedMap<String, String> map = node.map("m", Codecs.utf8());

    @AfterEach
    void stop() {
        node.close();
    }

    private static String describe(MapEvent<String, String> event) {
        return event instanceof MapEvent.Changed<String, String> changed
                ? changed.change().key() + "=" + changed.change().value()
                : "end of snapshot";
    }

    @Test
    void theMarkerSeparatesTheExistingEntriesFromLaterChanges() {
        node.start().then(map.put("a", "1")).block(PATIENCE);

        StepVerifier.create(map.watch().map(MapWatchTest::describe))
                .expectNext("a=1", "end of snapshot")
                .then(() -> map.put("b", "2").block(PATIENCE))
                .expectNext("b=2")
                .then(() -> map.remove("a").block(PATIENCE))
                .expectNext("a=null")
                .then(node::close)
                .expectComplete()
                .verify(PATIENCE);
    }

    @Test
    void anEmptyMapEmitsOnlyTheMarker() {
        assertThat(node.start().thenMany(map.watch()).blockFirst(PATIENCE))
                .isEqualTo(new MapEvent.SnapshotComplete<>());
    }

    @Test
    void aSubscriptionBeforeTheStartGetsTheEntriesOfTheClusterBeforeTheMarker() {
        node.start().then(map.put("a", "1")).block(PATIENCE);
        try (Grapevine joiner = Grapevine.builder(node.cluster())
                .bind("127.0.0.1:0")
                .seeds(node.self().address().toString())
                .build()) {
            StepVerifier.create(joiner.map("m", Codecs.utf8()).watch().map(MapWatchTest::describe))
                    .then(() -> joiner.start().block(PATIENCE))
                    .expectNext("a=1", "end of snapshot")
                    .thenCancel()
                    .verify(PATIENCE);
        }
    }

    @Test
    void aNodeThatStopsBeforeItIsReadyEmitsNoMarker() {
        StepVerifier.create(map.watch()).then(node::close).expectComplete().verify(PATIENCE);
    }
}
