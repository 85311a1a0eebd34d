package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Overflow;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Member 0 publishes a burst of prices, and member 1 needs 5 ms for each. */
@NullMarked
class LatestValueTest {

    enum Kind {
        PLAIN,
        CAUSAL,
        PATTERN
    }

    private final SimulatedCluster cluster =
            SimulatedCluster.builder().members(2).seed(1).start();

    @ParameterizedTest
    @EnumSource
    void aBufferOfOneSkipsToTheEndOfABurst(Kind kind) {
        assertThat(handledWithin(Duration.ofMillis(50), kind, 1, 200)).endsWith(199);
    }

    @ParameterizedTest
    @EnumSource
    void aBufferOf17ReceivesAWholeBurst(Kind kind) {
        assertThat(handledWithin(Duration.ofMillis(500), kind, 17, 80))
                .isEqualTo(Flux.range(0, 80).collectList().block());
    }

    private List<Integer> handledWithin(Duration time, Kind kind, int buffer, int burst) {
        cluster.awaitMembership(Duration.ofSeconds(10));
        Topic<String> prices = topic(cluster.node(0), kind);
        List<Integer> handled = new ArrayList<>();
        messages(kind, SubscriberOptions.defaults().withBuffer(buffer, Overflow.DROP_OLDEST))
                .concatMap(
                        price -> Mono.delay(Duration.ofMillis(5), cluster.scheduler(1))
                                .thenReturn(price),
                        0)
                .subscribe(price -> handled.add(Integer.valueOf(price.value())));
        cluster.advance(Duration.ofSeconds(10));

        Flux.range(0, burst).flatMap(price -> prices.publish(price.toString())).subscribe();
        cluster.advance(time);
        return handled;
    }

    private Flux<Message<String>> messages(Kind kind, SubscriberOptions options) {
        Grapevine node = cluster.node(1);
        return kind == Kind.PATTERN
                ? node.matching("prices.*", Codecs.utf8()).with(options).messages()
                : topic(node, kind).with(options).messages();
    }

    private static Topic<String> topic(Grapevine node, Kind kind) {
        return kind == Kind.CAUSAL
                ? node.causalTopic("prices.tea", Codecs.utf8())
                : node.topic("prices.tea", Codecs.utf8());
    }
}
