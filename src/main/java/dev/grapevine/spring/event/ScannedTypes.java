package dev.grapevine.spring.event;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.util.ClassUtils;

/** The names of the {@link Shared} classes that {@link SharedTypeScan} has found. */
final class ScannedTypes {

    private final List<String> names;

    ScannedTypes(String... names) {
        this.names = List.of(names);
    }

    Stream<Class<?>> classes(@Nullable ClassLoader loader) {
        return names.stream().map(name -> ClassUtils.resolveClassName(name, loader));
    }

    Stream<SharedEvent<?>> events(@Nullable ClassLoader loader) {
        return classes(loader)
                .map(type -> new SharedEvent<>(
                        Objects.requireNonNull(type.getAnnotation(Shared.class)).value(),
                        ParameterizedTypeReference.forType(type)));
    }
}
