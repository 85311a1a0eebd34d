package dev.grapevine.micrometer;

import java.util.Locale;

/** Formats enum constants as tag values. */
final class TagValues {

    private TagValues() {}

    static String of(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
