package dev.grapevine.topic;

import dev.grapevine.header.Headers;
import java.util.Objects;

/**
 * A value together with its headers, as {@link Topic#envelopes()} publishes and delivers it.
 *
 * @param value the value
 * @param headers the headers, which are empty if the publisher set none
 * @param <T> the value type
 */
public record Envelope<T>(T value, Headers headers) {

    /**
     * Creates an envelope.
     *
     * @param value the value
     * @param headers the headers
     * @throws NullPointerException if an argument is null
     */
    public Envelope {
        Objects.requireNonNull(value, "The value of a message must not be null");
        Objects.requireNonNull(headers, "The headers of a message must not be null; use Headers.EMPTY");
    }
}
