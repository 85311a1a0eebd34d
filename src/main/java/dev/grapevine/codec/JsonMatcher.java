package dev.grapevine.codec;

import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/**
 * Compares an expected value with a stored one whose encoding may vary. Two encodings of the stored value show where.
 *
 * @param isEqual whether {@code equals} holds, which decides only for the parts that vary
 */
@NullMarked
record JsonMatcher(JsonTree expected, JsonTree first, JsonTree second, BooleanSupplier isEqual) {

    boolean matches(JsonNode stored) {
        return matches(expected.root(), first.root(), second.root(), stored);
    }

    private boolean matches(JsonNode wanted, JsonNode one, JsonNode other, JsonNode stored) {
        Object content = first.content(one);
        if (content.equals(second.content(other))) {
            return content.equals(expected.content(wanted));
        } else if (stored.isMissingNode()) {
            return true; // a new field whose default is generated, such as the current time
        } else if (one.isObject() && wanted.isObject()) {
            return Stream.concat(one.propertyNames().stream(), wanted.propertyNames().stream())
                    .distinct()
                    .allMatch(name -> matches(wanted.path(name), one.path(name), other.path(name), stored.path(name)));
        } else if (one.isArray() && wanted.isArray()) {
            return one.size() == wanted.size()
                    && IntStream.range(0, one.size())
                            .allMatch(index ->
                                    matches(wanted.get(index), one.get(index), other.path(index), stored.path(index)));
        }
        return isEqual.getAsBoolean();
    }
}
