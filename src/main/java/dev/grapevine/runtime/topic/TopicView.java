package dev.grapevine.runtime.topic;

import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/**
 * A view of a topic with custom subscriber options.
 *
 * @param channel the underlying topic
 * @param options the options for new subscriptions
 * @param <T> the type of the values
 */
record TopicView<T>(TopicChannel<T> channel, SubscriberOptions options) implements BaseTopic<T> {

    @Override
    public String name() {
        return channel.name();
    }

    @Override
    public Mono<Void> publish(T value, Priority priority) {
        return channel.publish(value, priority);
    }

    @Override
    public Mono<Void> publishAll(Publisher<? extends T> values, Priority priority) {
        return channel.publishAll(values, priority);
    }
}
