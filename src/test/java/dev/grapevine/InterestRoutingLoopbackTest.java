package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.test.LoopbackCluster;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Subscriptions to muted topics race with the event loops of both members. */
@Tag("real-time")
class InterestRoutingLoopbackTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @Test
    void aMessageThatIsPublishedRightAfterSubscribingArrivesFromAnyThread() {
        int topics = TestScale.size(100, 1_000);
        try (LoopbackCluster cluster = LoopbackCluster.start(2)) {
            mute(cluster, topics);

            List<Object> received = Flux.range(0, topics)
                    .flatMap(
                            i -> Mono.defer(() -> subscribeAndPublish(cluster, i))
                                    .subscribeOn(Schedulers.parallel()),
                            4)
                    .collectList()
                    .block(PATIENCE);

            assertThat(received).hasSize(topics).containsOnly("after");
        }
    }

    @Test
    void aMessageThatIsPublishedRightBeforeTheStopArrives() {
        try (LoopbackCluster cluster = LoopbackCluster.start(2)) {
            mute(cluster, 1);

            CompletableFuture<Object> first = first(topic(cluster, 1, 0).deliveries());
            topic(cluster, 0, 0).publish("after").then(cluster.node(0).stop()).block(PATIENCE);

            assertThat(first).succeedsWithin(PATIENCE).isEqualTo("after");
        }
    }

    private static Mono<Object> subscribeAndPublish(LoopbackCluster cluster, int index) {
        CompletableFuture<Object> first = first(
                index % 2 == 0
                        ? topic(cluster, 1, index).deliveries()
                        : cluster.node(1).matching(index + ".*", Codecs.utf8()).deliveries());
        return topic(cluster, 0, index).publish("after").then(Mono.fromFuture(first));
    }

    private static CompletableFuture<Object> first(Flux<Delivery<String>> deliveries) {
        return deliveries
                .<Object>map(delivery -> delivery instanceof Message<String> message ? message.value() : delivery)
                .next()
                .toFuture();
    }

    private static void mute(LoopbackCluster cluster, int topics) {
        Flux.range(0, topics)
                .concatMap(i -> topic(cluster, 0, i)
                        .publish("first")
                        .then(topic(cluster, 0, i).publish("x".repeat(5_000))))
                .blockLast(PATIENCE);
        // The mutes precede the second marker, which follows the arrival of all messages.
        for (int from : List.of(0, 1)) {
            CompletableFuture<Object> marker =
                    first(topic(cluster, 1 - from, -1 - from).deliveries());
            topic(cluster, from, -1 - from).publish("marker").block(PATIENCE);
            assertThat(marker).succeedsWithin(PATIENCE).isEqualTo("marker");
        }
    }

    private static Topic<String> topic(LoopbackCluster cluster, int member, int index) {
        return cluster.node(member).topic(index + ".t", Codecs.utf8());
    }
}
