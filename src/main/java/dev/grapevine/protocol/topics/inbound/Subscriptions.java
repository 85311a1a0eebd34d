package dev.grapevine.protocol.topics.inbound;

import dev.grapevine.protocol.frame.PatternIndex;
import dev.grapevine.protocol.frame.StreamName;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The topics and patterns that have local subscribers, each with the time since when. */
final class Subscriptions {

    private final Map<String, Long> since = new HashMap<>();
    private final PatternIndex patterns = new PatternIndex();

    /** Applies the demand of a normal-priority stream or pattern, and returns whether it gained its first subscriber. */
    boolean update(String stream, @Nullable Long subscribedAt) {
        String name = StreamName.isPattern(stream) ? stream : StreamName.topic(stream);
        if (subscribedAt == null) {
            since.remove(name);
            patterns.remove(name);
            return false;
        }
        boolean isFirst = since.putIfAbsent(name, subscribedAt) == null;
        if (isFirst) {
            patterns.add(name);
        }
        return isFirst;
    }

    /** Returns since when a stream has had subscribers, or null if it has none. */
    @Nullable Long since(String stream) {
        String topic = StreamName.topic(stream);
        Long earliest = since.get(topic);
        for (String pattern : patterns.matching(topic)) {
            long at = Objects.requireNonNull(since.get(pattern));
            if (earliest == null || at - earliest < 0) {
                earliest = at;
            }
        }
        return earliest;
    }
}
