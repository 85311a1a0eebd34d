package dev.grapevine.codec;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.TokenBuffer;

/**
 * Restores a final field that no constructor takes, which Jackson writes but does not read. The initializer's object stays
 * if it is written like the stored one. An empty collection is filled, so that it keeps its class and comparator.
 */
@NullMarked
final class FinalFieldProperty extends SettableBeanProperty.Delegating {

    private final JsonMapper plain;

    private FinalFieldProperty(SettableBeanProperty delegate, JsonMapper plain) {
        super(delegate);
        this.plain = plain;
    }

    static void configure(JsonMapper.Builder builder, JsonMapper plain) {
        builder.enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS)
                .addModule(new SimpleModule(FinalFieldProperty.class.getName())
                        .setDeserializerModifier(new Installer(plain)));
    }

    @Override
    protected SettableBeanProperty withDelegate(SettableBeanProperty other) {
        return new FinalFieldProperty(other, plain);
    }

    /** Makes Jackson construct the object first. */
    @Override
    public boolean isMerging() {
        return true;
    }

    @Override
    public void deserializeAndSet(JsonParser in, DeserializationContext context, Object bean) {
        Object initial = getMember().getValue(bean);
        boolean isEmpty = initial instanceof Collection<?> elements
                ? elements.isEmpty()
                : initial instanceof Map<?, ?> entries && entries.isEmpty();
        if (initial == null || getType().isPrimitive()) {
            super.deserializeAndSet(in, context, bean);
        } else if (isEmpty) {
            Object stored = in.hasToken(JsonToken.VALUE_NULL) ? null : delegate.deserialize(in, context);
            if (stored != null && !fill(initial, stored)) {
                set(context, bean, stored);
            }
        } else {
            TokenBuffer stored = context.bufferAsCopyOfValue(in);
            if (!isWrittenAs(initial, stored.asParserOnFirstToken(context))) {
                super.deserializeAndSet(stored.asParserOnFirstToken(context), context, bean);
            }
        }
    }

    private boolean isWrittenAs(Object value, JsonParser stored) {
        try {
            return JsonTree.read(stored).equals(JsonTree.parse(plain, plain.writeValueAsBytes(value)));
        } catch (JacksonException needsTheProperty) {
            return false;
        }
    }

    @SuppressWarnings("unchecked")
    private static boolean fill(@Nullable Object container, Object content) {
        try {
            if (container instanceof Map<?, ?> entries) {
                ((Map<Object, Object>) entries).putAll((Map<?, ?>) content);
            } else if (container instanceof Collection<?> elements) {
                ((Collection<Object>) elements).addAll((Collection<?>) content);
            }
            return true;
        } catch (UnsupportedOperationException isImmutable) {
            return false;
        }
    }

    private static final class Installer extends ValueDeserializerModifier {
        private static final long serialVersionUID = 1L;

        private final JsonMapper plain;

        Installer(JsonMapper plain) {
            this.plain = plain;
        }

        @Override
        public BeanDeserializerBuilder updateBuilder(
                DeserializationConfig config, BeanDescription.Supplier bean, BeanDeserializerBuilder builder) {
            List<SettableBeanProperty> properties = new ArrayList<>();
            builder.getProperties().forEachRemaining(properties::add);
            for (SettableBeanProperty property : properties) {
                if (property.getMember() instanceof AnnotatedField field && Modifier.isFinal(field.getModifiers())) {
                    builder.addOrReplaceProperty(new FinalFieldProperty(property, plain), true);
                }
            }
            return builder;
        }
    }
}
