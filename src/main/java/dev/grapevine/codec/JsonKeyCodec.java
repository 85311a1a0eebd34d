package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.SortingCodec;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes keys with the application's own configuration, because stored keys must keep their bytes. A key is not read
 * back, since one that cannot be decoded still serves for lookups.
 */
@NullMarked
final class JsonKeyCodec<T> implements Codec<T>, SortingCodec {

    private final JsonCodec<T> values;
    private final StateVerifier state;
    private final ObjectWriter writer;
    private final boolean isValueClass;
    private final ListedKeys listed = new ListedKeys();
    private final Codec<T> sorted;

    JsonKeyCodec(JsonCodec<T> values, JsonMapper mapper, JavaType type) {
        this.values = values;
        this.state = new StateVerifier(mapper.writerFor(type), this::read);
        this.writer = state.watching(mapper.writerFor(type));
        this.isValueClass = Stream.of(type.getRawClass().getAnnotations())
                .anyMatch(annotation -> annotation.annotationType().getName().equals("kotlin.jvm.JvmInline"));
        this.sorted = UnorderedTypeDetector.detect(mapper, type) ? new Sorted(mapper, type) : this;
    }

    @Override
    public String name() {
        return values.name();
    }

    @Override
    public Bytes encode(T key) {
        try {
            Bytes json = values.validated(writer.writeValueAsBytes(key));
            state.verify(key);
            return listed.storedForm(key, json);
        } catch (JacksonException failure) {
            throw JsonFaultLocator.locate(failure);
        }
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // a shared instance, such as a constant, must keep its own bytes
    public T decode(Bytes bytes) {
        T key = read(bytes);
        try {
            Bytes encoded = sorted.encode(key);
            // A store itself merges the encodings that differ only in their order.
            boolean isFound = encoded.equals(bytes)
                    || (sorted instanceof JsonKeyCodec<T>.Sorted sorting
                            && encoded.equals(Bytes.wrap(sorting.inDecodedOrder(bytes.toArray()))));
            if (!isFound && read(bytes) != key) {
                listed.add(key, encoded, bytes);
            }
        } catch (JacksonException | CodecException unwritable) {
            // reported when the caller uses the key
        }
        return key;
    }

    /** The Kotlin module reads a value class as its only property, but a mapper without the module writes an object. */
    private T read(Bytes bytes) {
        try {
            return values.decode(bytes);
        } catch (JacksonException failure) {
            JsonNode object = isValueClass ? JsonTree.parse(JsonMapper.shared(), bytes.toArray()) : null;
            if (object == null || !object.isObject() || object.size() != 1) {
                throw failure;
            }
            return values.decode(Bytes.utf8(object.iterator().next().toString()));
        }
    }

    @Override
    public Codec<T> forKeys() {
        return sorted;
    }

    @Override
    public Codec<T> unsorted() {
        return this;
    }

    @Override
    public String toString() {
        return name();
    }

    private final class Sorted implements Codec<T>, SortingCodec {
        private final CanonicalJsonWriter canonical;

        /** Also the application's own, because what it reads decides the order. */
        private final ObjectReader reader;

        Sorted(JsonMapper mapper, JavaType type) {
            this.canonical = new CanonicalJsonWriter(mapper, type, state);
            this.reader = JsonCodec.reader(mapper, type);
        }

        @Override
        public String name() {
            return values.name();
        }

        @Override
        public Bytes encode(T key) {
            byte[] json = canonical.write(key);
            state.verify(key);
            return listed.storedForm(key, values.validated(inDecodedOrder(json)));
        }

        /**
         * A record in an {@code Object} field decodes as a map, which sorts differently. Both must be the same key, so
         * the order of the decoded form wins. If decoding changes more than the order, that could merge distinct keys.
         */
        private byte[] inDecodedOrder(byte[] json) {
            byte[] again;
            try {
                again = canonical.write(reader.readValue(json));
            } catch (RuntimeException undecodable) {
                return json; // still usable for look-ups; decode reports the error
            }
            return JsonCodec.isPermutation(json, again) ? again : json;
        }

        @Override
        public T decode(Bytes bytes) {
            return JsonKeyCodec.this.decode(bytes);
        }

        @Override
        public Codec<T> unsorted() {
            return JsonKeyCodec.this;
        }

        @Override
        public String toString() {
            return name();
        }
    }
}
