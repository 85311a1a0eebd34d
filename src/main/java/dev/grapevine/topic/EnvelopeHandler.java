package dev.grapevine.topic;

import dev.grapevine.header.Headers;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.reactivestreams.Publisher;

/** Adapts the handler of {@link Topic#handleWithHeaders} to the envelope view of its topic. */
record EnvelopeHandler<T>(BiFunction<? super Message<T>, ? super Headers, ? extends Publisher<?>> handler)
        implements Function<Message<Envelope<T>>, Publisher<?>> {

    EnvelopeHandler {
        Objects.requireNonNull(handler, "handler");
    }

    @Override
    public Publisher<?> apply(Message<Envelope<T>> message) {
        Envelope<T> envelope = message.value();
        return handler.apply(
                new Message<>(
                        message.topic(), message.publisher(), message.priority(), message.sequence(), envelope.value()),
                envelope.headers());
    }
}
