package dev.grapevine.spring.stomp;

import static dev.grapevine.internal.LogSanitizer.sanitize;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts outcomes. Only the first problem of each kind is logged, since every message may have it. */
final class StompCounts {

    enum Outcome {
        SENT,
        NOT_SENT,
        RECEIVED,
        UNREADABLE,
        FAILED,
        LOST,
        POSSIBLY_LOST,
        NOT_LISTED
    }

    static final Logger LOG = LoggerFactory.getLogger(StompCounts.class);
    private final Map<Outcome, Long> counts = new ConcurrentHashMap<>();
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    void add(Outcome outcome, long count) {
        counts.merge(outcome, count, Long::sum);
    }

    long get(Outcome outcome) {
        return counts.getOrDefault(outcome, 0L);
    }

    /** Counts a problem. The kind is a constant, which bounds the log; the detail may come from a peer or a client. */
    void problem(Outcome outcome, long count, String kind, Object detail) {
        if (logged.add(kind + detail.getClass().getName())) {
            LOG.warn("{}: {}. Further ones are only counted in grapevine.stomp.", kind, sanitize(detail.toString()));
        }
        add(outcome, count);
    }
}
