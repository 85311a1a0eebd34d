package dev.grapevine.runtime.call;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.bytes.HeaderedBytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.header.Headers;
import dev.grapevine.internal.Durations;
import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Member;
import dev.grapevine.observe.Destination;
import dev.grapevine.observe.GrapevineObserver;
import dev.grapevine.observe.GrapevineTracing;
import dev.grapevine.observe.TraceSpan;
import dev.grapevine.protocol.frame.CallName;
import dev.grapevine.protocol.step.CallEvent;
import dev.grapevine.protocol.step.RejectReason;
import dev.grapevine.runtime.support.ValueEncoder;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The parts of a node that services, queues and handlers share.
 *
 * @param node supplies the prefix of the node's log lines
 * @param responders the members that serve each name, updated on the event loop
 */
record CallContext(
        CallGateway gateway,
        DeadLetterDelivery deadLetters,
        GrapevineObserver observer,
        LongSupplier nanos,
        Supplier<String> node,
        int maxPayloadBytes,
        Map<CallName, List<Member>> responders) {

    /** About 73 years, which can be added to the clock and doubled without overflow. */
    private static final long MAX_NANOS = Long.MAX_VALUE / 4;

    static long toNanos(Duration duration) {
        return Durations.toNanos(duration, MAX_NANOS);
    }

    /** Returns a function that starts the span of a handler's invocation. */
    static Function<CallEvent.Execute, TraceSpan> spans(GrapevineTracing tracing, Destination destination) {
        return execute -> tracing == GrapevineTracing.NONE
                ? TraceSpan.NONE
                : tracing.startProcess(
                        destination,
                        Headers.fromBytes(HeaderedBytes.headersOf(execute.call().payload())),
                        () -> execute.sender().origin() + "/" + execute.call().id());
    }

    long now() {
        return nanos.getAsLong();
    }

    List<Member> respondersOf(CallName name) {
        return responders.getOrDefault(name, List.of());
    }

    /**
     * Encodes a request, reply or job.
     *
     * @throws IllegalArgumentException if the codec fails, or the value exceeds the payload limit
     */
    <T> Bytes encode(Codec<T> codec, T value, CallName name) {
        Bytes payload;
        try {
            payload = ValueEncoder.encode(codec, value, name.isQueue() ? "queue" : "service", name.name());
        } catch (RuntimeException error) {
            throw value == null ? error : codecFailure("encode", codec, error);
        }
        if (payload.length() > maxPayloadBytes) {
            throw new IllegalArgumentException(
                    "A payload of " + name + " has " + payload.length() + " bytes, but the limit is " + maxPayloadBytes
                            + " (maxPayloadBytes, grapevine.topics.max-payload)");
        }
        return payload;
    }

    /**
     * Decodes a request, reply or job.
     *
     * @throws IllegalArgumentException if the codec fails, which is counted as a rejection
     */
    <T> T decode(Codec<T> codec, Bytes payload, CallName name) {
        try {
            return Objects.requireNonNull(codec.decode(HeaderedBytes.strip(payload)), "The codec returned null");
        } catch (Throwable error) {
            IllegalArgumentException failure = codecFailure("decode", codec, error);
            observer.rejected(RejectReason.UNDECODABLE, name.name() + ": " + failure.getMessage());
            throw failure;
        }
    }

    /** Redacts the error, which is logged, sent to the caller and stored with dead letters. */
    private static IllegalArgumentException codecFailure(String verb, Codec<?> codec, Throwable error) {
        CodecException cause = CodecException.redact(error);
        return new IllegalArgumentException(
                LogSanitizer.sanitize(
                        "Cannot " + verb + " the payload with codec " + codec.name() + ": " + cause.getMessage()),
                cause);
    }
}
