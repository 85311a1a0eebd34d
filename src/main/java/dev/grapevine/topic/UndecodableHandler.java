package dev.grapevine.topic;

import dev.grapevine.bytes.Bytes;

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
}
