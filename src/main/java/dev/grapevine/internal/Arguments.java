package dev.grapevine.internal;

import java.time.Duration;
import java.util.regex.Pattern;

/** Validates settings and options. Each failure is an {@link IllegalArgumentException} with the rule and the value. */
public final class Arguments {

    private static final Pattern AROUND =
            Pattern.compile("^[\\s\\p{Z}\\p{Pi}\\p{Pf}\\uFEFF\"']+|[\\s\\p{Z}\\p{Pi}\\p{Pf}\\uFEFF\"']+$");

    private Arguments() {}

    /** Strips the white space, quotes and byte order mark that an env file or an editor leaves around a value. */
    public static String unquote(String text) {
        return AROUND.matcher(text).replaceAll("");
    }

    public static void check(boolean holds, String rule, Object value) {
        if (!holds) {
            throw new IllegalArgumentException(rule + ", but was " + value);
        }
    }

    /** Also fails, with an {@link ArithmeticException}, if the nanoseconds do not fit into a {@code long}. */
    public static void positive(Duration value, String name) {
        check(value.toNanos() > 0, name + " must be positive", value);
    }

    public static void atLeast(long min, long value, String name) {
        check(value >= min, name + " must be at least " + min, value);
    }

    public static void between(long min, long value, long max, String name) {
        atLeast(min, value, name);
        check(value <= max, name + " must be at most " + max, value);
    }
}
