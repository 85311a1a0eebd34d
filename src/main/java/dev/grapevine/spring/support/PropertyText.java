package dev.grapevine.spring.support;

import dev.grapevine.internal.Arguments;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.util.unit.DataSize;

/**
 * Removes stray characters from property values: quotes kept by an env file, trailing spaces, an extra comma. They
 * would keep two instances with the same intended setting from connecting.
 */
public final class PropertyText {

    private PropertyText() {}

    /**
     * Strips surrounding spaces and quotes.
     *
     * @param text the raw value
     * @return the stripped value; empty for null
     */
    public static String text(@Nullable String text) {
        return text == null ? "" : Arguments.unquote(text);
    }

    /**
     * Strips a value, and rewrites the unit of a size or duration as Spring reads it: {@code 512 MiB} becomes
     * {@code 512MB}, which has the same bytes, and {@code 2 min} becomes {@code 2m}.
     *
     * @param text the raw value
     * @param type the type of the property
     * @return the value to convert
     */
    public static String value(String text, Class<?> type) {
        String value = text(text);
        if (type == DataSize.class) {
            return value.toUpperCase(Locale.ROOT).replaceFirst("^(\\d+)\\h*([KMGT])I?B?$", "$1$2B");
        }
        return type == Duration.class ? value.replaceFirst("^(\\d+)\\h*(?:(m)in|(ms|[smhd]))$", "$1$2$3") : value;
    }

    /**
     * Strips the entries of a list.
     *
     * @param entries the raw entries
     * @return the distinct, non-empty entries
     */
    public static List<String> list(List<String> entries) {
        return entries.stream()
                .map(PropertyText::text)
                .filter(entry -> !entry.isEmpty())
                .distinct()
                .toList();
    }

    /**
     * Checks a duration for a unit, without which Spring reads it as milliseconds.
     *
     * @param name the property or attribute
     * @param duration the stripped value
     * @return a warning, unless the duration has a unit or is zero
     */
    public static Optional<String> missingUnit(String name, String duration) {
        return duration.matches("\\+?0*[1-9]\\d*")
                ? Optional.of(name + "=" + duration + " has no unit, so it means " + duration + " milliseconds. Write "
                        + duration + "s or " + duration + "ms.")
                : Optional.empty();
    }
}
