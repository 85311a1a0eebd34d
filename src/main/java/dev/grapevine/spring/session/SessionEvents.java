package dev.grapevine.spring.session;

import dev.grapevine.internal.LogSanitizer;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts what goes wrong with sessions, and logs each kind at most once a minute. */
final class SessionEvents {

    enum Event {
        UNAVAILABLE,
        FULL,
        OVERSIZED,
        UNDECODABLE,
        EVICTED,
        UNPUBLISHED
    }

    private static final Logger LOG = LoggerFactory.getLogger(SessionEvents.class);
    private static final long LOG_INTERVAL = 60_000;

    private final AtomicLongArray counts = new AtomicLongArray(Event.values().length);
    private final AtomicLongArray quietUntil = new AtomicLongArray(Event.values().length);
    private final AtomicLongArray lastAt = new AtomicLongArray(Event.values().length);
    private final LongSupplier clock;

    SessionEvents(LongSupplier clock) {
        this.clock = clock;
    }

    @SuppressWarnings("EnumOrdinal") // an index that never leaves this class
    void report(Event event, String message) {
        long count = counts.incrementAndGet(event.ordinal());
        long now = clock.getAsLong();
        lastAt.set(event.ordinal(), now);
        long quiet = quietUntil.get(event.ordinal());
        if (now >= quiet && quietUntil.compareAndSet(event.ordinal(), quiet, now + LOG_INTERVAL)) {
            LOG.warn("{} ({} so far)", LogSanitizer.sanitize(message), count);
        }
    }

    @SuppressWarnings("EnumOrdinal")
    boolean isRecent(Event event) {
        return count(event) > 0 && clock.getAsLong() - lastAt.get(event.ordinal()) < LOG_INTERVAL;
    }

    @SuppressWarnings("EnumOrdinal")
    long count(Event event) {
        return counts.get(event.ordinal());
    }
}
