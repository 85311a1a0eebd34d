package dev.grapevine.tck;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Delivery;
import org.reactivestreams.Publisher;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;

/** {@code TopicPattern.deliveries()}, with messages that alternate between two topics. */
@Test
public class PatternDeliveriesTckTest extends NodeTck<Delivery<String>> {

    @Override
    public Publisher<Delivery<String>> createPublisher(long elements) {
        Grapevine node = node();
        Flux<Delivery<String>> stream = node.matching("t.*", Codecs.utf8()).deliveries();
        Flux<Void> calls = Flux.range(0, Integer.MAX_VALUE)
                .take(elements)
                .concatMap(i -> node.topic("t." + i % 2, Codecs.utf8()).publish("v" + i));
        return subscriber -> {
            subscribe(stream, subscriber, Long.MAX_VALUE, n -> {}, () -> {});
            calls.then(node.stop()).onErrorComplete().subscribe();
        };
    }
}
