package dev.grapevine.spring.cache;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.CodecException;
import dev.grapevine.codec.Codecs;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ReflectionUtils;

/**
 * Encodes the keys of Spring's caches as text, each value with a letter for its type: the long 1 and the int 1 are two
 * keys. The parts of a composite follow its letter, each with its length.
 *
 * <p>No class is loaded by name. Records and enums are decoded only if this instance has {@linkplain #learn seen} them
 * in a key.
 */
final class SpringKeys implements Codec<Object> {

    /** A key with a record or enum type that this instance has not seen. */
    record Unresolved(Bytes bytes) {}

    private record Scalar(char letter, Class<?> type, Function<String, Object> read) {}

    private record Composite(char letter, Collection<? extends @Nullable Object> parts) {}

    private static final List<Scalar> SCALARS = List.of(
            new Scalar('s', String.class, text -> text),
            new Scalar('l', Long.class, Long::valueOf),
            new Scalar('i', Integer.class, Integer::valueOf),
            new Scalar('h', Short.class, Short::valueOf),
            new Scalar('b', Byte.class, Byte::valueOf),
            new Scalar('d', Double.class, Double::valueOf),
            new Scalar('f', Float.class, Float::valueOf),
            new Scalar('I', BigInteger.class, BigInteger::new),
            new Scalar('D', BigDecimal.class, BigDecimal::new),
            new Scalar('t', Boolean.class, Boolean::valueOf),
            new Scalar('c', Character.class, text -> text.charAt(0)),
            new Scalar('u', UUID.class, UUID::fromString),
            new Scalar('U', URI.class, URI::create),
            new Scalar('C', Currency.class, Currency::getInstance),
            new Scalar('g', Locale.class, Locale::forLanguageTag),
            new Scalar('a', LocalDate.class, LocalDate::parse),
            new Scalar('m', LocalTime.class, LocalTime::parse),
            new Scalar('T', LocalDateTime.class, LocalDateTime::parse),
            new Scalar('n', Instant.class, Instant::parse),
            new Scalar('o', OffsetDateTime.class, OffsetDateTime::parse),
            new Scalar('q', OffsetTime.class, OffsetTime::parse),
            new Scalar('z', ZonedDateTime.class, ZonedDateTime::parse),
            new Scalar('Z', ZoneId.class, ZoneId::of),
            new Scalar('p', Duration.class, Duration::parse),
            new Scalar('P', Period.class, Period::parse),
            new Scalar('y', Year.class, text -> Year.of(Integer.parseInt(text))),
            new Scalar('Y', YearMonth.class, YearMonth::parse),
            new Scalar('j', MonthDay.class, MonthDay::parse));

    private static final char NULL = '0';
    private static final char ENUM = 'e';
    private static final char ARGUMENTS = 'k';
    private static final char RECORD = 'r';
    private static final char LIST = 'L';
    private static final char SET = 'S';
    private static final char MAP = 'M';
    private static final char OPTIONAL = 'O';
    private static final char ARRAY = 'A';

    private static final int MAX_DEPTH = 32;

