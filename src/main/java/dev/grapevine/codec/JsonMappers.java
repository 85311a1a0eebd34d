package dev.grapevine.codec;

import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * The variants of an application's mapper. All codecs of that mapper share them, and with them Jackson's caches.
 *
 * @param plain writes the same bytes as the application's mapper, on which stored keys depend
 * @param values also carries what that mapper would drop: zones, final fields and Kotlin's properties
 * @param inspecting reads like {@code values}, and reports to {@link UnknownFields}
 */
@NullMarked
record JsonMappers(JsonMapper plain, JsonMapper values, JsonMapper inspecting) {

    private static final Map<JsonMapper, JsonMappers> VARIANTS = Collections.synchronizedMap(new WeakHashMap<>());

    static JsonMappers of(JsonMapper application) {
        return VARIANTS.computeIfAbsent(application, JsonMappers::derive);
    }

    private static JsonMappers derive(JsonMapper application) {
        JsonMapper plain = application
                .rebuild()
                .addModule(
                        new SimpleModule(StateGuard.class.getName()).setSerializerModifier(new StateGuard.Installer()))
                .build();
        JsonMapper.Builder builder = plain.rebuild().enable(MapperFeature.ALLOW_FINAL_FIELDS_AS_MUTATORS);
        PropertyNames.configure(builder, plain);
        ZonedDates.configure(builder, plain);
        JsonMapper values = builder.build();
        return new JsonMappers(plain, values, UnknownFields.inspecting(values));
    }
}
