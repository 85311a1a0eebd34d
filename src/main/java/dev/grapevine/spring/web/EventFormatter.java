package dev.grapevine.spring.web;

import dev.grapevine.codec.Codec;
import dev.grapevine.spring.web.StreamEvent.Kind;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.springframework.http.codec.ServerSentEvent;
import reactor.core.publisher.Flux;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/** Builds server-sent events that a browser reads as they were meant. */
final class EventFormatter {

    /** The context of a subscriber that encodes the values itself, so that none may be turned into text here. */
    static final ContextView ENCODED_DOWNSTREAM = Context.of(EventFormatter.class, true);

    /** True from Spring Framework 7.1 on. */
    private static final boolean SPRING_ADDS_SPACE =
            ServerSentEvent.builder("x").build().format().endsWith(" ");

    private static final String REFUSED = "too many clients";
    private static final int REFUSAL_BACKOFF = 5;

    /** Only seeded securely, since reading the system's entropy blocks. */
    private final RandomGenerator random = new Random(new SecureRandom().nextLong());

    private final long averageRetry;
    private volatile @Nullable Codec<Object> json;

    EventFormatter(Duration retry, @Nullable Codec<Object> json) {
        this.averageRetry = retry.toMillis();
        this.json = json;
    }

    <T> Flux<ServerSentEvent<T>> format(Flux<StreamEvent<T>> events, @Nullable String name) {
        return Flux.deferContextual(context -> {
            Codec<Object> codec = context.hasKey(EventFormatter.class) ? null : json;
            return events.index((index, event) -> format(event, name, index == 0, codec));
        });
    }

    @SuppressWarnings("unchecked") // Spring writes a string as it is, for any T
    private <T> ServerSentEvent<T> format(
            StreamEvent<T> event, @Nullable String name, boolean isFirst, @Nullable Codec<Object> codec) {
        Object data = event.value() == null ? "null" : asTextIfMultiline(event.value(), codec);
        if (!SPRING_ADDS_SPACE && data instanceof String text) {
            data = padLines(text);
        }
        ServerSentEvent.Builder<T> builder = ServerSentEvent.builder((T) data);
        String type = type(event.kind(), name);
        if (type != null) {
            builder.event(type);
        }
        if (event.cursor() != null) {
            builder.id(event.cursor());
        }
        return (isFirst ? builder.retry(retry()) : builder).build();
    }

    /** Stops looking for line breaks in JSON, because a {@link LineEscapingEncoder} writes all events. */
    void leaveLineBreaksToEncoder() {
        json = null;
    }

    /** Spring escapes line breaks in strings, but not those that a raw value puts into JSON. */
    private static Object asTextIfMultiline(Object value, @Nullable Codec<Object> codec) {
        if (codec == null || value instanceof String) {
            return value;
        }
        String text = new String(codec.encode(value).toArray(), StandardCharsets.UTF_8);
        return text.indexOf('\n') < 0 && text.indexOf('\r') < 0 ? value : text;
    }

    /** A client drops one space after "data:". */
    private static String padLines(String text) {
        return (text.startsWith(" ") ? " " + text : text).replace("\n ", "\n  ").replace("\r ", "\r  ");
    }

    private static @Nullable String type(Kind kind, @Nullable String name) {
        if (kind == Kind.MESSAGE) {
            return name;
        }
        String type = kind.name().toLowerCase(Locale.ROOT);
        return name == null || kind == Kind.HEARTBEAT ? type : name + "-" + type;
    }

    <T> ServerSentEvent<T> leaving() {
        return ServerSentEvent.<T>builder().comment("leaving").retry(retry()).build();
    }

    /** An error status would end an {@code EventSource} for good. */
    <T> ServerSentEvent<T> refusal() {
        return ServerSentEvent.<T>builder()
                .comment(REFUSED)
                .retry(retry().multipliedBy(REFUSAL_BACKOFF))
                .build();
    }

    static ServerSentEvent<?> withId(ServerSentEvent<?> event, String id) {
        return copy(event).id(id).build();
    }

    static ServerSentEvent.Builder<Object> copy(ServerSentEvent<?> event) {
        ServerSentEvent.Builder<Object> copy = ServerSentEvent.builder().data(event.data());
        Optional.ofNullable(event.id()).ifPresent(copy::id);
        Optional.ofNullable(event.event()).ifPresent(copy::event);
        Optional.ofNullable(event.retry()).ifPresent(copy::retry);
        Optional.ofNullable(event.comment()).ifPresent(copy::comment);
        return copy;
    }

    static boolean isRefusal(ServerSentEvent<?> event) {
        return REFUSED.equals(event.comment());
    }

    private Duration retry() {
        return Duration.ofMillis(averageRetry / 2 + random.nextLong(averageRetry + 1));
    }
}
