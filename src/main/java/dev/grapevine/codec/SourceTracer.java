package dev.grapevine.codec;

import java.io.ByteArrayOutputStream;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.util.JsonGeneratorDelegate;
import tools.jackson.databind.ObjectWriter;

/** A generator that reports the Java object behind each JSON object and array, as soon as that has started. */
@NullMarked
final class SourceTracer extends JsonGeneratorDelegate {

    private final BiConsumer<Object, JsonGenerator> listener;

    private SourceTracer(JsonGenerator delegate, BiConsumer<Object, JsonGenerator> listener) {
        super(delegate, false);
        this.listener = listener;
    }

    static byte[] write(ObjectWriter writer, Object value, BiConsumer<Object, JsonGenerator> listener) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(0); // the generator has its own buffer
        try (JsonGenerator out = new SourceTracer(writer.createGenerator(bytes), listener)) {
            writer.writeValue(out, value);
        } catch (JacksonException failure) {
            throw JsonFaultLocator.locate(failure);
        }
        return bytes.toByteArray();
    }

    @Override
    public JsonGenerator writeStartObject(@Nullable Object source) {
        super.writeStartObject(source);
        return started(source);
    }

    @Override
    public JsonGenerator writeStartObject(@Nullable Object source, int size) {
        super.writeStartObject(source, size);
        return started(source);
    }

    @Override
    public JsonGenerator writeStartArray(@Nullable Object source) {
        super.writeStartArray(source);
        return started(source);
    }

    @Override
    public JsonGenerator writeStartArray(@Nullable Object source, int size) {
        super.writeStartArray(source, size);
        return started(source);
    }

    private JsonGenerator started(@Nullable Object source) {
        if (source != null) {
            listener.accept(source, this);
        }
        return this;
    }
}
