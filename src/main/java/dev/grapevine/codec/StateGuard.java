package dev.grapevine.codec;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;
import tools.jackson.databind.util.NameTransformer;

/**
 * Wraps the serializer of a class of which Jackson writes no state, and refuses an instance that has some. An instance
 * that equals a new one field by field passes, because it comes back whole.
 */
@NullMarked
final class StateGuard extends ValueSerializer<Object> {

    private static final int NOT_STATE = Modifier.STATIC | Modifier.TRANSIENT;

    private final ValueSerializer<Object> delegate;
    private final Class<?> declared;

    /** The names that the application has excluded, in lower case. */
    private final Set<String> ignored;

    @SuppressWarnings("unchecked")
    private StateGuard(ValueSerializer<?> delegate, Class<?> declared, Set<String> ignored) {
        this.declared = declared;
        this.delegate = (ValueSerializer<Object>) delegate;
        this.ignored = ignored;
    }

    /** Uses the value's own class, since the serializer may be that of an interface. */
    private Object checked(Object value) {
        for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                boolean isState = (field.getModifiers() & NOT_STATE) == 0
                        && !field.isSynthetic()
                        && !ignored.contains(field.getName().toLowerCase(Locale.ROOT));
                if (isState && !isAsConstructed(field, value)) {
                    throw new CodecException("JSON would contain none of the fields of "
                            + value.getClass().getName() + ", such as '" + field.getName()
                            + "'. "
                            + (declared == value.getClass() || declared == Object.class
                                    ? "Make it a record, add getters, or annotate its fields with @JsonProperty"
                                    : JsonCodec.subtypeRemedy(declared)));
                }
            }
        }
        return value;
    }

    private static boolean isAsConstructed(Field field, Object value) {
        try {
            Constructor<?> constructor = value.getClass().getDeclaredConstructor();
            constructor.setAccessible(true);
            field.setAccessible(true);
            return Objects.deepEquals(field.get(value), field.get(constructor.newInstance()));
        } catch (ReflectiveOperationException | InaccessibleObjectException cannotBeRebuilt) {
            return false;
        }
    }

    @Override
    public void serialize(Object value, JsonGenerator out, SerializationContext context) {
        delegate.serialize(checked(value), out, context);
    }

    @Override
    public void serializeWithType(Object value, JsonGenerator out, SerializationContext context, TypeSerializer types) {
        delegate.serializeWithType(checked(value), out, context, types);
    }

    @Override
    public boolean isEmpty(SerializationContext context, Object value) {
        return delegate.isEmpty(context, checked(value));
    }

    @Override
    public void resolve(SerializationContext context) {
        delegate.resolve(context);
    }

    @Override
    public ValueSerializer<?> createContextual(SerializationContext context, @Nullable BeanProperty property) {
        return new StateGuard(delegate.createContextual(context, property), declared, ignored);
    }

    @Override
    public ValueSerializer<Object> unwrappingSerializer(NameTransformer names) {
        return new StateGuard(delegate.unwrappingSerializer(names), declared, ignored);
    }

    @Override
    public boolean isUnwrappingSerializer() {
        return delegate.isUnwrappingSerializer();
    }

    @Override
    public void acceptJsonFormatVisitor(JsonFormatVisitorWrapper visitor, JavaType type) {
        delegate.acceptJsonFormatVisitor(visitor, type);
    }

    /** Leaves all other serializers as they are, so that ordinary types pay nothing. */
    static final class Installer extends ValueSerializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public ValueSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
            boolean writesNoState = serializer instanceof UnknownSerializer
                    || (serializer instanceof BeanSerializerBase
                            && bean.get().findAnyGetter() == null
                            && bean.get().findProperties().stream().noneMatch(property -> isState(property, bean)));
            return writesNoState
                    ? new StateGuard(serializer, bean.getBeanClass(), ignored(config, bean.getClassInfo()))
                    : serializer;
        }

        /** A predicate such as {@code isEmpty()} is written, but stands for no field. */
        private static boolean isState(BeanPropertyDefinition property, BeanDescription.Supplier bean) {
            if (!property.hasGetter() || property.hasField() || property.couldDeserialize()) {
                return property.couldSerialize();
            }
            String getter = property.getGetter().getName();
            return !getter.startsWith("is") || PropertyNames.hasField(bean.getBeanClass(), getter);
        }

        private static Set<String> ignored(SerializationConfig config, AnnotatedClass type) {
            AnnotationIntrospector annotations = config.getAnnotationIntrospector();
            List<String> names = new ArrayList<>(
                    annotations.findPropertyIgnoralByName(config, type).findIgnoredForSerialization());
            List<AnnotatedMember> members = new ArrayList<>();
            type.fields().forEach(members::add);
            type.memberMethods().forEach(members::add);
            for (AnnotatedMember member : members) {
                if (annotations.hasIgnoreMarker(config, member)) {
                    names.add(member.getName());
                    names.add(member.getName().replaceFirst("^(get|set|is)", ""));
                }
            }
            Set<String> lowerCase = new HashSet<>();
            names.forEach(name -> lowerCase.add(name.toLowerCase(Locale.ROOT)));
            return lowerCase;
        }
    }
}
