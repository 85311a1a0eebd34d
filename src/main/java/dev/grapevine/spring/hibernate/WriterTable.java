package dev.grapevine.spring.hibernate;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Origin;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The other members that may change cached data, and what their departure does to the cache. Thread-safe. */
final class WriterTable {

    /** A member that has left still serves its last requests, and one that has died may have a commit in flight. */
    static final long DEPARTURE_NANOS = Duration.ofSeconds(30).toNanos();

    private static final class Writer {
        final String name;
        Set<Integer> roles = Set.of();
        boolean grantsLeases;
        boolean isAsked = true;
        boolean hasLeft;

        @Nullable Long absentSince;

        Writer(String name) {
            this.name = name;
        }
    }

    private final SlotTable slots;
    private final Map<Origin, Writer> writers = new LinkedHashMap<>();

    WriterTable(SlotTable slots) {
        this.slots = slots;
    }

    private Writer of(Member member) {
        return writers.computeIfAbsent(member.origin(), first -> new Writer(member.name()));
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
        of(member).roles = new HashSet<>(roles);
    }

    /**
     * Handles the departures. It must precede each renewal.
     *
     * @param asked the peers that a renewal asks, which includes those that have left and still run
     * @param isLeased whether the last term still runs, so that no writer has gone on without this instance
     */
    synchronized void update(Set<Origin> members, Map<Origin, Member> asked, boolean isLeased, long now) {
        asked.values().forEach(this::of);
        for (Origin origin : List.copyOf(writers.keySet())) {
            Writer writer = Objects.requireNonNull(writers.get(origin));
            if (writer.isAsked && !asked.containsKey(origin) && !isLeased) {
                slots.clear(now);
            }
            writer.isAsked = asked.containsKey(origin);
            writer.absentSince = members.contains(origin) ? null : Objects.requireNonNullElse(writer.absentSince, now);
            if (!writer.isAsked && writer.absentSince != null && now - writer.absentSince > DEPARTURE_NANOS) {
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
