package dev.grapevine;

import static dev.grapevine.Await.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.replicated.ReplicatedMap;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.SubscriberOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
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

    private final String name = LoopbackCluster.newName();
    private final Supplier<GrapevineBuilder> builders =
            () -> Grapevine.builder(name).bind("127.0.0.1:0").expectedMembers(3).backlogBytes(BACKLOG_BYTES);
    private final Grapevine first = builders.get().build();
    private final LoopbackCluster cluster = LoopbackCluster.around(first, builders);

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

    @Test
    void aSlowSubscriberWithBackpressureReceivesABurstOfFiveTimesItsBacklog() {
        String payload = "x".repeat(32 << 10);
        int count = 5 * BACKLOG_BYTES / payload.length();
        CompletableFuture<Long> received = cluster.node(1)
                .topic("orders", Codecs.utf8())
                .with(SubscriberOptions.defaults().withBackpressure(PATIENCE))
                .messages()
                .delayElements(Duration.ofMillis(2))
                .takeUntil(message -> message.sequence() == count)
                .count()
                .toFuture();

        first.topic("orders", Codecs.utf8())
                .publishAll(Flux.range(0, count).map(index -> payload))
                .block(PATIENCE);

        assertThat(received).succeedsWithin(PATIENCE).isEqualTo((long) count);
    }
}
