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
 * A factory for JSON codecs that use the configuration of the application's mapper.
 *
 * <pre>{@code
 * Topic<Price> prices = grapevine.topic("prices", json.codec(Price.class));
 * }</pre>
 *
 * <p>The codecs accept unknown and missing properties even if that mapper rejects them, because two versions of a type
 * coexist during a rolling deployment. The mapper itself is not changed.
 */
public final class GrapevineJson {

    /** A mix-in that keeps the type descriptor of generic Spring events out of their JSON. */
    @SuppressWarnings("UnusedMethod") // read by Jackson
    private interface IgnoreResolvableType {
        @JsonIgnore
        ResolvableType getResolvableType();
    }

    private final JsonMapper mapper;

    /**
     * Creates a factory based on a mapper.
     *
     * @param mapper the mapper. It reads input from other instances, so it should not have default typing activated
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
     * Returns a codec for a class.
     *
     * @param type the class of the values
     * @param <T> the type of the values
     * @return the codec
     */
    public <T> Codec<T> codec(Class<T> type) {
        return JsonCodec.of(mapper, type);
    }

    /**
     * Returns a codec for a generic type, such as {@code List<Price>}.
     *
     * @param type the full type
     * @param <T> the type of the values
     * @return the codec
     */
    public <T> Codec<T> codec(ParameterizedTypeReference<T> type) {
        return JsonCodec.ofType(mapper, type.getType());
    }
}
