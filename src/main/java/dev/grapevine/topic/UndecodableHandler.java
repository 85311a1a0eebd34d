package dev.grapevine.topic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.header.Headers;
import java.util.Objects;
import java.util.function.BiConsumer;

/** A callback for messages that a subscriber's codec fails to decode. The subscription continues. */
@FunctionalInterface
public interface UndecodableHandler {

    /**
     * Handles an undecodable message. It is called on the delivering thread, and any error that it throws is logged.
     *
     * @param message the message with its raw payload
     * @param error the error that the codec threw
     */
    void undecodable(Message<Bytes> message, Throwable error);

    /**
     * Handles an undecodable message with its headers. The subscription calls this method, which by default ignores them.
     *
     * @param message the message with its raw payload
     * @param headers the message's headers; empty if it has none, or they are malformed
     * @param error the error that the codec threw
     */
    default void undecodable(Message<Bytes> message, Headers headers, Throwable error) {
        undecodable(message, error);
    }

    /**
     * Returns a handler that receives the headers too, for example to keep the message as a dead letter.
     *
     * @param handler receives the message, with its raw payload and headers, and the error that the codec threw
     * @return the handler for {@link SubscriberOptions#withUndecodable}
     */
    static UndecodableHandler withHeaders(BiConsumer<? super Message<Envelope<Bytes>>, ? super Throwable> handler) {
        Objects.requireNonNull(handler, "handler");
        return new UndecodableHandler() {
            @Override
            public void undecodable(Message<Bytes> message, Throwable error) {
                undecodable(message, Headers.EMPTY, error);
            }

            @Override
            public void undecodable(Message<Bytes> message, Headers headers, Throwable error) {
                Envelope<Bytes> envelope = new Envelope<>(message.value(), headers);
                handler.accept(
                        new Message<>(
                                message.topic(), message.publisher(), message.priority(), message.sequence(), envelope),
                        error);
            }
        };
    }
}
