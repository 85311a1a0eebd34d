package dev.grapevine.spring.event;

import dev.grapevine.internal.LogSanitizer;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts events by outcome. Only the first problem of each kind is logged, since every event may have it. */
final class EventCounts {

    /** The outcome of an event at this instance. */
    enum Outcome {
        /** The local node accepted it for sending. */
        SENT,
        /** The local node did not accept it, for example because it has stopped or the event is too large. */
        NOT_SENT,
        /** The local listeners were called. */
        RECEIVED,
        /** No local type has its name. */
        UNKNOWN,
        /** It could not be deserialized as its type. */
        UNREADABLE,
        /** A listener threw. */
        LISTENER_FAILED,
        /** Its listeners timed out, and delivery moved on to the next event. */
        LISTENER_STUCK,
        /** It never arrived, or the backlog was full. */
        LOST
    }

    /** Kinds include names received from peers, so their number must be bounded. */
    private static final int MAX_LOGGED_KINDS = 16;

    private static final Logger LOG = LoggerFactory.getLogger(EventCounts.class);

    private record Tally(LongAdder count, Set<String> logged) {}

    private final Map<Outcome, Tally> tallies = new EnumMap<>(Outcome.class);

    EventCounts() {
        for (Outcome outcome : Outcome.values()) {
            tallies.put(outcome, new Tally(new LongAdder(), ConcurrentHashMap.newKeySet()));
        }
    }

    private Tally tally(Outcome outcome) {
        return Objects.requireNonNull(tallies.get(outcome));
    }

    void add(Outcome outcome) {
        tally(outcome).count.increment();
    }

    /**
     * Counts a problem, and logs it if it is the first of its kind.
     *
     * @param kind the description; may contain names received from peers
     * @param cause the cause, whose class is part of the kind
     */
    void problem(Outcome outcome, long events, String kind, @Nullable Throwable cause) {
        Tally tally = tally(outcome);
        tally.count.add(events);
        String key = cause == null ? kind : kind + cause.getClass().getName();
        if (tally.logged.size() < MAX_LOGGED_KINDS && tally.logged.add(key)) {
            // The stack trace of a deserialization error adds nothing.
            LOG.warn(
                    "{}. Further occurrences are counted but not logged: grapevine.events has {} with outcome {}.",
                    LogSanitizer.sanitize(cause == null ? kind : kind + ": " + cause),
                    tally.count.sum(),
                    outcome.name().toLowerCase(Locale.ROOT),
                    outcome == Outcome.UNREADABLE ? null : cause);
        }
    }

    long dropped() {
        return tally(Outcome.NOT_SENT).count.sum() + tally(Outcome.LOST).count.sum();
    }

    void each(BiConsumer<Outcome, LongAdder> counter) {
        tallies.forEach((outcome, tally) -> counter.accept(outcome, tally.count));
    }
}
