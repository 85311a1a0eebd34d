package dev.grapevine.protocol.stores.replica;

import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/**
 * Members that went without leaving. They may have been cut off and come back, with writes that only they hold, so no store
 * forgets them. Bounded: the {@value #MOST} that went last.
 */
public final class Absentees {

    private static final int MOST = 256;

    private static final long HOUR_NANOS = 3_600_000_000_000L;

    /** The member that went last stands last, each with the time. */
    private final Map<Origin, Long> lost = new LinkedHashMap<>();

    private final Set<Origin> left = new LinkedHashSet<>();

    public void memberChanged(Origin member, MemberStatus status, Time now) {
        if (status == MemberStatus.LEFT && left.add(member) && left.size() > MOST) {
            left.remove(left.iterator().next());
        }
        lost.remove(member);
        if (status == MemberStatus.DEAD) {
            lost.put(member, now.nanos());
            if (lost.size() > MOST) {
                lost.remove(lost.keySet().iterator().next());
            }
        }
    }

    public Set<Origin> all() {
        return Collections.unmodifiableSet(lost.keySet());
    }

    /** Whether an absent member may only be partitioned. One that was never seen counts as lost at {@code startedAt}. */
    boolean wasLostWithinAnHour(Origin member, long startedAt, Time now) {
        return !left.contains(member) && now.nanos() - lost.getOrDefault(member, startedAt) < HOUR_NANOS;
    }

    /** Whether a member that has not come back was lost between two times, in nanoseconds. */
    public boolean wasAnyLost(long from, long to) {
        return lost.values().stream().anyMatch(at -> at - from >= 0 && at - to <= 0);
    }

    /** Whether most members are here, so that it is not this one which is cut off. After an hour it goes on by itself. */
    public boolean areFewerThan(int present, Time now) {
        return lost.values().stream()
                        .filter(at -> now.nanos() - at < HOUR_NANOS)
                        .count()
                < present;
    }
}
