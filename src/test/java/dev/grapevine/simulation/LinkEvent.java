package dev.grapevine.simulation;

import org.jspecify.annotations.NullMarked;

/**
 * An observation of a {@link LinkWorkload}.
 *
 * @param value when the operation's round began, or a total of the feed
 * @param millis when it was observed
 */
@NullMarked
public record LinkEvent(Kind kind, int from, int to, long value, long millis) {

    public enum Kind {
        ROUND,
        MESSAGE,
        WRITE,
        REQUEST,
        MAJORITY_WRITE,
        KEYED_JOB,
        FEED_MESSAGE,
        TOTAL_PUBLISHED,
        TOTAL_RECEIVED,
        TOTAL_IN_GAPS
    }

    public static LinkEvent parse(String line) {
        String[] words = line.split(" ", 5);
        return new LinkEvent(
                Kind.valueOf(words[0]),
                Integer.parseInt(words[1]),
                Integer.parseInt(words[2]),
                Long.parseLong(words[3]),
                Long.parseLong(words[4]));
    }

    public String format() {
        return kind + " " + from + " " + to + " " + value + " " + millis;
    }
}
