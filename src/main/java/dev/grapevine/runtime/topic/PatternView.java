package dev.grapevine.runtime.topic;

import dev.grapevine.header.Headers;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.TopicPattern;
import dev.grapevine.topic.Unhandled;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;

/** Exposes only the subscribing side of a topic whose name is a pattern. */
public record PatternView<T>(Topic<T> topics) implements TopicPattern<T> {

    @Override
    public String pattern() {
        return topics.name();
    }

    @Override
    public TopicPattern<T> with(SubscriberOptions options) {
        return new PatternView<>(topics.with(options));
    }

    @Override
    public TopicPattern<Envelope<T>> envelopes() {
        return new PatternView<>(topics.envelopes());
    }

    @Override
    public Flux<Unhandled<T>> handle(Function<? super Message<T>, ? extends Publisher<?>> handler) {
        return topics.handle(handler);
    }

    @Override
    public Flux<Unhandled<Envelope<T>>> handleWithHeaders(
            BiFunction<? super Message<T>, ? super Headers, ? extends Publisher<?>> handler) {
        return topics.handleWithHeaders(handler);
    }

    @Override
    public Flux<Message<T>> messages() {
        return topics.messages();
    }

    @Override
    public Flux<Delivery<T>> deliveries() {
        return topics.deliveries();
    }

    @Override
    public Flux<Acknowledgeable<T>> acknowledgeable() {
        return topics.acknowledgeable();
    }
}
