package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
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
 * <p>A type that JSON cannot carry fails at its first write: one that cannot be read back, one of which no field is
 * written, and a subtype without {@code JsonTypeInfo}. Dates keep their offset and zone, final fields are restored, and
 * Jackson's Kotlin module is used if it is present. The application's mapper is not changed.
 *
 * <p>Fields can be added and removed between versions. Unknown properties are ignored, unless the mapper is configured
 * to reject them, and {@linkplain #encodeUpdate an update} keeps them. A missing property gets its default, such as
 * {@code null}, {@code 0} or {@code false}.
 *
 * <p>Maps and sets are written in iteration order, except {@linkplain #forKeys() in keys}.
 *
 * <p>A missing constructor argument that is marked as required with {@code JsonProperty} fails the decoding. The codec
 * overrides {@code FAIL_ON_NULL_FOR_PRIMITIVES}.
 *
 * <p>In a key type, declare a set as {@code Set}: in a {@code Collection} or {@code Object} field, it decodes as a
 * list. A date in a key keeps its offset, but not its zone. Adding or removing a field of a key type changes the keys.
 *
 * @param <T> the value type
 */
public final class JsonCodec<T> implements Codec<T> {

    private final String name;
    private final JsonMappers mappers;
    private final JavaType type;
    private final ObjectWriter writer;
    private final ObjectReader reader;
    private final StateVerifier state;
    private final ClassVerifier classes;
    private volatile @Nullable Codec<T> keyCodec;

    private JsonCodec(JsonMapper application, JavaType type) {
        this.name = "json:" + type.toCanonical();
        this.mappers = JsonMappers.of(application);
        this.type = type;
        ObjectWriter typed = mappers.values().writerFor(type);
        ObjectWriter dated = JsonDates.isUntyped(type) ? typed.withAttribute(JsonDates.UNTYPED, true) : typed;
        this.state = new StateVerifier(dated, this::decode);
        this.classes = new ClassVerifier(type, dated, this::decode);
        this.writer = state.watching(dated);
        this.reader = reader(mappers.values(), type);
    }

    static ObjectReader reader(JsonMapper mapper, JavaType type) {
        // Jackson treats a missing constructor argument as null, which would reject every added primitive field.
        ObjectReader reader = mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
        return type.isPrimitive()
                ? reader.with(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
                : reader.without(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES);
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
     * @throws IllegalArgumentException if JSON cannot carry a class of the value, or the value is written as JSON
     *     {@code null}, which {@link #decode} rejects
     */
    @Override
    public Bytes encode(T value) {
        boolean[] isNew = {value != null && !classes.isVerified(value.getClass())};
        Bytes json = validated(
                SourceTracer.write(writer, value, (source, out) -> isNew[0] |= !classes.isVerified(source.getClass())));
        state.verify(value);
        if (isNew[0]) {
            classes.verify(value, json);
        }
        return json;
    }

    Bytes validated(byte[] json) {
        String text = new String(json, StandardCharsets.ISO_8859_1); // the cheapest decoding for a search
        if (text.contains("\\u")) {
            // Jackson writes an unpaired surrogate as an escape, but cannot read that escape back in a property name.
            JsonTree.parse(mappers.values(), json);
        }
        Bytes bytes = Bytes.wrap(json);
        if (text.equals("null")) {
            decode(bytes);
        }
        return bytes;
    }

    /**
     * Encodes a value, and keeps the stored fields that this version does not know.
     *
     * <p>An object keeps them while it is of the same class, and under the same property or map key. An element of a
     * collection keeps them only if its known fields are unchanged.
     *
     * @return {@code stored} if the value is unchanged
     */
    @Override
    public Bytes encodeUpdate(Bytes stored, T value) {
        Bytes next = encode(value);
        if (next.equals(stored)) {
            return stored;
        }
        T current = decode(stored);
        byte[] again = writer.writeValueAsBytes(current);
        if (Bytes.wrap(again).equals(stored) && !isPermutation(again, next.toArray())) {
            return next; // nothing is unknown, and more than the order has changed
        }
        UnknownFields unknown = new UnknownFields();
        JsonTree before = tree(inspect(unknown, stored, current));
        JsonTree after = tree(value);
        if (before.orderedContent(before.root()).equals(after.orderedContent(after.root()))) {
            return stored;
        }
        return unknown.isEmpty()
                ? next
                : Bytes.wrap(
                        JsonMapper.shared().writeValueAsBytes(new UnknownFieldMerger(unknown, before, after).merge()));
    }

    @SuppressWarnings("unchecked")
    private T inspect(UnknownFields unknown, Bytes stored, T decoded) {
        try {
            return (T) unknown.read(reader(mappers.inspecting(), type), stored);
        } catch (JacksonException readAsPlain) {
            return decoded;
        }
    }

    static boolean isPermutation(byte[] one, byte[] other) {
        if (one.length != other.length) {
            return false;
        }
        int[] surplus = new int[256];
        for (int index = 0; index < one.length; index++) {
            surplus[one[index] & 0xff]++;
            surplus[other[index] & 0xff]--;
        }
        for (byte each : one) {
            if (surplus[each & 0xff] != 0) {
                return false;
            }
        }
        return true;
    }

    /** Compares the fields that this version knows, and ignores the order of maps and sets. */
    @Override
    public boolean matches(Bytes stored, T expected) {
        T value = decode(stored);
        return new JsonMatcher(tree(expected), tree(value), tree(decode(stored)), () -> value.equals(expected))
                .matches(JsonTree.parse(mappers.values(), stored.toArray()));
    }

    private JsonTree tree(T value) {
        return new JsonTree(mappers.values(), writer, value);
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
            value = decodePlain(bytes.toArray()).orElseThrow(() -> JsonFaultLocator.locate(failure));
        }
        if (value == null) {
            throw new CodecException("JSON null is not a valid value for codec " + name);
        }
        return value;
    }

    /**
     * Reads what only the application's own mapper can, such as a constant final field of an abstract type, which it
     * skips. The result counts only if no stored property has changed.
     */
    private Optional<T> decodePlain(byte[] json) {
        try {
            JsonMapper plain = mappers.plain();
            T value = reader(plain, type).readValue(json);
            JsonNode again = JsonTree.parse(plain, writer.writeValueAsBytes(value));
            return JsonTree.agrees(JsonTree.parse(plain, json), again) ? Optional.ofNullable(value) : Optional.empty();
        } catch (RuntimeException undecodable) {
            return Optional.empty();
        }
    }

    /**
     * Returns a codec that sorts maps and sets: in natural order if their keys or elements are mutually comparable, and
     * by their encoded form otherwise. A custom serializer that iterates over a map or set must sort it itself.
     *
     * @return the codec of keys
     */
    @Override
    public Codec<T> forKeys() {
        Codec<T> codec = keyCodec;
        if (codec == null) { // threads that race here create equivalent codecs
            codec = new JsonKeyCodec<>(this, mappers.plain(), type).forKeys();
            keyCodec = codec;
        }
        return codec;
    }

    @Override
    public String toString() {
        return name;
    }
}
