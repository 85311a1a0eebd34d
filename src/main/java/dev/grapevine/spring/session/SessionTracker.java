package dev.grapevine.spring.session;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Derives the creation and the end of each session from the local replica. Thread-safe.
 *
 * <p>No member sends events, so a crash loses none and concurrent deletions duplicate none. A tombstone has no
 * attributes, so the tracker keeps the last state of each session.
 */
final class SessionTracker {

    enum Kind {
        CREATED,
        DELETED,
        EXPIRED
    }

    record Transition(Kind kind, StoredSession session, int logouts) {}

    private record Entry(String key, long firstExpiry, List<StoredSession> sessions, int logouts) {}

    private final Map<String, Entry> entries = new HashMap<>();
    private final NavigableSet<Entry> byExpiry =
            new TreeSet<>(Comparator.comparingLong(Entry::firstExpiry).thenComparing(Entry::key));
    private final Consumer<Transition> listener;
    private final LongSupplier clock;
    private final long start;

    /** The time until which the replica is known to hold all accesses. */
    private long horizon;

    SessionTracker(Consumer<Transition> listener, LongSupplier clock) {
        this.listener = listener;
        this.clock = clock;
        this.start = clock.getAsLong();
        this.horizon = start;
    }

    /** Reads the key under this tracker's lock, so that an older value never follows a newer one. */
    synchronized void refresh(String key, Function<String, @Nullable SessionFamily> reader) {
        SessionFamily family = reader.apply(key);
        List<StoredSession> stored = family == null ? List.of() : family.sessions();
        List<StoredSession> live =
                stored.stream().filter(session -> session.expiry() > horizon).toList();
        List<StoredSession> added = new ArrayList<>(live);
        Entry before = entries.remove(key);
        if (before != null) {
            byExpiry.remove(before);
            List<StoredSession> ended = new ArrayList<>(before.sessions);
            ended.removeIf(old -> added.removeIf(session -> session.id().equals(old.id())));
            for (StoredSession old : ended) {
                StoredSession expired = family == null ? null : family.find(old.id());
                if (expired != null || (family == null && old.expiry() <= clock.getAsLong())) {
                    listener.accept(new Transition(Kind.EXPIRED, expired != null ? expired : old, before.logouts));
                } else if (added.isEmpty()) {
                    listener.accept(new Transition(Kind.DELETED, old, before.logouts));
                } else {
                    added.remove(0); // an id change, for which Spring Session has no event
                }
            }
        }
        if (family != null && !live.isEmpty()) {
            long firstExpiry =
                    live.stream().mapToLong(StoredSession::expiry).min().orElseThrow();
            Entry entry = new Entry(key, firstExpiry, live, family.logouts());
            entries.put(key, entry);
            byExpiry.add(entry);
            // Older sessions arrive with the initial sync, or later if this member was cut off at its start.
            added.removeIf(session -> session.created() < start);
            added.forEach(session -> listener.accept(new Transition(Kind.CREATED, session, entry.logouts)));
        }
    }

    synchronized boolean hasDue() {
        return !byExpiry.isEmpty() && byExpiry.first().firstExpiry <= clock.getAsLong();
    }

    /** Records that the replica holds all accesses until a time. Returns the keys to refresh, whose sessions were due then. */
    synchronized List<String> advanceTo(long time) {
        horizon = Math.max(horizon, time);
        return byExpiry.stream()
                .takeWhile(entry -> entry.firstExpiry <= horizon)
                .map(Entry::key)
                .toList();
    }
}
