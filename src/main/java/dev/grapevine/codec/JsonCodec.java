package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/**
 * A JSON codec. It requires the optional dependency Jackson 3 ({@code tools.jackson.core:jackson-databind}).
 *
 * <p>Values are decoded as the type that the receiver declares. Class names are neither sent nor read from the network.
 *
 * <p>Fields can be added and removed between versions. Unknown properties are ignored, unless the mapper is configured
 * to reject them. A missing property gets its default, such as {@code null}, {@code 0} or {@code false}.
 *
 * <p>An instance of a subclass is written with the properties that the subclass adds. It is written as the declared type
 * if a reader of that type could be affected: in keys, if the mapper rejects unknown properties, and if the subclass
 * changes the declared type's JSON or cannot be written.
 *
 * <p>Maps and sets are written in iteration order, except {@linkplain #forKeys() in keys}.
 *
 * <p>A missing constructor argument that is marked as required with {@code JsonProperty} fails the decoding. The codec
 * overrides {@code FAIL_ON_NULL_FOR_PRIMITIVES}, without changing the application's mapper.
 *
 * <p>In a key type, declare a set as {@code Set}: in a {@code Collection} or {@code Object} field, it decodes as a
 * list. Adding or removing a field of a key type changes the keys.
 *
 * @param <T> the value type
 */
public final class JsonCodec<T> implements Codec<T> {

    private final String name;
    private final JsonMapper mapper;
    private final ObjectWriter writer;
    private final ObjectReader reader;
    private final boolean writesSubclasses;
    private volatile @Nullable Codec<T> keyCodec;

    private JsonCodec(JsonMapper mapper, JavaType type) {
        this(
                mapper,
                type,
                mayHaveSubclasses(type) && !mapper.isEnabled(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES));
    }

    /** Jackson itself looks at the class of an {@code Object} and of a container's elements. */
    private static boolean mayHaveSubclasses(JavaType type) {
        return !(type.isFinal() || type.isEnumType() || type.isJavaLangObject() || type.isContainerType());
    }

