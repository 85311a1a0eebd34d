package dev.grapevine.protocol.topics.stream;

import java.util.HashMap;
import java.util.Map;

/**
 * How far the streams of one publisher were that nobody has used for a while, so that names that are used once cost next to
 * nothing. Remembers at least the newest so many, and at most twice as many.
 */
public final class IdleStreams {

    private final int max;
    private Map<String, Long> young = new HashMap<>();
    private Map<String, Long> old = Map.of();
    private long forgotten;

    public IdleStreams(int max) {
        this.max = max;
    }

    /** A stream rests, and this is its last sequence. */
    public void add(String topic, long last) {
        if (young.size() == max) {
            old.values().forEach(sequence -> forgotten = Math.max(forgotten, sequence));
            old = young;
            young = new HashMap<>();
        }
        young.put(topic, last);
    }

    /** The last sequence of a stream that rests, or 0. */
    public long last(String topic) {
        Long last = young.get(topic);
        return last != null ? last : old.getOrDefault(topic, 0L);
    }

    /** No stream that was forgotten had a higher sequence. */
    public long forgotten() {
        return forgotten;
    }
}
