package dev.grapevine.spring.hibernate;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import dev.grapevine.spring.hibernate.LeaseMessage.Departure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The other members that may change cached data, and what their departure does to the cache. An instance gets no event for
 * one that departed before it joined, and learns of it from its link and from the peers. Thread-safe.
 */
final class WriterTable {

    /** A member that has left still serves its last requests, and one that has died may have a commit in flight. */
    static final long DEPARTURE_NANOS = Duration.ofSeconds(30).toNanos();

    /** Ends early, because a report that reached a peer after its own removal of the writer would clear its cache again. */
    private static final long REPORT_NANOS =
            DEPARTURE_NANOS - Duration.ofSeconds(1).toNanos();

    private static final int MAX_REPORTED = 256;

    private static final class Writer {
        final String name;
        final Set<Integer> roles = new HashSet<>();
        boolean grantsLeases;
        boolean isAsked;
        boolean hasLeft;

        @Nullable Long absentSince;

        Writer(String name, boolean isAsked) {
            this.name = name;
            this.isAsked = isAsked;
        }
    }

    private final SlotTable slots;
    private final Map<Origin, Writer> writers = new LinkedHashMap<>();

    WriterTable(SlotTable slots) {
        this.slots = slots;
    }

    private Writer of(Member member) {
        return writers.computeIfAbsent(member.origin(), first -> new Writer(member.name(), true));
    }

    synchronized void seen(Member member, boolean hasLeft) {
        of(member).hasLeft |= hasLeft;
    }

    synchronized boolean hasLeft(Origin member) {
        Writer writer = writers.get(member);
        return writer != null && writer.hasLeft;
    }

    synchronized void locked(Member member, SlotTable.Locks locks, long now) {
        of(member).grantsLeases = true;
        slots.update(member.origin(), locks, now);
    }

    /** Returns whether a member is known to run the lease service, even if a broken link has ended its offer. */
    synchronized boolean grantsLeases(Member member) {
        return of(member).grantsLeases;
    }

    synchronized void caches(Member member, List<Integer> roles) {
        of(member).roles.addAll(roles);
    }

    /** Returns the latest departures, for a peer that is told that this instance caches these roles. */
    synchronized List<Departure> departures(List<Integer> roles, long now) {
        List<Departure> recent = new ArrayList<>();
        writers.forEach((origin, writer) -> {
            if (writer.absentSince != null && now - writer.absentSince < REPORT_NANOS) {
                List<Integer> lacked = new ArrayList<>(roles);
                lacked.removeAll(writer.roles);
                recent.add(new Departure(origin, writer.name, now - writer.absentSince, lacked));
            }
        });
        recent.sort(Comparator.comparingLong(Departure::age));
        return recent.subList(0, Math.min(recent.size(), MAX_REPORTED));
    }

    /** Records a departure that a peer with these roles has reported. The earliest time counts, so that all agree. */
    synchronized void departed(Departure departure, List<Integer> roles, long now) {
        long since = now - departure.age();
        Writer writer = writers.get(departure.origin());
        if (writer == null) {
            writer = new Writer(departure.name(), false);
            writer.absentSince = since;
            writers.put(departure.origin(), writer);
        } else if (writer.absentSince != null && since - writer.absentSince < 0) {
            writer.absentSince = since;
        }
        Set<Integer> cached = new HashSet<>(roles);
        departure.lacked().forEach(cached::remove);
        writer.roles.addAll(cached);
    }

    /**
     * Handles the departures. It must precede each renewal.
     *
     * @param asked the peers that a renewal asks, which includes those that have left and still run
     * @param linked the peers that still run, whether or not they have the cache
     * @param isLeased whether the last term still runs, so that no writer has gone on without this instance
     */
    synchronized void update(
            Set<Origin> members, Map<Origin, Member> asked, Map<Origin, Member> linked, boolean isLeased, long now) {
        asked.values().forEach(this::of);
        linked.forEach((origin, peer) -> writers.computeIfAbsent(origin, first -> new Writer(peer.name(), false)));
        for (Origin origin : List.copyOf(writers.keySet())) {
            Writer writer = Objects.requireNonNull(writers.get(origin));
            if (writer.isAsked && !asked.containsKey(origin) && !isLeased) {
                slots.clear(now);
            }
            writer.isAsked = asked.containsKey(origin);
            writer.absentSince = members.contains(origin) ? null : Objects.requireNonNullElse(writer.absentSince, now);
            boolean isRunning = writer.isAsked || linked.containsKey(origin);
            if (!isRunning && writer.absentSince != null && now - writer.absentSince > DEPARTURE_NANOS) {
                slots.clear(now); // its destroy methods may have committed after its node had stopped
                slots.remove(origin, now);
                writers.remove(origin);
            }
        }
    }

    /** Returns the name of a member that does not cache a role, and so does not announce its changes. */
    synchronized Optional<String> lacking(int role) {
        return writers.values().stream()
                .filter(writer -> !writer.roles.contains(role))
                .map(writer -> writer.name)
                .findFirst();
    }
}
