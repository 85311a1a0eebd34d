package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.exc.InvalidDefinitionException;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.introspect.ClassIntrospector;

/** Reads back the first value that contains a class, and refuses it if that fails, or yields a superclass with fewer fields. */
@NullMarked
final class ClassVerifier {

    private final JavaType type;
    private final ObjectWriter writer;
    private final Function<Bytes, Object> decoder;
    private final Set<Class<?>> verified = ConcurrentHashMap.newKeySet();

    ClassVerifier(JavaType type, ObjectWriter writer, Function<Bytes, Object> decoder) {
        this.type = type;
        this.writer = writer;
        this.decoder = decoder;
    }

    boolean isVerified(Class<?> each) {
        return verified.contains(each);
    }

    void verify(Object value, Bytes json) {
        Set<Class<?>> read;
        try {
            read = classesIn(decoder.apply(json));
        } catch (JacksonException failure) {
            throw unreadable(failure);
        }
        Set<Class<?>> written = classesIn(value);
        for (Class<?> each : written) {
            for (Class<?> base : read.contains(each) ? Set.<Class<?>>of() : read) {
                if (base.isAssignableFrom(each) && addsFields(each, base)) {
                    throw lostSubtype(each, base);
                }
            }
        }
        verified.addAll(written);
    }

    private Set<Class<?>> classesIn(Object value) {
        Set<Class<?>> classes = new HashSet<>(Set.of(value.getClass()));
        SourceTracer.write(writer, value, (source, out) -> classes.add(source.getClass()));
        return classes;
    }

    /** A proxy or an anonymous subclass adds none. */
    private boolean addsFields(Class<?> subclass, Class<?> base) {
        JavaType own = writer.getConfig().constructType(subclass);
        ClassIntrospector classes =
                writer.getConfig().classIntrospectorInstance().forOperation(writer.getConfig());
        return !own.isContainerType()
                && classes
                        .introspectForSerialization(own, classes.introspectClassAnnotations(own))
                        .findProperties()
                        .stream()
                        .anyMatch(property -> property.hasField()
                                && !property.getField().getDeclaringClass().isAssignableFrom(base));
    }

    static CodecException lostSubtype(Class<?> subtype, Class<?> declared) {
        return new CodecException("JSON would lose the subtype " + subtype.getName() + ". " + annotate(declared));
    }

    private static String annotate(Class<?> declared) {
        return "Annotate " + declared.getName() + " with @JsonTypeInfo, and with @JsonSubTypes unless it is sealed";
    }

    private CodecException unreadable(JacksonException failure) {
        JavaType named = failure instanceof InvalidDefinitionException invalid
                ? invalid.getType()
                : failure instanceof InvalidTypeIdException unknown ? unknown.getBaseType() : null;
        JavaType culprit = named == null ? type : named;
        String remedy;
        if (failure.toString().contains("Key deserializer")) {
            remedy = "The keys of a nested map are text: give " + culprit.toCanonical()
                    + " a @JsonValue and a @JsonCreator, or use a list of entries";
        } else if (culprit.isAbstract() && !culprit.isContainerType()) {
            remedy = annotate(culprit.getRawClass());
        } else {
            remedy = "Make " + culprit.toCanonical() + " a record, or give it a default constructor or a @JsonCreator."
                    + " See docs/reference/json.md for Lombok and Kotlin";
        }
        return new CodecException("A value of " + type.toCanonical() + " cannot be read back from JSON: "
                + CodecException.describe(failure) + ". " + remedy);
    }
}
