package dev.grapevine.spring.restart;

import dev.grapevine.header.Headers;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.TopicPattern;
import dev.grapevine.topic.Unhandled;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;

/** A topic pattern that forwards to the application's current node. */
record RestartablePattern<T>(NodeScoped<TopicPattern<T>> topics) implements TopicPattern<T> {

    @Override
    public String pattern() {
        return topics.get().pattern();
    }

    @Override
    public TopicPattern<T> with(SubscriberOptions options) {
        return new RestartablePattern<>(topics.then(now -> now.with(options)));
    }

    @Override
    public TopicPattern<Envelope<T>> envelopes() {
        return new RestartablePattern<>(topics.then(TopicPattern::envelopes));
    }

    @Override
    public Flux<Unhandled<T>> handle(Function<? super Message<T>, ? extends Publisher<?>> handler) {
        return topics.stream(now -> now.handle(handler));
    }

    @Override
    public Flux<Unhandled<Envelope<T>>> handleWithHeaders(
            BiFunction<? super Message<T>, ? super Headers, ? extends Publisher<?>> handler) {
        return topics.stream(now -> now.handleWithHeaders(handler));
    }

    @Override
    public Flux<Message<T>> messages() {
        return topics.stream(TopicPattern::messages);
    }

    @Override
    public Flux<Delivery<T>> deliveries() {
        return topics.stream(TopicPattern::deliveries);
    }

    @Override
    public Flux<Acknowledgeable<T>> acknowledgeable() {
        return topics.stream(TopicPattern::acknowledgeable);
    }
}
