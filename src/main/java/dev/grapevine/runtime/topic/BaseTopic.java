package dev.grapevine.runtime.topic;

import dev.grapevine.codec.Codec;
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
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;

/**
 * A base for topics that expresses every way to subscribe in terms of {@link SubscriberOptions}.
 *
 * @param <T> the type of the values
 */
public interface BaseTopic<T> extends Topic<T> {

    /** Returns the underlying topic. */
    TopicChannel<?> channel();

    @Override
    Codec<T> codec();

    /** Returns the options for new subscriptions. */
    SubscriberOptions options();

    @Override
    default Topic<T> with(SubscriberOptions options) {
        return channel().view(codec(), options);
    }

    @Override
    default Topic<Envelope<T>> envelopes() {
        return channel().view(new EnvelopeCodec<>(codec(), name()), options());
    }

    @Override
    default <U> Topic<U> withCodec(Codec<U> codec) {
        return channel().view(Objects.requireNonNull(codec, "codec"), options());
    }

    @Override
    default Mono<Void> publish(T value, Priority priority) {
        return channel().publish(codec(), value, priority);
    }

    @Override
    default Mono<Void> publishAll(Publisher<? extends T> values, Priority priority) {
        return channel().publishAll(codec(), values, priority);
    }

    @Override
    default Flux<Message<T>> messages() {
        return channel().messages(codec(), options());
    }

    @Override
    default Flux<Delivery<T>> deliveries() {
        return channel().deliveries(codec(), options());
    }

    @Override
    default Flux<Delivery<T>> replay(Consumer<? super ReplayStart> onStart) {
        return replay(onStart, () -> {});
    }

    @Override
    default Flux<Delivery<T>> replay(Consumer<? super ReplayStart> onStart, Runnable onCaughtUp) {
        Objects.requireNonNull(onStart, "onStart");
        Objects.requireNonNull(onCaughtUp, "onCaughtUp");
        return channel().replay(codec(), options(), onStart, onCaughtUp);
    }

    @Override
    default Flux<Acknowledgeable<T>> acknowledgeable() {
        return channel().acknowledgeable(codec(), options());
    }

    @Override
    default Topic<T> from(Start start) {
        return with(options().withStart(start));
    }

    @Override
    default Topic<T> deliverOn(Scheduler scheduler) {
        return with(options().withScheduler(Objects.requireNonNull(scheduler, "scheduler")));
    }

    @Override
    default Flux<Unhandled<T>> handle(Function<? super Message<T>, ? extends Publisher<?>> handler) {
        Objects.requireNonNull(handler, "handler");
        AcknowledgeTimeouts handlers = channel().acknowledgeTimeouts();
        return handlers.track(
                Topic.super.handle(message -> handlers.isClosed() ? Mono.empty() : handler.apply(message)));
    }
}
