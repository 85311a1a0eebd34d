package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.internal.SortingCodec;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes keys with the application's own configuration, because stored keys must keep their bytes. A key is not read
 * back, since one that cannot be decoded still serves for lookups.
 */
@NullMarked
final class JsonKeyCodec<T> implements Codec<T>, SortingCodec {

    private final JsonCodec<T> values;
    private final ObjectWriter writer;
    private final Codec<T> sorted;

    JsonKeyCodec(JsonCodec<T> values, JsonMapper mapper, JavaType type) {
        this.values = values;
        this.writer = mapper.writerFor(type);
        this.sorted = UnorderedTypeDetector.detect(mapper, type) ? new Sorted(mapper, type) : this;
    }

    @Override
    public String name() {
        return values.name();
    }

    @Override
    public Bytes encode(T key) {
        try {
            return values.validated(writer.writeValueAsBytes(key));
        } catch (JacksonException failure) {
            throw JsonFaultLocator.locate(failure);
        }
    }

    @Override
    public T decode(Bytes bytes) {
        return values.decode(bytes);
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

        Sorted(JsonMapper mapper, JavaType type) {
            this.canonical = new CanonicalJsonWriter(mapper, type);
        }

        @Override
        public String name() {
            return values.name();
        }

        @Override
        public Bytes encode(T key) {
            return values.validated(inDecodedOrder(canonical.write(key)));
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
            return JsonCodec.isPermutation(json, again) ? again : json;
        }

        @Override
        public T decode(Bytes bytes) {
            return values.decode(bytes);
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
