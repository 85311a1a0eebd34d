package dev.grapevine.spring.web;

import dev.grapevine.codec.CodecException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The counts behind the meters of browser streams, and the warnings that accompany them, at most one per minute each. */
final class StreamCounts {

    private static final Logger log = LoggerFactory.getLogger(BrowserStreams.class);
    private static final long WARNING_INTERVAL = 60_000;

    final AtomicInteger clients = new AtomicInteger();
    final AtomicLong bufferedBytes = new AtomicLong();
    final LongAdder refused = new LongAdder();
    final Map<ResetReason, LongAdder> resets = new EnumMap<>(ResetReason.class);
    private final AtomicLong nextRefusalWarning = new AtomicLong();

    /** By the name of the exception class, so that a frequent failure does not hide a rare one. */
    private final Map<String, AtomicLong> nextFailureWarnings = new ConcurrentHashMap<>();

    private final LongSupplier clock;

    StreamCounts(LongSupplier clock) {
        this.clock = clock;
        for (ResetReason reason : ResetReason.values()) {
            resets.put(reason, new LongAdder());
        }
    }

    void reset(ResetReason reason) {
        Objects.requireNonNull(resets.get(reason)).increment();
    }

    void refused(int limit, String property) {
        refused.increment();
        if (isDue(nextRefusalWarning)) {
            log.warn("Refusing browser streams: {} are open. Add instances, or raise {}", limit, property);
        }
    }

    void failed(Throwable error) {
        if (isDue(error.getClass().getName())) {
            log.warn("The filter or mapper of a browser stream failed, so its client misses a value", error);
        }
    }

    void unreadable(String topic, Throwable error) {
        if (isDue("topic " + error.getClass().getName())) {
            log.warn(
                    "The codec or key function of topic '{}' failed on a message, so all clients of its browser stream on this instance are reset",
                    topic,
                    CodecException.redact(error));
        }
    }

    private boolean isDue(String kind) {
        return isDue(nextFailureWarnings.computeIfAbsent(kind, name -> new AtomicLong()));
    }

    private boolean isDue(AtomicLong next) {
        long now = clock.getAsLong();
        long due = next.get();
        return now >= due && next.compareAndSet(due, now + WARNING_INTERVAL);
    }
}
