package dev.grapevine.spring;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.grapevine.codec.Codec;
import dev.grapevine.codec.JsonCodec;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.ResolvableType;
import org.springframework.core.ResolvableTypeProvider;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * This factory creates codecs that write and read JSON as the application's own mapper does.
 *
 * <pre>{@code
 * Topic<Price> prices = grapevine.topic("prices", json.codec(Price.class));
 * }</pre>
 *
 * <p>The codecs accept unknown and missing properties even if that mapper rejects them, because two versions of a type coexist during
 * a rolling deployment. The mapper itself is not changed.
 */
public final class GrapevineJson {

    /** Spring's events with type parameters tell their type, which is none of what they say. */
    @SuppressWarnings("UnusedMethod") // Jackson looks at it
    private interface IgnoreResolvableType {
        @JsonIgnore
        ResolvableType getResolvableType();
    }

    private final JsonMapper mapper;

    /**
     * Creates a factory for a mapper.
     *
     * @param mapper the mapper. It reads what other instances send, so it should not have default typing activated
     */
    public GrapevineJson(JsonMapper mapper) {
        this.mapper = mapper.rebuild()
                .addMixIn(ResolvableTypeProvider.class, IgnoreResolvableType.class)
                .disable(
                        DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
                        DeserializationFeature.FAIL_ON_IGNORED_PROPERTIES,
                        DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES,
                        DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                .build();
    }

    /**
     * Creates a codec of a type.
     *
     * @param type type of the values
     * @param <T> type of the values
     * @return the codec
     */
    public <T> Codec<T> codec(Class<T> type) {
        return JsonCodec.of(mapper, type);
    }

    /**
     * Creates a codec of a type with parameters, such as {@code List<Price>}.
     *
     * @param type the full type
     * @param <T> type of the values
     * @return the codec
     */
    public <T> Codec<T> codec(ParameterizedTypeReference<T> type) {
        return JsonCodec.ofType(mapper, type.getType());
    }
}
