package dev.grapevine.protocol.frame;

/**
 * Maps topics to stream names.
 *
 * <p>Each origin has two independently numbered streams per topic: normal messages under the topic name, and critical
 * messages under that name with a prefix character. Both have the same guarantees, and a critical message never waits
 * for an earlier normal one. A causal topic has a single stream with a different prefix, because its messages carry
 * dependencies that other readers could not parse.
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
        return !stream.isEmpty() && stream.charAt(0) == CAUSAL_MARK;
    }

    private static boolean isMarked(String name) {
        return isCritical(name) || isCausal(name);
    }

    /** Returns the name of the topic that a stream belongs to. */
    public static String topic(String stream) {
        return isMarked(stream) ? stream.substring(1) : stream;
    }
}
