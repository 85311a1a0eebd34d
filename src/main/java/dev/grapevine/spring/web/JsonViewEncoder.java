package dev.grapevine.spring.web;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpOutputMessage;
import org.springframework.http.codec.ServerSentEvent;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.converter.SmartHttpMessageConverter;
import org.springframework.web.servlet.ModelAndView;
import reactor.core.publisher.Flux;

/** Encodes the data of server-sent events with a controller method's {@code @JsonView}, which Spring MVC ignores for them. */
final class JsonViewEncoder {

    /** By name, since Jackson is optional. It is also the key of the converters' hint. */
    private static final String JSON_VIEW = "com.fasterxml.jackson.annotation.JsonView";

    private final List<HttpMessageConverter<?>> converters;

    JsonViewEncoder(List<HttpMessageConverter<?>> converters) {
        this.converters = converters;
    }

    /** Returns the events with their data encoded, or unchanged if the method has no view. */
    Flux<?> apply(Flux<?> events, MethodParameter returnType) {
        MergedAnnotation<?> annotation = MergedAnnotations.from(
                        returnType.getExecutable(), MergedAnnotations.SearchStrategy.TYPE_HIERARCHY)
                .get(JSON_VIEW);
        if (!annotation.isPresent()) {
            return events;
        }
        Class<?>[] views = annotation.getClassArray("value");
        if (views.length != 1) {
            throw new IllegalArgumentException(
                    "@JsonView must name exactly one class on " + returnType.getExecutable());
        }
        return events.map(element -> element instanceof ServerSentEvent<?> event ? encode(event, views[0]) : element)
                .contextWrite(EventFormatter.ENCODED_DOWNSTREAM);
    }

    private ServerSentEvent<?> encode(ServerSentEvent<?> event, Class<?> view) {
        Object data = event.data();
        if (data == null || data instanceof String || data instanceof ModelAndView) {
            return event;
        }
        for (HttpMessageConverter<?> converter : converters) {
            if (converter.canWrite(data.getClass(), null)) { // as MVC selects it
                // Bytes, because the converter of strings may have another charset.
                byte[] lines = LineEscapingEncoder.escape(write(converter, data, view));
                return EventFormatter.copy(event).data(lines).build();
            }
        }
        return event;
    }

    @SuppressWarnings({"unchecked", "removal"}) // the converter can write the data; Jackson 2 takes no hints
    private static String write(HttpMessageConverter<?> converter, Object data, Class<?> view) {
        Buffer buffer = new Buffer(new HttpHeaders(), new ByteArrayOutputStream());
        try {
            if (converter instanceof SmartHttpMessageConverter<?> smart) {
                ((SmartHttpMessageConverter<Object>) smart)
                        .write(data, ResolvableType.NONE, null, buffer, Map.of(JSON_VIEW, view));
            } else if (converter
                    instanceof org.springframework.http.converter.json.AbstractJackson2HttpMessageConverter jackson2) {
                var value = new org.springframework.http.converter.json.MappingJacksonValue(data);
                value.setSerializationView(view);
                jackson2.write(value, null, buffer);
            } else {
                ((HttpMessageConverter<Object>) converter).write(data, null, buffer);
            }
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
        return buffer.body().toString(StandardCharsets.UTF_8);
    }

    private record Buffer(HttpHeaders headers, ByteArrayOutputStream body) implements HttpOutputMessage {
        @Override
        public HttpHeaders getHeaders() {
            return headers;
        }

        @Override
        public OutputStream getBody() {
            return body;
        }
    }
}
