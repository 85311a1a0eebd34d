package dev.grapevine.spring.restart;

import dev.grapevine.codec.Codec;
import dev.grapevine.header.Headers;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.Unhandled;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/** A topic that forwards to the application's current node. */
record RestartableTopic<T>(NodeScoped<Topic<T>> topic) implements Topic<T> {

    @Override
    public String name() {
        return topic.get().name();
    }

    @Override
    public Mono<Void> publish(T value) {
        return topic.get().publish(value);
    }

    @Override
    public Mono<Void> publish(T value, Priority priority) {
        return topic.get().publish(value, priority);
    }

    @Override
    public Mono<Void> publishAll(Publisher<? extends T> values) {
        return topic.get().publishAll(values);
    }

    @Override
    public Mono<Void> publishAll(Publisher<? extends T> values, Priority priority) {
        return topic.get().publishAll(values, priority);
    }

    @Override
    public Flux<Unhandled<T>> handle(Function<? super Message<T>, ? extends Publisher<?>> handler) {
        return topic.stream(now -> now.handle(handler));
    }

    @Override
    public Flux<Unhandled<Envelope<T>>> handleWithHeaders(
            BiFunction<? super Message<T>, ? super Headers, ? extends Publisher<?>> handler) {
        return topic.stream(now -> now.handleWithHeaders(handler));
    }

    @Override
    public Topic<T> with(SubscriberOptions options) {
        return new RestartableTopic<>(topic.then(now -> now.with(options)));
    }

    @Override
    public Mono<Void> publish(T value, Headers headers) {
        return topic.get().publish(value, headers);
    }

    @Override
    public <U> Topic<U> withCodec(Codec<U> codec) {
        return new RestartableTopic<>(topic.then(now -> now.withCodec(codec)));
    }

    @Override
    public Topic<Envelope<T>> envelopes() {
        return new RestartableTopic<>(topic.then(Topic::envelopes));
    }

    @Override
    public Topic<T> from(Start start) {
        return new RestartableTopic<>(topic.then(now -> now.from(start)));
    }

    @Override
    public Topic<T> deliverOn(Scheduler scheduler) {
        return new RestartableTopic<>(topic.then(now -> now.deliverOn(scheduler)));
    }

    @Override
    public Flux<Message<T>> messages() {
        return topic.stream(Topic::messages);
    }

    @Override
    public Flux<Delivery<T>> deliveries() {
        return topic.stream(Topic::deliveries);
    }

    @Override
    public Flux<Acknowledgeable<T>> acknowledgeable() {
        return topic.stream(Topic::acknowledgeable);
    }

    @Override
    public Flux<Delivery<T>> replay(Consumer<? super ReplayStart> onStart) {
        return topic.stream(now -> now.replay(onStart));
    }

    @Override
    public Flux<Delivery<T>> replay(Consumer<? super ReplayStart> onStart, Runnable onCaughtUp) {
        return topic.stream(now -> now.replay(onStart, onCaughtUp));
    }

    @Override
    public Codec<T> codec() {
        return topic.get().codec();
    }
}
