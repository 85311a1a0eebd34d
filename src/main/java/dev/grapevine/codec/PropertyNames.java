package dev.grapevine.codec;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.JacksonModule;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.PropertyNamingStrategy;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotationIntrospectorPair;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.util.NameTransformer;

/**
 * Reconciles the two names of a property whose getter is not named after its field. Jackson writes {@code isBlocked} as
 * {@code blocked}, but reads it as {@code isBlocked}, and its Kotlin module also writes it so.
 */
@NullMarked
final class PropertyNames {

    private static final String KOTLIN_MODULE = "tools.jackson.module.kotlin.KotlinModule";

    private PropertyNames() {}

    /** Adds the Kotlin module if it is present. The names that are written stay those of {@code plain}. */
    static void configure(JsonMapper.Builder builder, JsonMapper plain) {
        builder.annotationIntrospector(new AnnotationIntrospectorPair(builder.annotationIntrospector(), new Aliases()));
        try {
            Class<? extends JacksonModule> kotlin = Class.forName(KOTLIN_MODULE).asSubclass(JacksonModule.class);
            if (plain.registeredModules().stream().noneMatch(kotlin::isInstance)) {
                builder.addModule(kotlin.getConstructor().newInstance())
                        .addModule(new SimpleModule(Renamer.class.getName()).setSerializerModifier(new Renamer()));
            }
        } catch (ClassNotFoundException absent) {
            // the application does not use Kotlin
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("Cannot create Jackson's Kotlin module", failure);
        }
    }

    static boolean hasField(@Nullable Class<?> type, String name) {
        return type != null
                && (Stream.of(type.getDeclaredFields())
                                .anyMatch(field -> field.getName().equals(name))
                        || hasField(type.getSuperclass(), name));
    }

    /** Returns whether a field is named like its getter, as {@code isBlocked} is. */
    static boolean hasPredicate(Class<?> type, String field) {
        return isPredicate(field) && hasMethod(type, field);
    }

    private static boolean hasMethod(Class<?> type, String name) {
        return Stream.of(type.getMethods()).anyMatch(method -> method.getName().equals(name));
    }

    private static boolean isPredicate(String name) {
        return name.length() > 2 && name.startsWith("is") && Character.isUpperCase(name.charAt(2));
    }

    /** Returns the name under which Jackson writes a getter without the Kotlin module. */
    private static String beanName(MapperConfig<?> config, String getter) {
        String rest = getter.substring(isPredicate(getter) ? 2 : 3);
        boolean isAcronym = rest.length() > 1 && Character.isUpperCase(rest.charAt(1));
        String name = isAcronym ? rest : Character.toLowerCase(rest.charAt(0)) + rest.substring(1);
        PropertyNamingStrategy strategy = config.getPropertyNamingStrategy();
        return strategy == null ? name : strategy.nameForField(config, null, name);
    }

    /** Kotlin appends a hash to the getter of a value class. */
    private static boolean isMangled(String getter) {
        return getter.startsWith("get") && getter.contains("-");
    }

    /** Lets a field, a constructor's parameter or a builder's method also be read under its getter's name. */
    private static final class Aliases extends NopAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public @Nullable List<PropertyName> findPropertyAliases(MapperConfig<?> config, Annotated annotated) {
            if (!(annotated instanceof AnnotatedMember member)
                    || member.getDeclaringClass().isRecord()) {
                return null;
            }
            String implicit = config.getAnnotationIntrospector().findImplicitPropertyName(config, member);
            String name = implicit == null ? member.getName() : implicit;
            String mangled = "get" + name + "-";
            String getter = isPredicate(name)
                    ? name
                    : Stream.of(member.getDeclaringClass().getMethods())
                            .map(Method::getName)
                            .filter(method -> method.regionMatches(true, 0, mangled, 0, mangled.length()))
                            .findAny()
                            .orElse(null);
            return getter == null || hasField(member.getDeclaringClass(), beanName(config, getter))
                    ? null
                    : List.of(PropertyName.construct(beanName(config, getter)));
        }

        /** Jackson sets a private field that has a getter, but only if it can link the two by name. */
        @Override
        public @Nullable PropertyName findNameForDeserialization(MapperConfig<?> config, Annotated annotated) {
            boolean isUnlinked = config instanceof DeserializationConfig
                    && annotated instanceof AnnotatedField field
                    && !field.isTransient()
                    && !field.getDeclaringClass().isRecord()
                    && field.getDeclaringClass()
                            .getModule()
                            .isOpen(field.getDeclaringClass().getPackageName(), JsonMapper.class.getModule())
                    && hasPredicate(field.getDeclaringClass(), field.getName())
                    && !hasMethod(
                            field.getDeclaringClass(), "set" + field.getName().substring(2));
            return isUnlinked ? PropertyName.USE_DEFAULT : null;
        }
    }

    /** Undoes the Kotlin module's renaming, so that a member without that module reads the same properties. */
    private static final class Renamer extends ValueSerializerModifier {
        private static final long serialVersionUID = 1L;

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier bean, List<BeanPropertyWriter> writers) {
            if (!bean.isRecordType()) {
                bean.get().findProperties().stream()
                        .filter(Renamer::isRenamed)
                        .forEach(property -> rename(
                                writers,
                                property.getName(),
                                beanName(config, property.getGetter().getName())));
            }
            return writers;
        }

        private static boolean isRenamed(BeanPropertyDefinition property) {
            if (!property.hasGetter() || property.isExplicitlyNamed()) {
                return false;
            }
            String getter = property.getGetter().getName();
            boolean isBoolean =
                    property.getRawPrimaryType() == boolean.class || property.getRawPrimaryType() == Boolean.class;
            return isMangled(getter) || (isBoolean && isPredicate(getter) && getter.equals(property.getInternalName()));
        }

        private static void rename(List<BeanPropertyWriter> writers, String from, String to) {
            NameTransformer replacement = new NameTransformer() {
                @Override
                public String transform(String name) {
                    return name.equals(from) ? to : name;
                }

                @Override
                public String reverse(String name) {
                    return name.equals(to) ? from : name;
                }
            };
            if (writers.stream().noneMatch(writer -> writer.getName().equals(to))) {
                writers.replaceAll(writer -> writer.getName().equals(from) ? writer.rename(replacement) : writer);
            }
        }
    }
}
