package dev.grapevine.vertx;

import dev.grapevine.codec.CodecException;
import java.io.Externalizable;
import java.io.ObjectInputFilter;
import java.lang.reflect.InvocationHandler;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Limits Java deserialization to the JDK's values and collections, and to classes that have no deserialization code.
 * The application's {@code jdk.serialFilter} can allow or reject further classes.
 */
final class PlainDataFilter implements ObjectInputFilter {

    /** Hashing nested sets takes time that is exponential in their depth. */
    private static final int MAX_DEPTH = 20;

    private static final Pattern JDK_VALUES = Pattern.compile(
            "java\\.lang\\.(Object|String|Boolean|Character|Number|Byte|Short|Integer|Long|Float|Double|Enum)"
                    + "|java\\.(math|time)\\.\\w+|java\\.net\\.URI"
                    + "|java\\.util\\.(UUID|Date|Locale|ArrayList|LinkedList|(Hash|LinkedHash|Tree)(Map|Set)|Map\\$Entry"
                    + "|Arrays\\$ArrayList|CollSer|(Immutable)?Collections\\$(Empty|Singleton|Unmodifiable|List|Set|Map)\\w*)");

    private static final List<String> HOOKS = List.of("readObject", "readObjectNoData", "readResolve");

    /** The JDK calls these while it deserializes another object. */
    private static final List<Class<?>> CALLBACKS =
            List.of(Externalizable.class, InvocationHandler.class, Comparator.class, Map.class, Collection.class);

    private static final ClassValue<Boolean> IS_PLAIN = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
            return isPlain(type);
        }
    };

    private final @Nullable ObjectInputFilter application;
    private final int streamBytes;

    PlainDataFilter(@Nullable ObjectInputFilter application, int streamBytes) {
        this.application = application;
        this.streamBytes = streamBytes;
    }

    @Override
    public Status checkInput(FilterInfo info) {
        // An element takes at least a byte, and a hash table has up to eight slots for each.
        if (info.depth() > MAX_DEPTH || info.arrayLength() > 8L * streamBytes) {
            return Status.REJECTED;
        }
        Status decided = application == null ? Status.UNDECIDED : application.checkInput(info);
        Class<?> type = info.serialClass();
        if (decided != Status.UNDECIDED || type == null) {
            return decided;
        }
        if (IS_PLAIN.get(type)) {
            return Status.ALLOWED;
        }
        // The stream keeps an exception as the cause of its refusal, whereas REJECTED names no class.
        throw new CodecException(type.getName()
                + " is not plain data. Implement ClusterSerializable, or allow the class in jdk.serialFilter");
    }

    private static boolean isPlain(Class<?> type) {
        if (type.isArray() || type.isPrimitive() || type.isEnum()) {
            return true; // the elements of an array are checked one by one
        }
        ClassLoader loader = type.getClassLoader();
        if (loader == null || loader.equals(ClassLoader.getPlatformClassLoader())) {
            return JDK_VALUES.matcher(type.getName()).matches();
        }
        Class<?> parent = type.getSuperclass();
        return CALLBACKS.stream().noneMatch(callback -> callback.isAssignableFrom(type))
                && Arrays.stream(type.getDeclaredMethods()).noneMatch(method -> HOOKS.contains(method.getName()))
                && (parent == null || parent == Record.class || isPlain(parent));
    }
}
