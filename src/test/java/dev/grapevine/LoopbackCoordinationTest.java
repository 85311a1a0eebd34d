package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** The features in which one member waits for others, over real sockets. Simulations cover their faults. */
@NullMarked
@Tag("real-time")
class LoopbackCoordinationTest {

    /** Small, so that a short burst exceeds it. */
    private static final int BACKLOG_BYTES = 4 << 20;

    /** Longer than a publisher waits for a subscriber without backpressure. */
    private static final Duration STALL = Duration.ofSeconds(3);

    private final String name = LoopbackCluster.newName();
    private final Grapevine first = builder().build();
    private final LoopbackCluster cluster = LoopbackCluster.around(first, this::builder);

    private GrapevineBuilder builder() {
        return Grapevine.builder(name).bind("127.0.0.1:0").expectedMembers(3).backlogBytes(BACKLOG_BYTES);
    }

    @BeforeEach
    void start() {
        first.start().block(PATIENCE);
        cluster.grow(3);
    }

    @AfterEach
    void stop() {
        cluster.close();
        first.close();
    }

    @Test
    void aMajorityReadSeesEachMajorityWriteOfAnotherMember() {
        ReplicatedMap<String, String> writer = first.map("flags", Codecs.utf8());
        ReplicatedMap<String, String> reader = cluster.node(2).map("flags", Codecs.utf8());

        Flux.just("a", "b", "c")
                .concatMap(value -> writer.put("key", value, Replicas.majority(), PATIENCE)
                        .then(reader.caughtUp(Replicas.majority(), PATIENCE))
                        .then(Mono.fromCallable(() -> reader.get("key"))))
                .as(StepVerifier::create)
                .expectNext("a", "b", "c")
                .expectComplete()
                .verify(PATIENCE);
    }

    @Tag("ci")
    @Test
    void aPublisherWaitsForASubscriberWithBackpressureAndNothingIsLost() {
        String payload = "x".repeat(32 << 10);
        int count = 2 * BACKLOG_BYTES / payload.length();
        Mono<Void> burst = first.topic("orders", Codecs.utf8())
                .publishAll(Flux.range(0, count).map(index -> payload))
                .cache();
        Topic<String> orders = cluster.node(1)
                .topic("orders", Codecs.utf8())
                .with(SubscriberOptions.defaults().withBackpressure(PATIENCE));

        StepVerifier.create(orders.messages(), 1)
                .then(() -> StepVerifier.create(burst).verifyTimeout(STALL))
                .thenRequest(count - 1L)
                .expectNextCount(count)
                .then(() -> burst.block(PATIENCE))
                .thenCancel()
                .verify(PATIENCE);
    }
}
