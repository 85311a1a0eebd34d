package dev.grapevine.codec;

import java.lang.ref.WeakReference;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * The variants of an application's mapper. All codecs of that mapper share them, and with them Jackson's caches.
 *
 * @param plain writes the same bytes as the application's mapper, on which stored keys depend
 * @param values also carries what that mapper would drop, such as zones, final fields and the order of sets
 * @param inspecting reads like {@code values}, and reports to {@link UnknownFields}
 */
@NullMarked
record JsonMappers(JsonMapper plain, JsonMapper values, JsonMapper inspecting) {

    /** The values are weak too, because a module may refer to its mapper, as Spring's do through their context. */
    private static final Map<JsonMapper, WeakReference<JsonMappers>> VARIANTS = new WeakHashMap<>();

    static synchronized JsonMappers of(JsonMapper application) {
        WeakReference<JsonMappers> known = VARIANTS.get(application);
        JsonMappers variants = known == null ? null : known.get();
        if (variants == null) {
            variants = derive(application);
            VARIANTS.put(application, new WeakReference<>(variants));
        }
        return variants;
    }

    private static JsonMappers derive(JsonMapper application) {
        JsonMapper plain =
                application.rebuild().addModule(StateGuard.module(true)).build();
        JsonMapper.Builder builder = application
                .rebuild()
                .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES) // makes the Kotlin module require them
                .addModule(StateGuard.module(false))
                .addModule(new SimpleModule(JsonMappers.class.getName())
                        .addAbstractTypeMapping(Set.class, LinkedHashSet.class)
                        .addDeserializer(Number.class, new ExactNumberDeserializer()));
        FinalFieldProperty.configure(builder, plain);
        OmittingPropertyWriter.configure(builder);
        PropertyNames.configure(builder, plain);
        JsonDates.configure(builder, plain);
        JsonMapper values = builder.build();
        return new JsonMappers(plain, values, UnknownFields.inspecting(values));
    }
}
