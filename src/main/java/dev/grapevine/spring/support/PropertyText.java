package dev.grapevine.spring.support;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Removes stray characters from property values: quotes kept by an env file, trailing spaces, an extra comma. They
 * would keep two instances with the same intended setting from connecting.
 */
public final class PropertyText {

    private static final Pattern AROUND =
            Pattern.compile("^[\\s\\p{Z}\\p{Pi}\\p{Pf}\"']+|[\\s\\p{Z}\\p{Pi}\\p{Pf}\"']+$");

    private PropertyText() {}

    /**
     * Strips surrounding spaces and quotes.
     *
     * @param text the raw value
     * @return the stripped value; empty for null
     */
    public static String text(@Nullable String text) {
        return text == null ? "" : AROUND.matcher(text).replaceAll("");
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
