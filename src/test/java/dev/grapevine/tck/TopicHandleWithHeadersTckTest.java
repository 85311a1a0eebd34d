package dev.grapevine.tck;

import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.Unhandled;
import org.jspecify.annotations.NullMarked;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** {@code Topic.handleWithHeaders()} with a handler that always fails. */
@NullMarked
@Test
public class TopicHandleWithHeadersTckTest extends TopicTck<Unhandled<Envelope<String>>> {

    @Override
    Flux<Unhandled<Envelope<String>>> stream(Topic<String> topic) {
        return topic.with(SubscriberOptions.defaults().withMaxAttempts(1))
                .handleWithHeaders((message, headers) -> Mono.error(new IllegalStateException("always")));
    }
}
