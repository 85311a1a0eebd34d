package dev.grapevine.tck;

import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.Unhandled;
import java.time.Duration;
import org.testng.annotations.Test;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** {@code Topic.handle()} with a handler that always fails. */
@Test
public class TopicHandleTckTest extends TopicTck<Unhandled<String>> {

    private static final SubscriberOptions ONCE = SubscriberOptions.defaults()
            .withBackoff(Duration.ZERO, Duration.ZERO)
            .withMaxAttempts(1);

    @Override
    Flux<Unhandled<String>> stream(Topic<String> topic) {
        return topic.with(ONCE).handle(message -> Mono.error(new IllegalStateException("always")));
    }
}
