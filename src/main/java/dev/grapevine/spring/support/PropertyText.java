package dev.grapevine.spring.support;

import java.util.List;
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
}
