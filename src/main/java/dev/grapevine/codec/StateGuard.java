package dev.grapevine.codec;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.PotentialCreator;
import tools.jackson.databind.jsonFormatVisitors.JsonFormatVisitorWrapper;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;
import tools.jackson.databind.util.NameTransformer;

/**
 * Wraps the serializer of a class of which Jackson writes no state, or not all that its public API holds. It reports
 * each instance that has such fields to the {@link Listener} in the writer's attributes. Other types pay nothing.
 */
@NullMarked
final class StateGuard extends ValueSerializer<Object> {

    /**
     * An object with fields that are not written.
     *
     * @param declared the type that it is written as
     * @param isPartial whether other fields are written, from which these may be derived
     */
    record Suspect(Object value, List<Field> fields, Class<?> declared, boolean isPartial) {}

    /** Also the key of the attribute. */
    interface Listener {
        void report(Suspect suspect);
    }

    private final ValueSerializer<Object> delegate;
    private final Class<?> declared;
    private final Predicate<String> isUnwritten;
    private final boolean isPartial;

    @SuppressWarnings("unchecked")
    private StateGuard(
            ValueSerializer<?> delegate, Class<?> declared, Predicate<String> isUnwritten, boolean isPartial) {
        this.delegate = (ValueSerializer<Object>) delegate;
        this.declared = declared;
        this.isUnwritten = isUnwritten;
        this.isPartial = isPartial;
    }

    /** A key may leave out a part of its state, since it need not be read. */
    static JacksonModule module(boolean isForKeys) {
        return new SimpleModule(StateGuard.class.getName()).setSerializerModifier(new Installer(isForKeys));
    }

