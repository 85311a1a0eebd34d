package dev.grapevine.protocol.topics;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.Demand;
import dev.grapevine.protocol.topics.stream.Limits;
import dev.grapevine.protocol.topics.stream.Neighbours;
import dev.grapevine.protocol.topics.stream.Topology;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;

/**
 * Tracks the members that were declared dead for their silence alone. They may only be paused or
 * partitioned, so their credit and their missing messages are kept. A member has <em>terminated</em> once it refuses a
 * connection, leaves, or is replaced.
 *
 * <p>In partial-view mode, a publisher that is declared dead may be taken for killed. Its missing messages are then a
 * gap, even if it returns.
 */
final class SilentMembers {

    /** How long buffered messages wait for a silent publisher to retransmit earlier ones. */
    static final long GRACE_NANOS = 120_000_000_000L;

    /** The silence after which a member counts as terminated. No credit lasts longer. */
    static final long MAX_NANOS = Demand.MAX_LEASE_MILLIS * 1_000_000;

    private final Topology topology;
    private final Neighbours neighbours;

    /** At most {@link Topology#maxDeparted}; further members count as terminated. */
    private final Map<Origin, Silence> silent = new LinkedHashMap<>();

    /** The present members that have refused a connection since their last link. */
    private final Set<Origin> refusing = new HashSet<>();

    SilentMembers(Topology topology) {
        this.topology = topology;
        this.neighbours = topology.neighbours();
    }

    boolean isEmpty() {
        return silent.isEmpty();
    }

    boolean contains(Origin member) {
        return silent.containsKey(member);
    }

    void linkUp(Origin peer, long now) {
        refusing.remove(peer);
        silent.computeIfPresent(peer, (same, before) -> new Silence(before.member, now));
    }

    /** Applies a change of status, and returns the members that it shows to have terminated. */
    List<Origin> changed(Member member, MemberStatus status, boolean isLinked, long now) {
        Origin origin = member.origin();
        if (status.isPresent()) {
            silent.remove(origin);
            return terminate(other -> other.member.id().equals(member.id()) || other.isAt(member.address()));
        }
        if (refusing.remove(origin) || status != MemberStatus.DEAD || mayBeKilled(origin, isLinked)) {
            silent.remove(origin);
        } else if (silent.size() < topology.maxDeparted(Limits.GONE_SOURCES)) {
            silent.putIfAbsent(origin, new Silence(member, now));
        }
        return List.of();
    }

    /** In partial-view mode, only an open link or a long suspicion shows that a member was not killed. */
    private boolean mayBeKilled(Origin origin, boolean isLinked) {
        return topology.isPartial() && !isLinked && !topology.cluster().isSilent(origin);
    }

    /** Records a refused connection, and returns the members that it shows to have terminated. */
    List<Origin> refused(Address address) {
        for (Member member : topology.cluster().peers().present().values()) {
            if (member.address().equals(address) && !neighbours.contains(member.origin())) {
                refusing.add(member.origin());
            }
        }
        return terminate(silence -> silence.isAt(address));
    }

    /** Returns the members that have been silent for too long to be tracked. */
    List<Origin> expire(long now) {
        return silent.isEmpty() ? List.of() : terminate(silence -> now - silence.since >= MAX_NANOS);
    }

    /** Omits linked members from the result, because the close of their link ends them. */
    private List<Origin> terminate(Predicate<Silence> hasTerminated) {
        List<Origin> unlinked = silent.values().stream()
                .filter(hasTerminated)
                .map(silence -> silence.member.origin())
                .filter(member -> !neighbours.contains(member))
                .toList();
        silent.values().removeIf(hasTerminated);
        return unlinked;
    }

    /** Visits each member with the duration of its silence. */
    void forEach(long now, ObjLongConsumer<Origin> visitor) {
        silent.forEach((member, silence) -> visitor.accept(member, now - silence.since));
    }

    /**
     * Returns the members whose grace period has just ended. It does not run while this member has lost several peers
     * and has none left, since the fault is then most likely its own link.
     */
    List<Origin> endGrace(long now) {
        List<Origin> overdue = new ArrayList<>();
        for (Silence silence : silent.values()) {
            if (neighbours.isEmpty() && silent.size() > 1) {
                silence.graceEnd = now + GRACE_NANOS;
            } else if (now - silence.graceEnd >= 0) {
                silence.graceEnd = now + MAX_NANOS;
                overdue.add(silence.member.origin());
            }
        }
        return overdue;
    }

    private static final class Silence {
        private final Member member;
        private final long since;
        private long graceEnd;

        Silence(Member member, long now) {
            this.member = member;
            this.since = now;
            this.graceEnd = now + GRACE_NANOS;
        }

        boolean isAt(Address address) {
            return member.address().equals(address);
        }
    }
}
