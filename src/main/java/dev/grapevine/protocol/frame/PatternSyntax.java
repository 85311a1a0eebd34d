package dev.grapevine.protocol.frame;

import org.jspecify.annotations.Nullable;

/** The syntax of topic patterns, which is that of NATS subjects. */
public final class PatternSyntax {

    /** The maximum length in characters, which leaves room for the prefix of a {@linkplain StreamName stream name}. */
    public static final int MAX_LENGTH = DisseminationFrame.MAX_NAME_LENGTH - 2;

    static final String ONE = "*";
    static final String REST = ">";

    private PatternSyntax() {}

    /** Returns what is wrong with a pattern, or null if it is valid. */
    public static @Nullable String problem(String pattern) {
        if (pattern.isBlank() || pattern.length() > MAX_LENGTH) {
            return "it must have 1 to " + MAX_LENGTH + " characters and not be blank";
        }
        String[] tokens = tokens(pattern);
        for (int i = 0; i < tokens.length; i++) {
            String token = tokens[i];
            if (token.isEmpty()) {
                return "it must not start or end with a dot, or have two in a row";
            } else if (token.length() > 1 && (token.contains(ONE) || token.contains(REST))) {
                return "* and > must each be a whole token between dots, as in orders.*.paid";
            } else if (token.equals(REST) && i < tokens.length - 1) {
                return "> must be the last token";
            }
        }
        return null;
    }

    /** Returns whether a valid pattern matches a topic. */
    public static boolean matches(String pattern, String topic) {
        String[] wanted = tokens(pattern);
        String[] actual = tokens(topic);
        for (int i = 0; i < Math.min(wanted.length, actual.length); i++) {
            if (wanted[i].equals(REST)) {
                return !isInternal(topic);
            } else if (!wanted[i].equals(ONE) && !wanted[i].equals(actual[i])) {
                return false;
            }
        }
        return wanted.length == actual.length && !isInternal(topic);
    }

    /** The topics of shared caches and Spring events have formats of their own, so no pattern matches them. */
    static boolean isInternal(String topic) {
        return topic.startsWith("grapevine.cache.") || topic.equals("spring.events") || topic.equals("springCloudBus");
    }

    static String[] tokens(String name) {
        return name.split("\\.", -1);
    }
}
