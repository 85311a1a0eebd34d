package dev.grapevine.spring.event;

import dev.grapevine.codec.Codec;
import dev.grapevine.spring.GrapevineJson;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.ResolvableType;

/** The application's shared event types, indexed by name and by class. An invalid type fails startup. */
final class SharedTypes {

    private final Map<String, SharedType> byName = new HashMap<>();
    private final Map<Class<?>, List<SharedType>> byClass = new HashMap<>();

    /**
     * Validates the types.
     *
     * @param json null if Jackson is absent, in which case no type can be shared
     * @throws IllegalStateException if a type cannot be shared, or two have the same name
     */
    SharedTypes(Iterable<SharedEvent<?>> events, @Nullable GrapevineJson json) {
        for (SharedEvent<?> event : events) {
            ResolvableType type = ResolvableType.forType(event.type().getType());
            check(type);
            if (json == null) {
                throw new IllegalStateException(type + " is shared with other instances, which requires Jackson 3"
                        + " (tools.jackson.core:jackson-databind) on the class path");
            }
            add(new SharedType(event.name(), type, codec(json, event.type())));
        }
    }

    @SuppressWarnings("unchecked") // callers select the codec by the event's class
    private static Codec<Object> codec(GrapevineJson json, ParameterizedTypeReference<?> type) {
        return json.codec((ParameterizedTypeReference<Object>) type);
    }

    private static void check(ResolvableType type) {
        Class<?> raw = type.toClass();
        if (Modifier.isAbstract(raw.getModifiers())) {
            throw new IllegalStateException(
                    type + " cannot be shared: it is abstract. Share the classes that are published;" + " listeners of "
                            + raw.getSimpleName() + " are called for them");
        }
        if (ApplicationEvent.class.isAssignableFrom(raw)) {
            throw new IllegalStateException(
                    type + " cannot be shared: it extends ApplicationEvent, whose source is local to"
                            + " this instance. Use a plain class: Spring accepts any object as an event");
        }
        if (type.hasUnresolvableGenerics()) {
            throw new IllegalStateException(type + " cannot be shared without its type parameters. Remove @Shared, and"
                    + " declare a SharedEvent bean for each parameterization");
        }
    }

    private void add(SharedType shared) {
        SharedType same = byName.putIfAbsent(shared.name(), shared);
        if (same != null) {
            throw new IllegalStateException(
                    "Two event types are shared as '" + shared.name() + "': " + same.type() + " and " + shared.type());
        }
        byClass.computeIfAbsent(shared.type().toClass(), type -> new ArrayList<>())
                .add(shared);
    }

    boolean isEmpty() {
        return byName.isEmpty();
    }

    @Nullable SharedType named(String name) {
        return byName.get(name);
    }

    /**
     * Returns the shared type of an event.
     *
     * @return null if the event is not shared
     * @throws IllegalStateException if the event should be shared, but its type is unregistered or ambiguous
     */
    @Nullable SharedType of(PayloadApplicationEvent<?> event) {
        Class<?> type = event.getPayload().getClass();
        List<SharedType> ofClass = byClass.get(type);
        if (ofClass == null) {
            if (type.isAnnotationPresent(Shared.class)) {
                throw new IllegalStateException(type.getName() + " is @Shared, but is outside the application's"
                        + " packages: declare a SharedEvent bean for it");
            }
            return null;
        }
        ResolvableType payload =
                event.getResolvableType().as(PayloadApplicationEvent.class).getGeneric();
        List<SharedType> candidates = ofClass.stream()
                .filter(shared ->
                        payload.hasUnresolvableGenerics() || shared.type().isAssignableFrom(payload))
                .toList();
        if (candidates.size() > 1) {
            throw new IllegalStateException(type.getName() + " is shared as several types: it must implement"
                    + " ResolvableTypeProvider, so that each event exposes its full type");
        }
        return candidates.isEmpty() ? null : candidates.get(0);
    }
}
