package dev.grapevine.protocol.topics.stream;

import java.util.HashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The last sequences of one remote publisher's streams that were evicted as idle, so that single-use topic names cost almost
 * nothing. Two generations keep at least the newest {@code max} entries, and at most twice as many.
 */
public final class IdleStreams {

    private final int max;
    private Map<String, Long> young = new HashMap<>();
    private Map<String, Long> old = Map.of();

    public IdleStreams(int max) {
        this.max = max;
    }

    /** Records the last sequence of an evicted stream. */
    public void add(String topic, long last) {
        if (young.size() == max && !young.containsKey(topic)) {
            old = young;
            young = new HashMap<>();
        }
        young.put(topic, last);
    }

    public int size() {
        return young.size() + old.size();
    }

    /** Visits the positions. A stream that was recorded twice may be visited twice, with the newer position last. */
    public void forEach(BiConsumer<String, Long> visitor) {
        old.forEach(visitor);
        young.forEach(visitor);
    }

    /** Returns the last sequence of an evicted stream, or 0. */
    public long last(String topic) {
        Long last = young.get(topic);
        return last != null ? last : old.getOrDefault(topic, 0L);
    }
}
