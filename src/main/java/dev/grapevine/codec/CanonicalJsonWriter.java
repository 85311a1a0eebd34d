package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonToken;
import tools.jackson.core.type.WritableTypeId;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JacksonSerializable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.jdk.CollectionSerializer;
import tools.jackson.databind.ser.jdk.MapSerializer;
import tools.jackson.databind.ser.jdk.StringCollectionSerializer;
import tools.jackson.databind.ser.std.StdContainerSerializer;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;

/** Writes the same JSON as a given mapper, but with maps and sets sorted. */
final class CanonicalJsonWriter {

    private final JsonMapper mapper;
    private final ObjectWriter writer;

    CanonicalJsonWriter(JsonMapper original, JavaType type, StateVerifier state) {
        this.mapper = original.rebuild()
                .addModule(new SimpleModule(CanonicalJsonWriter.class.getName())
                        .setSerializerModifier(new SortingModifier()))
                .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS) // @JsonAnyGetter bypasses the modifier
                .enable(JsonNodeFeature.WRITE_PROPERTIES_SORTED)
                .build();
        this.writer = state.watching(mapper.writerFor(type));
    }

    byte[] write(Object value) {
        return writer.withAttribute(Sorter.class, new Sorter()).writeValueAsBytes(value);
    }

    /** Makes sorted copies of the maps and sets of one value. */
    private final class Sorter {
        // Sorting by encoded form writes elements twice, which would be exponential in the depth without this cache.
        private final IdentityHashMap<Object, Object> copies = new IdentityHashMap<>();

        Object sorted(Object value, ValueSerializer<Object> serializer) {
            Object copy = copies.get(value);
            if (copy != null) {
                return copy;
            } else if (value instanceof Map<?, ?> map) {
                Function<Object, Bytes> encoder =
                        key -> encode(entries(map, Collections.singletonList(key)), serializer);
                copy = entries(map, sort(map.keySet(), encoder));
            } else if (value instanceof Set<?> set && !(value instanceof EnumSet)) {
                copy = sort(set, element -> encode(Collections.singleton(element), serializer));
            } else {
                return value;
            }
            copies.put(value, copy);
            return copy;
        }

        /**
         * Copies the entries of the keys in the given order, into a {@link TreeMap} because Jackson would sort any
         * other map.
         */
        private static Map<Object, @Nullable Object> entries(Map<?, ?> map, List<Object> keys) {
            Map<Object, Integer> ranks = new HashMap<>();
            Map<Object, @Nullable Object> copy = new TreeMap<>(Comparator.comparing(ranks::get));
            for (Object key : keys) {
                ranks.putIfAbsent(key, ranks.size());
                copy.put(key, map.get(key));
            }
            return copy;
        }

        @SuppressWarnings("unchecked")
        private static List<Object> sort(Set<?> elements, Function<Object, Bytes> encoder) {
            IdentityHashMap<Object, Bytes> encoded = new IdentityHashMap<>();
            Comparator<Object> byEncoding = Comparator.comparing(element -> encoded.computeIfAbsent(element, encoder));
            Comparator<Object> natural =
                    Comparator.nullsFirst((one, other) -> ((Comparable<Object>) one).compareTo(other));
            List<Object> list = new ArrayList<>(elements);
            try {
                return list.stream().sorted(natural.thenComparing(byEncoding)).toList();
            } catch (ClassCastException | NullPointerException notComparable) {
                return list.stream().sorted(byEncoding).toList();
            }
        }

        /**
         * Uses the container's serializer so that property annotations apply, and a new context so that object ids are
         * unaffected.
         */
        private Bytes encode(Object singleton, ValueSerializer<Object> serializer) {
            JacksonSerializable value = new JacksonSerializable.Base() {
                @Override
                public void serialize(JsonGenerator out, SerializationContext context) {
                    serializer.serialize(singleton, out, context);
                }

                @Override
                public void serializeWithType(JsonGenerator out, SerializationContext context, TypeSerializer types) {
                    serialize(out, context);
                }
            };
            return Bytes.wrap(mapper.writer().withAttribute(Sorter.class, this).writeValueAsBytes(value));
        }
    }

    /** Wraps only Jackson's own serializers: a custom one may not accept a copy of another class. */
    private static final class SortingModifier extends ValueSerializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public ValueSerializer<?> modifyCollectionSerializer(
                SerializationConfig config,
                CollectionType type,
                BeanDescription.Supplier bean,
                ValueSerializer<?> serializer) {
            boolean standard =
                    serializer instanceof CollectionSerializer || serializer instanceof StringCollectionSerializer;
            return standard ? new SortingSerializer(type, serializer) : serializer;
        }

        @Override
        public ValueSerializer<?> modifyMapSerializer(
                SerializationConfig config,
                MapType type,
                BeanDescription.Supplier bean,
                ValueSerializer<?> serializer) {
            return serializer instanceof MapSerializer ? new SortingSerializer(type, serializer) : serializer;
        }
    }

    /**
     * Passes a sorted copy to its delegate. Jackson applies a property's {@code @JsonTypeInfo} only to container
     * serializers.
     */
    private static final class SortingSerializer extends StdContainerSerializer<Object> {
        private final JavaType type;
        private final ValueSerializer<Object> delegate;

        @SuppressWarnings("unchecked")
        SortingSerializer(JavaType type, ValueSerializer<?> delegate) {
            super(type.getRawClass());
            this.type = type;
            this.delegate = (ValueSerializer<Object>) delegate;
        }

        @Override
        public void serialize(Object value, JsonGenerator out, SerializationContext context) {
            delegate.serialize(sorted(value, context), out, context);
        }

        /** The type id must name the class of the original, not of the copy. */
        @Override
        public void serializeWithType(
                Object value, JsonGenerator out, SerializationContext context, TypeSerializer types) {
            WritableTypeId id;
            if ((ValueSerializer<?>) delegate instanceof MapSerializer entries) {
                id = types.writeTypePrefix(out, context, types.typeId(value, JsonToken.START_OBJECT));
                entries.serializeWithoutTypeInfo((Map<?, ?>) sorted(value, context), out, context);
            } else { // a scalar's prefix, because the delegate writes the brackets
                id = types.writeTypePrefix(out, context, types.typeId(value, JsonToken.VALUE_STRING));
                serialize(value, out, context);
            }
            types.writeTypeSuffix(out, context, id);
        }

        private Object sorted(Object value, SerializationContext context) {
            return ((Sorter) context.getAttribute(Sorter.class)).sorted(value, delegate);
        }

        @Override
        public ValueSerializer<?> createContextual(SerializationContext context, BeanProperty property) {
            return new SortingSerializer(type, delegate.createContextual(context, property));
        }

        @Override
        protected StdContainerSerializer<?> _withValueTypeSerializer(TypeSerializer types) {
            return delegate instanceof StdContainerSerializer<?> container
                    ? new SortingSerializer(type, container.withValueTypeSerializer(types))
                    : this;
        }

        @Override
        public boolean isEmpty(SerializationContext context, Object value) {
            return delegate.isEmpty(context, value);
        }

        @Override
        public boolean hasSingleElement(Object value) {
            return delegate instanceof StdContainerSerializer<Object> container && container.hasSingleElement(value);
        }

        @Override
        public JavaType getContentType() {
            return type.getContentType();
        }

        @Override
        public @Nullable ValueSerializer<?> getContentSerializer() {
            return delegate instanceof StdContainerSerializer<?> container ? container.getContentSerializer() : null;
        }
    }
}
