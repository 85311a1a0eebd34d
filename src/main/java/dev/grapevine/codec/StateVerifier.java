package dev.grapevine.codec;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.codec.StateGuard.Listener;
import dev.grapevine.codec.StateGuard.Suspect;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectWriter;

/**
 * Refuses a value that loses fields which are not written. It compares them with those of a decoded copy, so constant and
 * derived state passes. Only a codec that has met a {@link Suspect} pays for that.
 */
@NullMarked
final class StateVerifier {

    private final ObjectWriter writer;
    private final Function<Bytes, Object> decoder;
    private volatile boolean hasSuspects;

    StateVerifier(ObjectWriter writer, Function<Bytes, Object> decoder) {
        this.writer = writer;
        this.decoder = decoder;
    }

    /** Returns the writer with which a value must have been written before {@link #verify}. */
    ObjectWriter watching(ObjectWriter other) {
        return other.withAttribute(Listener.class, (Listener) suspect -> hasSuspects = true);
    }

    void verify(Object value) {
        if (!hasSuspects) {
            return;
        }
        List<Suspect> written = new ArrayList<>();
        Bytes json = write(value, written);
        List<Suspect> read = new ArrayList<>();
        try {
            if (!written.isEmpty()) {
                write(decoder.apply(json), read);
            }
        } catch (JacksonException unreadable) {
            // so all its fields are lost
        }
        for (int index = 0; index < written.size(); index++) {
            Suspect suspect = written.get(index);
            for (Field field : suspect.fields()) {
                if (index >= read.size()
                        || !isRestored(field, suspect, read.get(index).value())) {
                    throw refusal(suspect, field);
                }
            }
        }
    }

    private Bytes write(Object value, List<Suspect> suspects) {
        return Bytes.wrap(
                writer.withAttribute(Listener.class, (Listener) suspects::add).writeValueAsBytes(value));
    }

    private static boolean isRestored(Field field, Suspect suspect, Object copy) {
        Object value = suspect.value();
        if (value.getClass() != copy.getClass()) {
            return false;
        }
        try {
            if (!field.trySetAccessible()) { // a class of the JDK
                return value.equals(copy) || isHelper(value);
            }
            Object written = field.get(value);
            Object read = field.get(copy);
            return Objects.deepEquals(written, read)
                    || (suspect.isPartial()
                            && (isCached(field, value, copy)
                                    || (written != null && read != null && isHelper(written))));
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("Cannot compare " + field, failure);
        }
    }

    /** An object without {@code equals}, such as a {@code Random} or a {@code Pattern}, has no value to compare. */
    private static boolean isHelper(Object object) throws NoSuchMethodException {
        Class<?> type = object.getClass();
        return !type.isArray() && type.getMethod("equals", Object.class).getDeclaringClass() == Object.class;
    }

    /** Returns whether the field's accessor computes the same value again. */
    private static boolean isCached(Field field, Object value, Object copy) {
        try {
            Method accessor = value.getClass().getMethod(field.getName());
            return accessor.getReturnType() != void.class
                    && accessor.trySetAccessible()
                    && Objects.deepEquals(accessor.invoke(value), accessor.invoke(copy));
        } catch (ReflectiveOperationException noneOrFailed) {
            return false;
        }
    }

    private static CodecException refusal(Suspect suspect, Field field) {
        Class<?> type = suspect.value().getClass();
        if (suspect.value() instanceof Enum<?> constant) {
            return new CodecException(
                    "Constants of " + constant.getDeclaringClass().getName()
                            + " have the same toString, which JSON uses. Give each its own name with @JsonProperty");
        }
        return suspect.declared() == type || suspect.declared() == Object.class
                ? new CodecException("JSON would lose the field '" + field.getName() + "' of " + type.getName()
                        + ". Make it a record, add getters, or annotate its fields with @JsonProperty."
                        + " Mark what need not be kept with @JsonIgnore")
                : ClassVerifier.lostSubtype(type, suspect.declared());
    }
}
