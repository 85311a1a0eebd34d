package dev.grapevine.protocol.stores.replica;

import dev.grapevine.internal.BoundedMaps;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Tracks the members that were declared dead without leaving. They may only be partitioned and return with writes that
 * no other member has, so no store prunes them. Bounded to the {@value #MIN_CAPACITY} most recently lost members,
 * or twice the peak size of a larger cluster.
 */
public final class DeadMembers {

    private static final int MIN_CAPACITY = 256;

    private static final long HOUR_NANOS = 3_600_000_000_000L;

    /** The lost members with the time of their loss, oldest first. */
    private final Map<Origin, Long> lost = new LinkedHashMap<>();

    private final Set<Origin> left = new LinkedHashSet<>();

    private int capacity = MIN_CAPACITY;

    /** Records the number of present members, all of which a partition may remove. */
    public void resize(int members) {
        capacity = Math.max(capacity, 2 * members);
    }

    public void memberChanged(Origin member, MemberStatus status, Time now) {
        if (status == MemberStatus.LEFT && left.add(member)) {
            BoundedMaps.evictEldest(left, capacity);
        }
        lost.remove(member);
        if (status == MemberStatus.DEAD) {
            BoundedMaps.put(lost, member, now.nanos(), capacity);
        }
    }

    public boolean hasLeft(Origin member) {
        return left.contains(member);
    }

    public Set<Origin> all() {
        return Collections.unmodifiableSet(lost.keySet());
    }

    /**
     * Returns whether an absent member may only be partitioned. One that was never seen counts as lost at
     * {@code startedAt}.
     */
    boolean wasLostWithinAnHour(Origin member, long startedAt, Time now) {
        return !left.contains(member) && now.nanos() - lost.getOrDefault(member, startedAt) < HOUR_NANOS;
    }

    /** Returns whether a member that is still absent was lost between two times, in nanoseconds. */
    public boolean wasAnyLost(long from, long to) {
        return lost.values().stream().anyMatch(at -> at - from >= 0 && at - to <= 0);
    }

    /**
     * Returns whether more members are present than lost, so that this one is on the majority side of any partition.
     * Members lost more than an hour ago do not count.
     */
    public boolean areFewerThan(int present, Time now) {
        return lost.values().stream()
                        .filter(at -> now.nanos() - at < HOUR_NANOS)
                        .count()
                < present;
    }
}
