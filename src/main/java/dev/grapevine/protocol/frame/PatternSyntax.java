package dev.grapevine.protocol.frame;

import dev.grapevine.internal.Trait;
import org.jspecify.annotations.Nullable;

/**
 * The syntax of topic patterns, which is that of NATS subjects.
 *
 * @hidden
 */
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
        int at = 0;
        for (int i = 0; i < pattern.length(); i++) {
            char wanted = pattern.charAt(i);
            if (wanted == REST.charAt(0)) {
                at = topic.length();
            } else if (wanted == ONE.charAt(0)) {
                int dot = topic.indexOf('.', at);
                at = dot < 0 ? topic.length() : dot;
            } else if (at == topic.length() || topic.charAt(at++) != wanted) {
                return false;
            }
        }
        return at == topic.length() && !Trait.HIDDEN_FROM_PATTERNS.appliesToTopic(topic);
    }

    static String[] tokens(String name) {
        return name.split("\\.", -1);
    }
}
