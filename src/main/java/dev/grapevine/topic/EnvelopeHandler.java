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
        return handler.apply(withoutHeaders(message), message.value().headers());
    }

    @SuppressWarnings("unchecked") // a gap has no value
    static <T> Unhandled<T> unwrap(Unhandled<Envelope<T>> unhandled) {
        Delivery<T> delivery = unhandled.delivery() instanceof Message<Envelope<T>> message
                ? withoutHeaders(message)
                : (Gap<T>) (Gap<?>) unhandled.delivery();
        return new Unhandled<>(delivery, unhandled.error());
    }

    private static <T> Message<T> withoutHeaders(Message<Envelope<T>> message) {
        T value = message.value().value();
        return new Message<>(message.topic(), message.publisher(), message.priority(), message.sequence(), value);
    }
}
