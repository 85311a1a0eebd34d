package dev.grapevine.spring.support;

import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Text of properties without what got around it by the way: quotes that an env file keeps, a space at the end of a line, a comma too
 * many. Two instances with the same setting would not meet because of it.
 */
public final class PropertyText {

    private static final Pattern AROUND =
            Pattern.compile("^[\\s\\p{Z}\\p{Pi}\\p{Pf}\"']+|[\\s\\p{Z}\\p{Pi}\\p{Pf}\"']+$");

    private PropertyText() {}

    /**
     * The text itself.
     *
     * @param text as it was written
     * @return what is between the spaces and quotes; empty if there is nothing
     */
    public static String text(@Nullable String text) {
        return text == null ? "" : AROUND.matcher(text).replaceAll("");
    }

    /**
     * The entries of a list.
     *
     * @param entries as they were written
     * @return those that are not empty, each once
     */
    public static List<String> list(List<String> entries) {
        return entries.stream()
                .map(PropertyText::text)
                .filter(entry -> !entry.isEmpty())
                .distinct()
                .toList();
    }
}
