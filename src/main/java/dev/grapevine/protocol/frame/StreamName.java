package dev.grapevine.protocol.frame;

import java.util.List;

/**
 * Maps topics to stream names.
 *
 * <p>Each origin has two independently numbered streams per topic: normal messages under the topic name, and critical
 * messages under that name with a prefix character. Both have the same guarantees, and a critical message never waits
 * for an earlier normal one. A causal topic has a single stream with a different prefix, because its messages carry
 * dependencies that other readers could not parse.
 *
 * @hidden
 */
public final class StreamName {

    /** The maximum length of a topic name, in characters. */
    public static final int MAX_TOPIC_LENGTH = DisseminationFrame.MAX_NAME_LENGTH - 1;

    /** The prefix of a critical stream, U+0001. A topic name cannot start with it. */
    private static final char CRITICAL_MARK = '\u0001';

    /** The prefix of a causal stream, U+0002. A topic name cannot start with it. */
    private static final char CAUSAL_MARK = '\u0002';

    private StreamName() {}

    /** Returns whether a topic name is valid: 1 to {@value #MAX_TOPIC_LENGTH} characters, without a reserved prefix. */
    public static boolean isTopic(String topic) {
        return !topic.isEmpty() && topic.length() <= MAX_TOPIC_LENGTH && !isMarked(topic);
    }

    /** Returns the name of the stream of a topic's critical messages. */
    public static String critical(String topic) {
        return CRITICAL_MARK + topic;
    }

    /** Returns whether a stream carries critical messages. */
    public static boolean isCritical(String stream) {
        return !stream.isEmpty() && stream.charAt(0) == CRITICAL_MARK;
    }

    /** Returns the name of the stream of a causal topic. */
    public static String causal(String topic) {
        return CAUSAL_MARK + topic;
    }

    /** Returns whether a stream belongs to a causal topic, so that its messages carry their dependencies. */
    public static boolean isCausal(String stream) {
        return !stream.isEmpty() && stream.charAt(0) == CAUSAL_MARK && !isPattern(stream);
    }

    /** Returns the name that stands for all matching streams of one priority. Its two prefixes set it apart from any real stream. */
    public static String pattern(String pattern, boolean isCritical) {
        return String.valueOf(isCritical ? CRITICAL_MARK : CAUSAL_MARK) + CAUSAL_MARK + pattern;
    }

    /** Returns whether a name stands for the streams that match a pattern. */
    public static boolean isPattern(String stream) {
        return isMarked(stream) && stream.length() > 1 && stream.charAt(1) == CAUSAL_MARK;
    }

    /** Returns the names of both priorities for the topic or pattern of a stream. */
    public static List<String> priorities(String stream) {
        String topic = topic(stream);
        if (isPattern(stream)) {
            return List.of(pattern(topic, false), pattern(topic, true));
        }
        return isCausal(stream) ? List.of(stream) : List.of(topic, critical(topic));
    }

    /** Returns whether a stream, of either priority, belongs to a topic that a pattern stream matches. */
    public static boolean matches(String pattern, String stream) {
        return PatternSyntax.matches(topic(pattern), topic(stream));
    }

    private static boolean isMarked(String name) {
        return !name.isEmpty() && (name.charAt(0) == CRITICAL_MARK || name.charAt(0) == CAUSAL_MARK);
    }

    /** Returns the name of the topic that a stream belongs to, or the pattern that it stands for. */
    public static String topic(String stream) {
        return isMarked(stream) ? stream.substring(isPattern(stream) ? 2 : 1) : stream;
    }
}
