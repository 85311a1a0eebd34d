package dev.grapevine.spring.event;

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

/** Counts what became of events. The first trouble of each kind is logged, since there may be as much of it as there are events. */
final class EventCounts {

    /** What became of an event at this instance. */
    enum Outcome {
        /** The node has taken it over for the others. */
        SENT,
        /** The node did not take it: it has stopped, or the event is too long. */
        NOT_SENT,
        /** The listeners here have been called. */
        RECEIVED,
        /** No type here has its name. */
        UNKNOWN,
        /** Its type cannot read it. */
        UNREADABLE,
        /** A listener threw. */
        LISTENER_FAILED,
        /** The next event was not held up any longer by the listeners of this one. */
        LISTENER_STUCK,
        /** It did not come, or found no room behind those that wait for listeners. */
        LOST
    }

    /** Names come from others, so there may be any number of kinds. */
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
     * Counts trouble, and logs it if it is the first of its kind.
     *
     * @param kind what happened, for people; may have names in it that came from others
     * @param cause whose class is part of the kind
     */
    void problem(Outcome outcome, long events, String kind, @Nullable Throwable cause) {
        Tally tally = tally(outcome);
        tally.count.add(events);
        String key = cause == null ? kind : kind + cause.getClass().getName();
        if (tally.logged.size() < MAX_LOGGED_KINDS && tally.logged.add(key)) {
            // What a payload's reader says quotes the payload; whose trace it is does not matter there.
            LOG.warn(
                    "{}. More of this is counted and not logged: grapevine.events has {} with outcome {}.",
                    Printable.of(cause == null ? kind : kind + ": " + cause),
                    tally.count.sum(),
                    outcome.name().toLowerCase(Locale.ROOT),
                    outcome == Outcome.UNREADABLE ? null : cause);
        }
    }

    void each(BiConsumer<Outcome, LongAdder> counter) {
        tallies.forEach((outcome, tally) -> counter.accept(outcome, tally.count));
    }
}
