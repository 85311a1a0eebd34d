package dev.grapevine.codec;

import java.math.BigDecimal;
import org.jspecify.annotations.NullMarked;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.jdk.NumberDeserializers;

/** Reads a number in an {@code Object} or {@code Number} as a {@code BigDecimal} if a {@code double} would round it. */
@NullMarked
final class ExactNumberDeserializer extends ValueDeserializer<Number> {

    /** No JDK prints a {@code double} with more. */
    private static final int DOUBLE_DIGITS = 18;

    @Override
    public Number deserialize(JsonParser in, DeserializationContext context) {
        if (in.hasToken(JsonToken.VALUE_NUMBER_FLOAT) && in.getStringLength() > DOUBLE_DIGITS) {
            BigDecimal exact = new BigDecimal(in.getString());
            if (exact.precision() > DOUBLE_DIGITS) {
                return exact;
            }
        }
        return (Number) NumberDeserializers.NumberDeserializer.instance.deserialize(in, context);
    }
}
