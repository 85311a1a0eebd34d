package dev.grapevine.spring.web;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.header.Headers;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.topic.Envelope;
import java.util.Objects;

/**
 * Keeps a message as it was published, in one array: the length of its headers, the headers and the value. Encoding a
 * decoded value again would drop the fields that this version of the application does not know.
 */
final class Payloads {

    private Payloads() {}

    static Bytes pack(Envelope<Bytes> message) {
        Bytes headers = message.headers().toBytes();
        return new BytesWriter().writeShort(headers.length()).write(headers).endWith(message.value());
    }

    @SuppressWarnings("unchecked") // an envelope is replaced by one of the same type
    static <T> T decode(Bytes payload, Codec<T> codec) {
        int headers = payload.asByteBuffer().getShort();
        int start = Short.BYTES + headers;
        T value = Objects.requireNonNull(
                codec.decode(payload.slice(start, payload.length() - start)), "The codec returned null");
        return value instanceof Envelope<?> envelope && headers > 0
                ? (T) new Envelope<>(envelope.value(), Headers.fromBytes(payload.slice(Short.BYTES, headers)))
                : value;
    }
}