    /** Reads fields, not accessors, since a record's {@code equals} does too. */
    private static final ClassValue<List<Field>> FIELDS = new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
            Stream<String> names = type == SimpleKey.class
                    ? Stream.of("params")
                    : Stream.of(type.getRecordComponents()).map(RecordComponent::getName);
            List<Field> fields = names.map(name -> Objects.requireNonNull(ReflectionUtils.findField(type, name)))
                    .toList();
            fields.forEach(Field::trySetAccessible);
            return fields;
        }
    };

    /** Bounded by the application's classes, since only local keys add to it. */
    private final Map<String, Class<?>> seen = new ConcurrentHashMap<>();

    @Override
    public String name() {
        return "spring-cache-key";
    }

    /** Remembers the record and enum types in a local key. */
    void learn(@Nullable Object key) {
        try {
            learn(key, 0);
        } catch (RuntimeException unsupported) {
            // Such a key cannot be encoded either, which is reported when it is evicted.
        }
    }

    private void learn(@Nullable Object value, int depth) {
        checkDepth(depth);
        if (value instanceof Enum<?> constant) {
            seen.putIfAbsent(constant.getDeclaringClass().getName(), constant.getDeclaringClass());
        } else if (value instanceof Record) {
            seen.putIfAbsent(value.getClass().getName(), value.getClass());
        }
        Composite composite = composite(value);
        if (composite != null) {
            composite.parts().forEach(part -> learn(part, depth + 1));
        }
    }

    @Override
    public Bytes encode(Object key) {
        return Codecs.utf8().encode(write(key, 0));
    }

    /** Returns the key, or {@link Unresolved}. */
    @Override
    public Object decode(Bytes bytes) {
        String written = Codecs.utf8().decode(bytes);
        try {
            Object key = Objects.requireNonNull(read(written, 0), "A key must not be null");
            if (!write(key, 0).equals(written)) { // a record's constructor may alter its arguments
                throw new CodecException("A key of " + key.getClass() + " changes when it is rebuilt");
            }
            return key;
        } catch (UnseenTypeException unseen) {
            return new Unresolved(bytes);
        }
    }

    private static @Nullable Composite composite(@Nullable Object value) {
        if (value instanceof Record) {
            List<@Nullable Object> parts =
                    new ArrayList<>(List.of(value.getClass().getName()));
            FIELDS.get(value.getClass()).forEach(field -> parts.add(ReflectionUtils.getField(field, value)));
            return new Composite(RECORD, parts);
        } else if (value != null && value.getClass() == SimpleKey.class) {
            Object arguments =
                    ReflectionUtils.getField(FIELDS.get(SimpleKey.class).get(0), value);
            return new Composite(ARGUMENTS, Arrays.asList((Object[]) Objects.requireNonNull(arguments)));
        } else if (value instanceof List<?> list) {
            return new Composite(LIST, list);
        } else if (value instanceof Set<?> set) {
            return new Composite(SET, set);
        } else if (value instanceof Map<?, ?> map) {
            return new Composite(
                    MAP,
                    map.entrySet().stream()
                            .map(entry -> Arrays.<@Nullable Object>asList(entry.getKey(), entry.getValue()))
                            .toList());
        } else if (value instanceof Optional<?> optional) {
            return new Composite(OPTIONAL, optional.stream().toList());
        }
        return value instanceof Object[] array ? new Composite(ARRAY, Arrays.asList(array)) : null;
    }

    private static String write(@Nullable Object value, int depth) {
        checkDepth(depth);
        if (value == null) {
            return String.valueOf(NULL);
        }
        if (value instanceof Enum<?> constant) {
            return ENUM + constant.getDeclaringClass().getName() + ' ' + constant.name();
        }
        Composite composite = composite(value);
        if (composite == null) {
            return writeScalar(value);
        }
        Stream<String> parts = composite.parts().stream().map(part -> write(part, depth + 1));
        boolean unordered = composite.letter() == SET || composite.letter() == MAP;
        return (unordered ? parts.sorted() : parts)
                .map(part -> part.length() + " " + part)
                .collect(Collectors.joining("", String.valueOf(composite.letter()), ""));
    }

    private static String writeScalar(Object value) {
        for (Scalar scalar : SCALARS) {
            if (scalar.type().isInstance(value)) {
                String text = value instanceof Locale locale ? locale.toLanguageTag() : value.toString();
                if (scalar.read().apply(text).equals(value)) {
                    return scalar.letter() + text;
                }
            }
        }
        throw new CodecException(
                "Cannot send a key of " + value.getClass() + " to other instances. Use a record, or a key expression");
    }

    private @Nullable Object read(String written, int depth) {
        checkDepth(depth);
        char letter = written.charAt(0);
        String text = written.substring(1);
        return switch (letter) {
            case NULL -> null;
            case ENUM -> constant(text.substring(0, text.indexOf(' ')), text.substring(text.indexOf(' ') + 1));
            case ARGUMENTS -> new SimpleKey(readParts(text, depth).toArray());
            case RECORD -> construct(readParts(text, depth));
            case LIST -> readParts(text, depth);
            case SET -> new LinkedHashSet<>(readParts(text, depth));
            case MAP -> map(readParts(text, depth));
            case OPTIONAL -> readParts(text, depth).stream().findFirst();
            case ARRAY -> readParts(text, depth).toArray();
            default ->
                SCALARS.stream()
                        .filter(scalar -> scalar.letter() == letter)
                        .findFirst()
                        .orElseThrow(() -> new CodecException("Unknown key type " + (int) letter))
                        .read()
                        .apply(text);
        };
    }

    private List<@Nullable Object> readParts(String text, int depth) {
        List<@Nullable Object> parts = new ArrayList<>();
        for (int at = 0; at < text.length(); ) {
            int begin = text.indexOf(' ', at) + 1;
            int end = begin + Integer.parseInt(text.substring(at, begin - 1));
            parts.add(read(text.substring(begin, end), depth + 1));
            at = end;
        }
        return parts;
    }

    private static Map<?, ?> map(List<@Nullable Object> entries) {
        Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
        for (Object entry : entries) {
            List<?> pair = (List<?>) Objects.requireNonNull(entry);
            map.put(pair.get(0), pair.get(1));
        }
        return map;
    }

    private Object construct(List<@Nullable Object> parts) {
        Class<?> type = seen(String.valueOf(parts.get(0))).asSubclass(Record.class);
        Class<?>[] parameters = FIELDS.get(type).stream().map(Field::getType).toArray(Class<?>[]::new);
        try {
            return BeanUtils.instantiateClass(
                    type.getDeclaredConstructor(parameters),
                    parts.subList(1, parts.size()).toArray());
        } catch (NoSuchMethodException missing) {
            throw new IllegalStateException("Cannot access the constructor of " + type, missing);
        }
    }

    @SuppressWarnings({"unchecked", "rawtypes"})
    private Object constant(String type, String name) {
        return Enum.valueOf(seen(type).asSubclass(Enum.class), name);
    }

    private Class<?> seen(String name) {
        Class<?> type = seen.get(name);
        if (type == null) {
            throw new UnseenTypeException();
        }
        return type;
    }

    private static void checkDepth(int depth) {
        if (depth > MAX_DEPTH) {
            throw new CodecException("A key must not be nested deeper than " + MAX_DEPTH + " levels");
        }
    }

    private static final class UnseenTypeException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        UnseenTypeException() {
            super(null, null, false, false);
        }
    }
}
