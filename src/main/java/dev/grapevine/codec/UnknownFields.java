package dev.grapevine.codec;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.grapevine.bytes.Bytes;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotationIntrospectorPair;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.NameTransformer;
import tools.jackson.databind.util.TokenBuffer;

/**
 * The fields of one stored value that Jackson reports as unknown, by the object that was read from their JSON object.
 * That identity survives aliases and the reordering of sets, which a path would not.
 */
@NullMarked
final class UnknownFields {

    /** A JSON object as it is stored, and the names in it that are unknown. */
    record Stored(JsonNode object, Set<String> unknown) {}

    private final Deque<Stored> reading = new ArrayDeque<>();
    private final IdentityHashMap<Object, Stored> byOwner = new IdentityHashMap<>();

    /** Returns a variant of a mapper whose readers can be passed to {@link #read}. */
    static JsonMapper inspecting(JsonMapper mapper) {
        JsonMapper.Builder builder = mapper.rebuild();
        return builder.annotationIntrospector(new Reporting(builder))
                .addModule(new SimpleModule(UnknownFields.class.getName()).setDeserializerModifier(new Installer()))
                .addHandler(new Handler())
                .build();
    }

    /** Decodes a value, and remembers its unknown fields. */
    Object read(ObjectReader inspecting, Bytes stored) {
        return inspecting.withAttribute(UnknownFields.class, this).readValue(stored.toArray());
    }

    boolean isEmpty() {
        return byOwner.isEmpty();
    }

    @Nullable Stored of(@Nullable Object owner) {
        return byOwner.get(owner);
    }

    private static UnknownFields of(DeserializationContext context) {
        return (UnknownFields) context.getAttribute(UnknownFields.class);
    }

    /** With {@code ignoreUnknown}, Jackson would skip such fields without a report. */
    private static final class Reporting extends AnnotationIntrospectorPair {
        private static final long serialVersionUID = 1L;

        Reporting(JsonMapper.Builder builder) {
            super(builder.annotationIntrospector(), NopAnnotationIntrospector.instance);
        }

        @Override
        public JsonIgnoreProperties.Value findPropertyIgnoralByName(MapperConfig<?> config, Annotated annotated) {
            JsonIgnoreProperties.Value declared = super.findPropertyIgnoralByName(config, annotated);
            return declared == null ? JsonIgnoreProperties.Value.empty() : declared.withoutIgnoreUnknown();
        }
    }

    private static final class Handler extends DeserializationProblemHandler {
        @Override
        public boolean handleUnknownProperty(
                DeserializationContext context, JsonParser in, ValueDeserializer<?> reader, Object bean, String name) {
            Stored current = of(context).reading.peek();
            if (current != null) {
                current.unknown.add(name);
            }
            in.skipChildren();
            return true;
        }
    }

    private static final class Installer extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public ValueDeserializer<?> modifyDeserializer(
                DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> deserializer) {
            if (!(deserializer instanceof BeanDeserializerBase)) {
                return deserializer;
            }
            boolean unwraps = bean.get().findProperties().stream()
                    .map(BeanPropertyDefinition::getPrimaryMember)
                    .anyMatch(member -> member != null && member.hasAnnotation(JsonUnwrapped.class));
            return new Recorder(deserializer, unwraps);
        }
    }

    /** Assigns the reports to the finished object, since Jackson may name only a class or a builder. */
    private static final class Recorder extends DelegatingDeserializer {

        /** Beside an unwrapped object, Jackson lists the known names, but may skip the others without a report. */
        private final boolean unwraps;

        Recorder(ValueDeserializer<?> delegate, boolean unwraps) {
            super(delegate);
            this.unwraps = unwraps;
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> delegate) {
            return new Recorder(delegate, unwraps);
        }

        /** An unwrapped object has no JSON object of its own. */
        @Override
        @SuppressWarnings("unchecked")
        public ValueDeserializer<Object> unwrappingDeserializer(DeserializationContext context, NameTransformer names) {
            return (ValueDeserializer<Object>) _delegatee.unwrappingDeserializer(context, names);
        }

        @Override
        public @Nullable Object deserialize(JsonParser in, DeserializationContext context) {
            if (!in.hasToken(JsonToken.START_OBJECT) && !in.hasToken(JsonToken.PROPERTY_NAME)) {
                return super.deserialize(in, context);
            }
            TokenBuffer tokens = context.bufferForInputBuffering(in).deserialize(in, context);
            Stored stored = new Stored(JsonTree.read(tokens.asParserOnFirstToken(context)), new HashSet<>());
            UnknownFields fields = of(context);
            fields.reading.push(stored);
            Object owner = super.deserialize(tokens.asParserOnFirstToken(context), context);
            fields.reading.pop();
            if (unwraps && _delegatee instanceof BeanDeserializerBase bean) {
                Set<String> known = new HashSet<>();
                bean.collectAllPropertyNamesTo(known);
                stored.object.propertyNames().stream()
                        .filter(name -> !known.contains(name))
                        .forEach(stored.unknown::add);
            }
            if (owner != null && !stored.unknown.isEmpty()) {
                fields.byOwner.put(owner, stored);
                Stored outer = fields.reading.peek();
                if (outer != null && outer.object.equals(stored.object)) { // a delegating creator
                    outer.unknown.addAll(stored.unknown);
                }
            }
            return owner;
        }
    }
}
