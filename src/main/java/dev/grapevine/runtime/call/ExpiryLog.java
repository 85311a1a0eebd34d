package dev.grapevine.runtime.call;

import dev.grapevine.internal.LogSanitizer;
import dev.grapevine.protocol.jobs.DeadEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs expired dead letters with one line per queue: the first ones immediately, and the following ones after an
 * interval or when the node stops. Their errors are omitted, because those may quote a payload. Confined to the event
 * loop.
 */
@NullMarked
final class ExpiryLog {

    private static final Logger log = LoggerFactory.getLogger(ExpiryLog.class);
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_IDS = 10;

    private static final class Sum {
        final List<String> ids = new ArrayList<>();
        long count;
    }

    private final CallContext context;

    /** Bounded by the queues that had dead letters within the interval. */
    private final Map<String, Sum> unlogged = new LinkedHashMap<>();

    private boolean isInInterval;

    ExpiryLog(CallContext context) {
        this.context = context;
    }

    void add(List<DeadEntry> letters) {
        for (DeadEntry letter : letters) {
            Sum sum = unlogged.computeIfAbsent(letter.queue(), queue -> new Sum());
            if (sum.count++ < MAX_IDS) {
                sum.ids.add(LogSanitizer.sanitize(letter.id()));
            }
        }
        if (!isInInterval) {
            beginInterval();
        }
    }

    private void beginInterval() {
        isInInterval = !unlogged.isEmpty();
        if (isInInterval) {
            flush();
            context.gateway().schedule(this::beginInterval, INTERVAL);
        }
    }

    void flush() {
        unlogged.forEach((queue, sum) -> log.warn(
                "{}: deleted expired dead letters of queue '{}' (count: {}): {}{}",
                context.node().get(),
                LogSanitizer.sanitize(queue),
                sum.count,
                String.join(", ", sum.ids),
                sum.count > MAX_IDS ? " and " + (sum.count - MAX_IDS) + " more" : ""));
        unlogged.clear();
    }
}
