package dev.grapevine.runtime.topic;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.header.Headers;
import dev.grapevine.runtime.support.ValueEncoder;
import dev.grapevine.topic.Envelope;

/** Attaches headers to the payloads of another codec. If that is an envelope codec too, the outer headers win. */
record EnvelopeCodec<T>(Codec<T> values, String topic) implements Codec<Envelope<T>> {

    /** Decodes with any codec. A user's codec never sees the headers, or it might publish them again. */
    static <T> T decode(Codec<T> codec, Bytes payload) {
        return codec.decode(codec instanceof EnvelopeCodec<?> ? payload : HeaderedBytes.strip(payload));
    }

    @Override
    public String name() {
        return values.name();
    }

    @Override
    public Bytes encode(Envelope<T> envelope) {
        Bytes payload = ValueEncoder.encode(values, envelope.value(), "topic", topic);
        Headers inner = Headers.fromBytes(HeaderedBytes.headersOf(payload));
        return HeaderedBytes.of(payload, inner.with(envelope.headers()).toBytes());
    }

    @Override
    public Envelope<T> decode(Bytes payload) {
        return new Envelope<>(decode(values, payload), Headers.fromBytes(HeaderedBytes.headersOf(payload)));
    }
}