    /** Uses the value's own class, since the serializer may be that of an interface. */
    private Object reported(Object value, SerializationContext context) {
        List<Field> fields = new ArrayList<>();
        for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                boolean isState = (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0;
                if (isState && !field.isSynthetic() && isUnwritten.test(field.getName())) {
                    fields.add(field);
                }
            }
        }
        if (!fields.isEmpty() && context.getAttribute(Listener.class) instanceof Listener listener) {
            listener.report(new Suspect(value, fields, declared, isPartial));
        }
        return value;
    }

    @Override
    public void serialize(Object value, JsonGenerator out, SerializationContext context) {
        delegate.serialize(reported(value, context), out, context);
    }

    @Override
    public void serializeWithType(Object value, JsonGenerator out, SerializationContext context, TypeSerializer types) {
        delegate.serializeWithType(reported(value, context), out, context, types);
    }

    @Override
    public boolean isEmpty(SerializationContext context, Object value) {
        return delegate.isEmpty(context, reported(value, context));
    }

    @Override
    public void resolve(SerializationContext context) {
        delegate.resolve(context);
    }

    @Override
    public ValueSerializer<?> createContextual(SerializationContext context, @Nullable BeanProperty property) {
        return new StateGuard(delegate.createContextual(context, property), declared, isUnwritten, isPartial);
    }

    @Override
    public ValueSerializer<Object> unwrappingSerializer(NameTransformer names) {
        return new StateGuard(delegate.unwrappingSerializer(names), declared, isUnwritten, isPartial);
    }

    @Override
    public boolean isUnwrappingSerializer() {
        return delegate.isUnwrappingSerializer();
    }

    @Override
    public boolean usesObjectId() {
        return delegate.usesObjectId();
    }

    @Override
    public void acceptJsonFormatVisitor(JsonFormatVisitorWrapper visitor, JavaType type) {
        delegate.acceptJsonFormatVisitor(visitor, type);
    }

    private static final class Installer extends ValueSerializerModifier {
        private static final long serialVersionUID = 1L;

        private final boolean isForKeys;

        Installer(boolean isForKeys) {
            this.isForKeys = isForKeys;
        }

        @Override
        public ValueSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
            Object[] constants = bean.getBeanClass().getEnumConstants();
            if (constants != null
                    && Stream.of(constants).map(Object::toString).distinct().count() < constants.length) {
                return new StateGuard(
                        serializer, bean.getBeanClass(), "name"::equals, false); // Jackson writes toString
            }
            boolean isBean =
                    serializer instanceof BeanSerializerBase && bean.get().findAnyGetter() == null;
            if (!isBean && !(serializer instanceof UnknownSerializer)) {
                return serializer;
            }
            Class<?> type = bean.getBeanClass();
            List<BeanPropertyDefinition> properties = bean.get().findProperties();
            Set<String> ignored = ignored(config, bean.getClassInfo());
            Predicate<String> isWanted = name -> !ignored.contains(name.toLowerCase(Locale.ROOT));
            if (!isBean || properties.stream().noneMatch(property -> isState(property, type))) {
                return new StateGuard(serializer, type, isWanted, false);
            }
            Set<String> unwritten = Stream.concat(arguments(bean.get()), accessed(type))
                    .filter(name -> Stream.of(type.getMethods())
                            .noneMatch(method -> method.getName().equalsIgnoreCase("get" + name)))
                    .filter(name -> properties.stream()
                            .noneMatch(property -> property.couldSerialize()
                                    && property.getInternalName().equals(name)))
                    .filter(isWanted.and(
                            name -> PropertyNames.hasField(type, name) && !PropertyNames.hasPredicate(type, name)))
                    .collect(Collectors.toSet());
            return isForKeys || unwritten.isEmpty()
                    ? serializer
                    : new StateGuard(serializer, type, unwritten::contains, true);
        }

        private static Stream<String> arguments(BeanDescription bean) {
            PotentialCreator creator = bean.getPotentialCreators().propertiesBased;
            return creator == null
                    ? Stream.empty()
                    : IntStream.range(0, creator.paramCount())
                            .filter(index -> !creator.param(index).hasAnnotation(JacksonInject.class))
                            .mapToObj(creator::implicitNameSimple)
                            .filter(Objects::nonNull);
        }

        /** Returns the names for which a class has a setter, or an accessor such as {@code id()}. */
        private static Stream<String> accessed(Class<?> type) {
            return Stream.of(type.getMethods()).<String>mapMulti((method, names) -> {
                String name = method.getName();
                if (method.getParameterCount() == 0 && method.getDeclaringClass() != Object.class) {
                    names.accept(name);
                } else if (method.getParameterCount() == 1 && name.startsWith("set") && name.length() > 3) {
                    names.accept(Character.toLowerCase(name.charAt(3)) + name.substring(4));
                }
            });
        }

        /** A predicate such as {@code isEmpty()} is written, but stands for no field. */
        private static boolean isState(BeanPropertyDefinition property, Class<?> owner) {
            if (!property.hasGetter() || property.hasField() || property.couldDeserialize()) {
                return property.couldSerialize();
            }
            String getter = property.getGetter().getName();
            return !getter.startsWith("is") || PropertyNames.hasField(owner, getter);
        }

        /** Returns the names that the application has excluded, in lower case. */
        private static Set<String> ignored(SerializationConfig config, AnnotatedClass type) {
            AnnotationIntrospector annotations = config.getAnnotationIntrospector();
            List<String> names = new ArrayList<>(
                    annotations.findPropertyIgnoralByName(config, type).findIgnoredForSerialization());
            List<AnnotatedMember> members = new ArrayList<>();
            type.fields().forEach(members::add);
            type.memberMethods().forEach(members::add);
            for (AnnotatedMember member : members) {
                if (annotations.hasIgnoreMarker(config, member)
                        || annotations.findPropertyAccess(config, member) == JsonProperty.Access.WRITE_ONLY) {
                    names.add(member.getName());
                    names.add(member.getName().replaceFirst("^(get|set|is)", ""));
                }
            }
            return names.stream().map(name -> name.toLowerCase(Locale.ROOT)).collect(Collectors.toSet());
        }
    }
}
