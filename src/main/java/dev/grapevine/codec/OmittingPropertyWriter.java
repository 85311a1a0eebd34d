package dev.grapevine.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.util.ClassUtil;

/**
 * Omits a null, empty or default property, as the application asks, only if a reader gets the same value without it. Writing
 * them all instead would pass null to setters that reject it.
 */
@NullMarked
final class OmittingPropertyWriter extends BeanPropertyWriter {

    /** Equals no value. */
    private static final Object UNKNOWN = new Object();

    /** What a reader gets if the property is missing. */
    private final @Nullable Object missing;

    private OmittingPropertyWriter(BeanPropertyWriter base, PropertyName name, @Nullable Object missing) {
        super(base, name);
        this.missing = missing;
    }

    static void configure(JsonMapper.Builder builder) {
        builder.changeDefaultPropertyInclusion(inclusion -> inclusion.withContentInclusion(JsonInclude.Include.ALWAYS))
                .addModule(new SimpleModule(OmittingPropertyWriter.class.getName())
                        .setSerializerModifier(new Installer()));
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
        return new OmittingPropertyWriter(this, name, missing);
    }

    @Override
    public void serializeAsProperty(Object bean, JsonGenerator out, SerializationContext context) throws Exception {
        int before = out.streamWriteContext().getEntryCount();
        super.serializeAsProperty(bean, out, context);
        if (out.streamWriteContext().getEntryCount() != before) {
            return;
        }
        Object value = get(bean);
        if (Objects.deepEquals(value, missing)) {
            return;
        }
        out.writeName(getSerializedName());
        if (value == null) {
            out.writeNull();
            return;
        }
        ValueSerializer<Object> serializer =
                _serializer != null ? _serializer : context.findPrimaryPropertySerializer(value.getClass(), this);
        if (_typeSerializer == null) {
            serializer.serialize(value, out, context);
        } else {
            serializer.serializeWithType(value, out, context, _typeSerializer);
        }
    }

    private static final class Installer extends ValueSerializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> writers) {
            for (BeanPropertyDefinition property : bean.get().findProperties()) {
                JsonInclude.Value inclusion = bean.get()
                        .findPropertyInclusion(JsonInclude.Value.empty())
                        .withOverrides(property.findInclusion());
                if (inclusion.getValueInclusion() != JsonInclude.Include.CUSTOM) {
                    writers.replaceAll(writer -> writer.getClass() == BeanPropertyWriter.class
                                    && writer.willSuppressNulls()
                                    && writer.getName().equals(property.getName())
                            ? new OmittingPropertyWriter(writer, writer.getFullName(), missing(bean.get(), property))
                            : writer);
                }
            }
            return writers;
        }

        /** An argument of a constructor or builder is null or zero, but in Kotlin it may have any default. */
        private static @Nullable Object missing(BeanDescription bean, BeanPropertyDefinition property) {
            try {
                Object fresh = property.hasConstructorParameter() ? null : bean.instantiateBean(true);
                if (fresh != null) {
                    property.getAccessor().fixAccess(true);
                    return property.getAccessor().getValue(fresh);
                }
            } catch (IllegalArgumentException failsWhileUnset) {
                return null;
            }
            Class<?> type = property.getRawPrimaryType();
            boolean isKotlin = Stream.of(bean.getBeanClass().getAnnotations())
                    .anyMatch(
                            annotation -> annotation.annotationType().getName().equals("kotlin.Metadata"));
            return isKotlin ? UNKNOWN : type.isPrimitive() ? ClassUtil.defaultValue(type) : null;
        }
    }
}
