package dev.grapevine.runtime.topic;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.membership.Origin;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rate-limited warnings about hidden message loss and stalled subscribers. The first occurrence for a topic and cause
 * is logged immediately; further ones are summed and logged once per interval. Confined to the event loop.
 */
public final class DeliveryWarnings {

    private static final Logger log = LoggerFactory.getLogger(DeliveryWarnings.class);
    private static final long INTERVAL_NANOS = 10_000_000_000L;

    /** Further topics share one warning per cause. */
    private static final int MAX_NAMED = 32;

    enum Cause {
        BACKLOG("Subscribers of {} lost {} messages (OVERFLOW): they are too slow and the backlog budget is exhausted."
                + " Use SubscriberOptions.withBackpressure, or raise backlogBytes (grapevine.topics.backlog)"),
        BUFFER("Subscribers of {} lost {} messages (OVERFLOW): the buffer set with withBuffer is full."
                + " Enlarge or remove it, or use SubscriberOptions.withBackpressure"),
        NETWORK("Subscribers of {} lost {} messages (LOST): the publisher is gone, it discarded them before"
                + " they were repaired, or they exceed this node's maxPayloadBytes. Raise the publisher's"
                + " retainedBytes (grapevine.topics.retained), or use deliveries() to react to gaps"),
        PUBLISHER_GONE(
                "Subscribers of {} may have missed the last messages of {} publisher(s) that died or became unreachable."
                        + " Use deliveries() to react to gaps"),
        STALL(
                "Subscribers of {} took no message for their stall timeout, {} time(s); publishers are released until they resume."
                        + " Check what blocks them, or raise the timeout of withBackpressure");

        private final String format;

        Cause(String format) {
            this.format = "{}: " + format;
        }
    }

    private record Key(@Nullable String topic, Cause cause) {}

    private static final class Counter {
        private long loggedAt;
        private long count;

        /** The publishers counted in this interval. One may be reported for many streams and subscribers. */
        private final Set<Origin> publishers = new HashSet<>();
    }

    private final LongSupplier nanos;
    private final Map<Key, Counter> recent = new LinkedHashMap<>();

    private String node = "";

    DeliveryWarnings(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Sets the name with which each line starts. */
    public void node(String name) {
        node = name;
    }

    String node() {
        return node;
    }

    void stalled(String topic) {
        add(topic, Cause.STALL, 1);
    }

    void publisherGone(String topic, Origin publisher) {
        count(topic, Cause.PUBLISHER_GONE, counter -> counter.publishers.add(publisher) ? 1 : 0);
    }

    void add(String topic, Cause cause, long count) {
        count(topic, cause, counter -> count);
    }

    private void count(String topic, Cause cause, ToLongFunction<Counter> increment) {
        Key key = new Key(topic, cause);
        if (recent.size() >= MAX_NAMED && !recent.containsKey(key)) {
            key = new Key(null, cause);
        }
        boolean isFirst = !recent.containsKey(key);
        Counter counter = recent.computeIfAbsent(key, absent -> new Counter());
        counter.count += increment.applyAsLong(counter);
        if (isFirst) {
            write(key, counter);
        }
    }

    void tick() {
        recent.values().removeIf(counter -> isDue(counter) && counter.count == 0);
        recent.forEach((key, counter) -> {
            if (isDue(counter)) {
                write(key, counter);
                counter.publishers.clear();
            }
        });
    }

    /** Logs the remaining counts when the node stops. */
    void flush() {
        recent.forEach(this::write);
    }

    private boolean isDue(Counter counter) {
        return nanos.getAsLong() - counter.loggedAt >= INTERVAL_NANOS;
    }

    private void write(Key key, Counter counter) {
        if (counter.count > 0) {
            log.warn(
                    key.cause.format,
                    node,
                    key.topic == null ? "further topics" : "topic '" + LogSanitizer.sanitize(key.topic) + "'",
                    counter.count);
            counter.count = 0;
            counter.loggedAt = nanos.getAsLong();
        }
    }
}
