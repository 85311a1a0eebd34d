package dev.grapevine.runtime.topic;

import dev.grapevine.topic.Priority;
import dev.grapevine.topic.SubscriberOptions;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Mono;

/**
 * A topic for subscribers that chose how they are served.
 *
 * @param channel the topic
 * @param options what they chose
 * @param <T> type of the values
 */
record TopicView<T>(TopicChannel<T> channel, SubscriberOptions options) implements AbstractTopic<T> {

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