    private JsonCodec(JsonMapper mapper, JavaType type, boolean writesSubclasses) {
        this.writesSubclasses = writesSubclasses;
        this.name = "json:" + type.toCanonical();
        this.mapper = mapper;
        this.writer = mapper.writerFor(type);
        ObjectReader strict = mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        // Jackson treats a missing constructor argument as null, which would reject every added primitive field.
        this.reader = type.isPrimitive() ? strict : strict.without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);
    }

    /**
     * Creates a codec with Jackson's default configuration.
     *
     * <p>Unknown properties are ignored, so different versions of an application can interoperate.
     *
     * @param type the class of the values
     * @param <T> the value type
     * @return the codec, named {@code json:} followed by the type
     */
    public static <T> JsonCodec<T> of(Class<T> type) {
        return of(JsonMapper.shared(), type);
    }

    /**
     * Creates a codec that uses the application's mapper.
     *
     * @param mapper the mapper. It reads input from the network, so default typing should not be activated
     * @param type the class of the values
     * @param <T> the value type
     * @return the codec, named {@code json:} followed by the type
     */
    public static <T> JsonCodec<T> of(JsonMapper mapper, Class<T> type) {
        return new JsonCodec<>(mapper, mapper.constructType(type));
    }

    /**
     * Creates a codec for a parameterized type, such as {@code List<Price>}.
     *
     * @param mapper the mapper, as for {@link #of(JsonMapper, Class)}
     * @param type the full generic type; the caller must ensure that it matches {@code T}
     * @param <T> the value type
     * @return the codec, named {@code json:} followed by the type
     */
    public static <T> JsonCodec<T> ofType(JsonMapper mapper, Type type) {
        return new JsonCodec<>(mapper, mapper.constructType(type));
    }

    @Override
    public String name() {
        return name;
    }

    /**
     * Encodes a value as JSON.
     *
     * @throws tools.jackson.core.JacksonException if the mapper cannot write the value, or could not read it back
     *     because a property name contains an unpaired surrogate
     * @throws IllegalArgumentException if the value is written as JSON {@code null}, which {@link #decode} rejects
     */
    @Override
    public Bytes encode(T value) {
        byte[] declared;
        try {
            declared = writer.writeValueAsBytes(value);
        } catch (JacksonException failure) {
            throw JsonFaultLocator.locate(failure);
        }
        boolean isSubclass =
                writesSubclasses && value != null && !reader.getValueType().hasRawClass(value.getClass());
        return validated(isSubclass ? withAddedProperties(value, declared) : declared);
    }

    /** Returns the JSON of the value's own class if that only adds properties, which readers of the type ignore. */
    private byte[] withAddedProperties(T value, byte[] declared) {
        try {
            byte[] actual = mapper.writeValueAsBytes(value);
            return Arrays.equals(actual, declared) || isExtension(mapper.readTree(actual), mapper.readTree(declared))
                    ? actual
                    : declared;
        } catch (JacksonException unwritable) {
            return declared; // such as a proxy, whose own properties are not data
        }
    }

    private static boolean isExtension(JsonNode actual, JsonNode declared) {
        return actual.isObject() && declared.isObject() && actual.properties().containsAll(declared.properties());
    }

    private Bytes validated(byte[] json) {
        String text = new String(json, StandardCharsets.ISO_8859_1); // the cheapest decoding for a search
        if (text.contains("\\u")) {
            parse(json);
        }
        Bytes bytes = Bytes.wrap(json);
        if (text.equals("null")) {
            decode(bytes);
        }
        return bytes;
    }

    /** Jackson writes an unpaired surrogate as an escape, but cannot read that escape back in a property name. */
    private void parse(byte[] json) {
        try (JsonParser parser = mapper.createParser(json)) {
            while (parser.nextToken() != null) {
                // the parser throws on invalid input
            }
        }
    }

    /**
     * Decodes exactly one JSON value; trailing content is an error.
     *
     * @throws tools.jackson.core.JacksonException if the bytes are not valid JSON for the type
     * @throws IllegalArgumentException if the value is JSON {@code null}
     */
    @Override
    public T decode(Bytes bytes) {
        T value;
        try {
            value = bytes.read((array, offset, length) -> reader.readValue(array, offset, length));
        } catch (JacksonException failure) {
            throw JsonFaultLocator.locate(failure);
        }
        if (value == null) {
            throw new CodecException("JSON null is not a valid value for codec " + name);
        }
        return value;
    }

    /**
     * Returns a codec that sorts maps and sets: in natural order if their keys or elements are mutually comparable, and
     * by their encoded form otherwise. A custom serializer that iterates over a map or set must sort it itself.
     *
     * @return this codec if the type can neither contain a map or set nor have subclasses
     */
    @Override
    public Codec<T> forKeys() {
        Codec<T> codec = keyCodec;
        if (codec == null) { // threads that race here create equivalent codecs
            JavaType type = reader.getValueType();
            if (UnorderedTypeDetector.detect(mapper, type)) {
                codec = new KeyCodec();
            } else {
                codec = writesSubclasses ? new JsonCodec<>(mapper, type, false) : this;
            }
            keyCodec = codec;
        }
        return codec;
    }

    @Override
    public String toString() {
        return name;
    }

    private final class KeyCodec implements Codec<T> {
        private final CanonicalJsonWriter canonical = new CanonicalJsonWriter(mapper, reader.getValueType());

        @Override
        public String name() {
            return name;
        }

        @Override
        public Bytes encode(T value) {
            return validated(inDecodedOrder(canonical.write(value)));
        }

        /**
         * A record in an {@code Object} field decodes as a map, which sorts differently. Both must be the same key, so
         * the order of the decoded form wins. If decoding changes more than the order, that could merge distinct keys.
         */
        private byte[] inDecodedOrder(byte[] json) {
            byte[] again;
            try {
                again = canonical.write(decode(Bytes.wrap(json)));
            } catch (RuntimeException undecodable) {
                return json; // still usable for look-ups; decode reports the error
            }
            return Arrays.equals(json, again) || Arrays.equals(sorted(json), sorted(again)) ? again : json;
        }

        private static byte[] sorted(byte[] bytes) {
            byte[] copy = bytes.clone();
            Arrays.sort(copy);
            return copy;
        }

        @Override
        public T decode(Bytes bytes) {
            return JsonCodec.this.decode(bytes);
        }

        @Override
        public String toString() {
            return name;
        }
    }
}
