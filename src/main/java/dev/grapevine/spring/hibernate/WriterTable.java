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
 * one that departed before it joined. Its link or a peer may reveal such a predecessor. Since neither need exist, the
 * instance also assumes one that stopped just as it joined. Thread-safe.
 */
final class WriterTable {

    /**
     * How long a departed member may still commit. One that has died may have a commit in flight, and one of 0.9.0 or
     * without the cache runs its destroy methods after its links have closed.
     */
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
        boolean isMember;
        boolean hasLeft;

        /** The last time at which this instance or a peer knew that its node ran. */
        long runningAt;

        /** When this instance first missed its node. On an idle instance, that can be long after {@link #runningAt}. */
        @Nullable Long absentSince;

        Writer(String name, boolean isMember) {
            this.name = name;
            this.isAsked = isMember;
            this.isMember = isMember;
        }
    }

    private final SlotTable slots;
    private final Map<Origin, Writer> writers = new LinkedHashMap<>();
    private boolean mayHavePredecessor = true;
    private @Nullable Long joinedAt;

    WriterTable(SlotTable slots) {
        this.slots = slots;
    }

    /** Declares that the cluster is new, so that no writer can have departed before this instance joined. */
    synchronized void ruleOutPredecessors() {
        mayHavePredecessor = false;
    }

    /** Records that this instance may begin to cache. The first call counts. */
    synchronized void joined(long now) {
        joinedAt = Objects.requireNonNullElse(joinedAt, now);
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

    /** Returns the latest departures, for a reply that lists these roles. */
    synchronized List<Departure> departures(List<Integer> roles, long now) {
        List<Departure> recent = new ArrayList<>();
        writers.forEach((origin, writer) -> {
            if (!writer.isMember && now - writer.runningAt < REPORT_NANOS) {
                List<Integer> lacked = new ArrayList<>(roles);
                lacked.removeAll(writer.roles);
                recent.add(new Departure(origin, writer.name, now - writer.runningAt, lacked));
            }
        });
        recent.sort(Comparator.comparingLong(Departure::age));
        return recent.subList(0, Math.min(recent.size(), MAX_REPORTED));
    }

    /**
     * Records a departure that a peer with these roles has reported.
     *
     * @param askedAt a time before the report, so that instances that report to each other do not prolong the departure
     */
    synchronized void departed(Departure departure, List<Integer> roles, long askedAt) {
        long runningAt = askedAt - departure.age();
        Writer writer = writers.get(departure.origin());
        if (writer == null) {
            writer = new Writer(departure.name(), false);
            writer.runningAt = runningAt;
            writers.put(departure.origin(), writer);
        } else if (runningAt - writer.runningAt > 0) {
            writer.runningAt = runningAt;
        }
        Set<Integer> cached = new HashSet<>(roles);
        departure.lacked().forEach(cached::remove);
        writer.roles.addAll(cached);
    }

    /**
     * Handles the departures. It must precede each renewal, and each answer to one.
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
            boolean isRunning = writer.isAsked || linked.containsKey(origin);
            writer.runningAt = isRunning || writer.isMember ? now : writer.runningAt;
            writer.isMember = members.contains(origin);
            writer.absentSince = isRunning ? null : Objects.requireNonNullElse(writer.absentSince, now);
            if (writer.absentSince != null
                    && clearAfter(writer.absentSince, now)
                    && clearAfter(writer.runningAt, now)) {
                slots.remove(origin, now);
                writers.remove(origin);
            }
        }
        if (mayHavePredecessor && joinedAt != null) {
            mayHavePredecessor = !clearAfter(joinedAt, now);
        }
    }

    /** Evicts what a writer may have changed after its stop, and returns whether its time for that is over. */
    private boolean clearAfter(long stop, long now) {
        boolean isOver = now - stop > DEPARTURE_NANOS;
        if (isOver) {
            slots.clearUpTo(stop + DEPARTURE_NANOS);
        }
        return isOver;
    }

    /** Returns the name of a member that does not cache a role, and so does not announce its changes. */
    synchronized Optional<String> lacking(int role, long now) {
        return writers.values().stream()
                .filter(writer -> writer.absentSince == null || now - writer.runningAt <= DEPARTURE_NANOS)
                .filter(writer -> !writer.roles.contains(role))
                .map(writer -> writer.name)
                .findFirst();
    }
}
