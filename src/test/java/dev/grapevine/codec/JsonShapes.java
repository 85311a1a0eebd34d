package dev.grapevine.codec;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/** Generates types by nesting containers, records and beans around a leaf, and values of them. */
@NullMarked
@SuppressWarnings("UnusedVariable") // state that Jackson cannot see
public final class JsonShapes {

    /** A type, its random values, and whether JSON can carry them. */
    public record Shape(ResolvableType type, Supplier<Object> values, boolean isCarried) {}

    record Box<T>(T content, int count) {}

    /** Has only a final field and a field named like its predicate, neither of which Jackson restores by default. */
    static final class Bean<T> {
        private final @Nullable T content;
        private boolean isOpen;

        Bean() {
            this(null, false);
        }

        Bean(@Nullable T content, boolean isOpen) {
            this.content = content;
            this.isOpen = isOpen;
        }

        public @Nullable T getContent() {
            return content;
        }

        public boolean isOpen() {
            return isOpen;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Bean<?> bean && Objects.equals(bean.content, content) && bean.isOpen == isOpen;
        }

        @Override
        public int hashCode() {
            return Objects.hash(content, isOpen);
        }
    }

    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
    sealed interface Signal {}

    record Ping() implements Signal {}

    record Alarm(ZonedDateTime at) implements Signal {}

    static final class LostState {
        private final long id;

        LostState(long id) {
            this.id = id;
        }
    }

    sealed interface LostSubtype {}

    record Untagged(int id) implements LostSubtype {}

    private static final List<String> ZONES =
            List.of("Europe/Berlin", "Asia/Kathmandu", "America/St_Johns", "UTC", "Z", "-08:00");

    private final Random random;

    public JsonShapes(Random random) {
        this.random = random;
    }

    public Shape next() {
        Shape shape = leaf();
        for (int depth = random.nextInt(4); depth > 0; depth--) {
            shape = around(shape);
        }
        return shape;
    }

    private Shape leaf() {
        return pick(List.of(
                leaf(String.class, () -> pick(List.of("", "null", "a\n\"b\"", "\uD83D\uDE00")), true),
                leaf(Long.class, random::nextLong, true),
                leaf(Double.class, () -> pick(List.of(-0.0, 0.0, Double.NaN, 1e-300, random.nextDouble())), true),
                leaf(BigDecimal.class, () -> BigDecimal.valueOf(random.nextLong() * 10, random.nextInt(25)), true),
                leaf(UUID.class, () -> new UUID(random.nextLong(), random.nextLong()), true),
                leaf(DayOfWeek.class, () -> pick(List.of(DayOfWeek.values())), true),
                leaf(Duration.class, () -> Duration.ofNanos(random.nextLong()), true),
                leaf(Instant.class, () -> date().toInstant(), true),
                leaf(OffsetDateTime.class, () -> date().toOffsetDateTime(), true),
                leaf(ZonedDateTime.class, this::date, true),
                leaf(Signal.class, () -> random.nextBoolean() ? new Ping() : new Alarm(date()), true),
                leaf(LostState.class, () -> new LostState(random.nextLong()), false),
                leaf(LostSubtype.class, () -> new Untagged(random.nextInt()), false)));
    }

    private static Shape leaf(Class<?> type, Supplier<Object> values, boolean isCarried) {
        return new Shape(ResolvableType.forClass(type), values, isCarried);
    }

    private ZonedDateTime date() {
        return Instant.ofEpochSecond(random.nextInt(Integer.MAX_VALUE), random.nextInt(1_000_000_000))
                .atZone(ZoneId.of(pick(ZONES)));
    }

    private Shape around(Shape inner) {
        Supplier<Object> one = inner.values();
        Supplier<Stream<Object>> some = () -> Stream.generate(one).limit(1 + random.nextInt(4));
        ResolvableType byName =
                ResolvableType.forClassWithGenerics(Map.class, ResolvableType.forClass(String.class), inner.type());
        return pick(List.of(
                around(List.class, inner, () -> some.get().toList()),
                around(Set.class, inner, () -> some.get().collect(Collectors.toSet())),
                around(Optional.class, inner, () -> Optional.of(one.get())),
                around(Box.class, inner, () -> new Box<>(one.get(), random.nextInt())),
                around(Bean.class, inner, () -> new Bean<>(one.get(), random.nextBoolean())),
                new Shape(
                        byName,
                        () -> some.get()
                                .collect(Collectors.toMap(value -> "k/~" + random.nextLong(), Function.identity())),
                        inner.isCarried())));
    }

    private static Shape around(Class<?> container, Shape inner, Supplier<Object> values) {
        return new Shape(ResolvableType.forClassWithGenerics(container, inner.type()), values, inner.isCarried());
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
