package dev.grapevine;

import dev.grapevine.codec.Codec;
import dev.grapevine.header.Headers;
import dev.grapevine.observe.Destination;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.TraceSpan;
import dev.grapevine.topic.Acknowledgeable;
import dev.grapevine.topic.Delivery;
import dev.grapevine.topic.Envelope;
import dev.grapevine.topic.Gap;
import dev.grapevine.topic.Message;
import dev.grapevine.topic.Priority;
import dev.grapevine.topic.ReplayStart;
import dev.grapevine.topic.Start;
import dev.grapevine.topic.SubscriberOptions;
import dev.grapevine.topic.Topic;
import dev.grapevine.topic.Unhandled;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.util.context.ContextView;

/**
 * Traces the publish calls and the handlers of a topic or pattern.
 *
 * @param split separates a value from the headers that it has in an envelope view, so that the span sees all of them
 */
record TracedTopic<T>(Topic<T> topic, GrapevineTracing tracing, Function<T, Envelope<T>> split) implements Topic<T> {

    static <T> Topic<T> of(Topic<T> topic, GrapevineTracing tracing) {
        return tracing == GrapevineTracing.NONE
                ? topic
                : new TracedTopic<>(topic, tracing, value -> new Envelope<>(value, Headers.EMPTY));
    }

    @Override
    public Mono<Void> publish(T value, Priority priority) {
        return Mono.deferContextual(subscriber -> {
            TraceSpan span = tracing.startSend(destination(), subscriber);
            return span == TraceSpan.NONE
                    ? topic.publish(value, priority)
                    : span.endWith(Mono.defer(() -> topic.envelopes().publish(wrap(value, span::inject), priority)));
        });
    }

    @Override
    public Mono<Void> publishAll(Publisher<? extends T> values, Priority priority) {
        return Mono.deferContextual(subscriber -> {
            ContextView parent = tracing.capture(subscriber);
            Function<Headers, Headers> trace = headers -> tracing.create(destination(), headers, parent);
            return topic.envelopes().publishAll(Flux.<T>from(values).map(value -> wrap(value, trace)), priority);
        });
    }

    private Destination destination() {
        return new Destination(Destination.Kind.TOPIC, name());
    }

    private Envelope<T> wrap(T value, Function<Headers, Headers> trace) {
        Envelope<T> own = split.apply(value);
        return new Envelope<>(own.value(), trace.apply(own.headers()));
    }

    @Override
    public Flux<Unhandled<T>> handle(Function<? super Message<T>, ? extends Publisher<?>> handler) {
        Objects.requireNonNull(handler, "handler");
        return handleWithHeaders((message, headers) -> handler.apply(message))
                .map(unhandled -> new Unhandled<>(unwrap(unhandled.delivery()), unhandled.error()));
    }

    @Override
    public Flux<Unhandled<Envelope<T>>> handleWithHeaders(
            BiFunction<? super Message<T>, ? super Headers, ? extends Publisher<?>> handler) {
        Objects.requireNonNull(handler, "handler");
        return topic.envelopes()
                .handle(message -> tracing.process(
                        message,
                        () -> handler.apply(unwrap(message), message.value().headers())));
    }

    @SuppressWarnings("unchecked") // a gap has no value
    private static <T> Delivery<T> unwrap(Delivery<Envelope<T>> delivery) {
        return delivery instanceof Message<Envelope<T>> message ? unwrap(message) : (Gap<T>) (Gap<?>) delivery;
    }

    private static <T> Message<T> unwrap(Message<Envelope<T>> message) {
        T value = message.value().value();
        return new Message<>(message.topic(), message.publisher(), message.priority(), message.sequence(), value);
    }

    @Override
    public <U> Topic<U> withCodec(Codec<U> codec) {
        return of(topic.withCodec(codec), tracing);
    }

    @Override
    public Topic<Envelope<T>> envelopes() {
        return new TracedTopic<>(topic.envelopes(), tracing, outer -> {
            Envelope<T> inner = split.apply(outer.value());
            return new Envelope<>(
                    new Envelope<>(inner.value(), Headers.EMPTY),
                    inner.headers().with(outer.headers()));
        });
    }

    @Override
    public Topic<T> with(SubscriberOptions options) {
        return new TracedTopic<>(topic.with(options), tracing, split);
    }

    @Override
    public Topic<T> from(Start start) {
        return new TracedTopic<>(topic.from(start), tracing, split);
    }

    @Override
    public Topic<T> deliverOn(Scheduler scheduler) {
        return new TracedTopic<>(topic.deliverOn(scheduler), tracing, split);
    }

    @Override
    public String name() {
        return topic.name();
    }

    @Override
    public Flux<Message<T>> messages() {
        return topic.messages();
    }

    @Override
    public Flux<Delivery<T>> deliveries() {
        return topic.deliveries();
    }

    @Override
    public Flux<Acknowledgeable<T>> acknowledgeable() {
        return topic.acknowledgeable();
    }

    @Override
    public Flux<Delivery<T>> replay(Consumer<? super ReplayStart> onStart) {
        return topic.replay(onStart);
    }

    @Override
    public Flux<Delivery<T>> replay(Consumer<? super ReplayStart> onStart, Runnable onCaughtUp) {
        return topic.replay(onStart, onCaughtUp);
    }

    @Override
    public Codec<T> codec() {
        return topic.codec();
    }
}
