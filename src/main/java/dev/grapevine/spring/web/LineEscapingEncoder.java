package dev.grapevine.spring.web;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.core.ResolvableType;
import org.springframework.core.codec.Encoder;
import org.springframework.core.codec.Hints;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferFactory;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.core.io.buffer.DefaultDataBufferFactory;
import org.springframework.http.MediaType;
import org.springframework.http.codec.HttpMessageEncoder;
import org.springframework.http.codec.ServerCodecConfigurer;
import org.springframework.http.codec.ServerSentEventHttpMessageWriter;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.util.MimeType;
import reactor.core.publisher.Flux;

/**
 * Wraps WebFlux's encoder of server-sent events, so that a line break in raw JSON stays in the event's data. Values
 * are thus encoded once, by the application's encoder and with the controller's hints, such as {@code @JsonView}.
 */
final class LineEscapingEncoder<T> implements HttpMessageEncoder<T> {

    /** Spring's pretty printer starts its own lines with the field name. */
    private static final Pattern LINE_BREAK = Pattern.compile("(?>\r\n|\r|\n)(?!data:)");

    private final Encoder<T> delegate;

    private LineEscapingEncoder(Encoder<T> delegate) {
        this.delegate = delegate;
    }

    /** Wraps the encoder, and returns whether that had an effect: it has none on a writer of the application's own. */
    static boolean install(ServerCodecConfigurer codecs) {
        List<Encoder<?>> encoders = encoders(codecs);
        if (encoders.size() != 1) {
            return false;
        }
        codecs.defaultCodecs().serverSentEventEncoder(new LineEscapingEncoder<>(encoders.get(0)));
        return encoders(codecs).get(0) instanceof LineEscapingEncoder;
    }

    private static List<Encoder<?>> encoders(ServerCodecConfigurer codecs) {
        return codecs.getWriters().stream()
                .<Encoder<?>>mapMulti((writer, found) -> {
                    if (writer instanceof ServerSentEventHttpMessageWriter events && events.getEncoder() != null) {
                        found.accept(events.getEncoder());
                    }
                })
                .toList();
    }

    @Override
    public DataBuffer encodeValue(
            T value,
            DataBufferFactory buffers,
            ResolvableType type,
            @Nullable MimeType mimeType,
            @Nullable Map<String, Object> hints) {
        // On the heap, because WebFlux does not release all events of a client that disconnects.
        DataBuffer data = delegate.encodeValue(value, DefaultDataBufferFactory.sharedInstance, type, mimeType, hints);
        if (data.forEachByte(data.readPosition(), data.readableByteCount(), b -> b != '\n' && b != '\r') < 0) {
            byte[] bytes = new byte[data.readableByteCount()];
            DataBufferUtils.release(data.read(bytes));
            return buffers.wrap(bytes);
        }
        String text = data.toString(StandardCharsets.UTF_8);
        DataBufferUtils.release(data);
        return buffers.wrap(escape(text));
    }

    /** Returns an event's data, with the field name before each further line. */
    static byte[] escape(String json) {
        return LINE_BREAK.matcher(json).replaceAll("\ndata:").getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Flux<DataBuffer> encode(
            Publisher<? extends T> values,
            DataBufferFactory buffers,
            ResolvableType type,
            @Nullable MimeType mimeType,
            @Nullable Map<String, Object> hints) {
        return Flux.from(values).map(value -> encodeValue(value, buffers, type, mimeType, hints));
    }

    @Override
    public boolean canEncode(ResolvableType type, @Nullable MimeType mimeType) {
        return delegate.canEncode(type, mimeType);
    }

    @Override
    public List<MimeType> getEncodableMimeTypes() {
        return delegate.getEncodableMimeTypes();
    }

    @Override
    public List<MediaType> getStreamingMediaTypes() {
        return delegate instanceof HttpMessageEncoder<T> http ? http.getStreamingMediaTypes() : List.of();
    }

    @Override
    public Map<String, Object> getEncodeHints(
            ResolvableType actualType,
            ResolvableType elementType,
            @Nullable MediaType mediaType,
            ServerHttpRequest request,
            ServerHttpResponse response) {
        return delegate instanceof HttpMessageEncoder<T> http
                ? http.getEncodeHints(actualType, elementType, mediaType, request, response)
                : Hints.none();
    }
}
