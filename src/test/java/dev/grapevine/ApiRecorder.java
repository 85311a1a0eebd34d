package dev.grapevine;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Finds the methods that are reachable from {@link Grapevine}, and records those that non-blocking threads call. */
@NullMarked
final class ApiRecorder {

    private final Set<Class<?>> valueTypes;
    private final Set<Class<?>> types = new HashSet<>();
    private final Map<Class<?>, Implementation> implementations = new ConcurrentHashMap<>();

    private record Implementation(List<Class<?>> types, Set<Method> called) {}

    /** Skips the given types, as well as records, enums and sealed interfaces. */
    ApiRecorder(Set<Class<?>> valueTypes) {
        this.valueTypes = valueTypes;
        follow(Grapevine.class);
    }

    private void follow(Type type) {
        if (type instanceof ParameterizedType generic) {
            follow(generic.getRawType());
            followArguments(generic);
        } else if (type instanceof WildcardType wildcard) {
            Stream.of(wildcard.getLowerBounds()).forEach(this::follow);
            Stream.of(wildcard.getUpperBounds()).forEach(this::follow);
        } else if (type instanceof Class<?> plain && isHandle(plain) && types.add(plain)) {
            methods(plain).forEach(method -> {
                follow(method.getGenericReturnType());
                // The application supplies a parameter, but the node supplies what a callback takes, such as a Job.
                Stream.of(method.getGenericParameterTypes()).forEach(this::followArguments);
            });
        }
    }

    private void followArguments(Type type) {
        if (type instanceof ParameterizedType generic) {
            Stream.of(generic.getActualTypeArguments()).forEach(this::follow);
        }
    }

    private boolean isHandle(Class<?> type) {
        return type.getName().startsWith("dev.grapevine.")
                && !(type.isRecord() || type.isEnum() || (type.isInterface() && type.isSealed()))
                && !valueTypes.contains(type);
    }

    private static Stream<Method> methods(Class<?> type) {
        return Stream.of(type.getMethods())
                .filter(method ->
                        !Modifier.isStatic(method.getModifiers()) && method.getDeclaringClass() != Object.class);
    }

    /**
     * Wraps a handle of the API, and in turn the handles that it returns or emits. Its publishers signal on the given
     * scheduler, so that chained calls are made there too.
     */
    @SuppressWarnings("unchecked") // a wrapper has the API types of its value
    <T> T recorded(T value, Scheduler callers) {
        if (value instanceof Mono<?> mono) {
            return (T) mono.publishOn(callers).map(element -> recorded(element, callers));
        }
        if (value instanceof Flux<?> flux) {
            return (T) flux.publishOn(callers).map(element -> recorded(element, callers));
        }
        Implementation implementation = implementations.computeIfAbsent(value.getClass(), this::implementation);
        if (implementation.types().isEmpty()) {
            return value;
        }
        Class<?>[] interfaces = implementation.types().toArray(Class<?>[]::new);
        return (T) Proxy.newProxyInstance(getClass().getClassLoader(), interfaces, (proxy, method, arguments) -> {
            // Only the first call writes, because the set's monitor would make the callers take turns.
            if (Schedulers.isInNonBlockingThread() && !implementation.called().contains(method)) {
                implementation.called().add(method);
            }
            try {
                Object result = method.invoke(value, arguments);
                return result == null ? null : recorded(result, callers);
            } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
            }
        });
    }

    private Implementation implementation(Class<?> actual) {
        return new Implementation(
                types.stream()
                        .filter(type -> type.isInterface() && type.isAssignableFrom(actual))
                        .toList(),
                ConcurrentHashMap.newKeySet());
    }

    /** Returns signatures such as {@code Topic.publish(Object, Priority)}. An inherited method counts for each type. */
    SortedSet<String> uncalled() {
        SortedSet<String> uncalled = new TreeSet<>();
        types.forEach(type -> methods(type).forEach(method -> uncalled.add(signature(type, method))));
        for (Implementation implementation : implementations.values()) {
            for (Class<?> type : implementation.types()) {
                implementation.called().forEach(method -> uncalled.remove(signature(type, method)));
            }
        }
        return uncalled;
    }

    private static String signature(Class<?> type, Method method) {
        return Stream.of(method.getParameterTypes())
                .map(Class::getSimpleName)
                .collect(joining(", ", type.getSimpleName() + "." + method.getName() + "(", ")"));
    }
}
