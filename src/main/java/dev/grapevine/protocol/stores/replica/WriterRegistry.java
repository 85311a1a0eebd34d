package dev.grapevine.protocol.stores.replica;

import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.TreeMap;

/**
 * Tracks which origins are current members, including this one, and decides whose hidden values this member may remove.
 */
public final class WriterRegistry {

    /** Covers clock skew at the start of a partition, and the sync after its end. */
    private static final long MARGIN_MILLIS = 60_000;

    private static final long HOUR_MILLIS = 3_600_000;

    private final Origin self;
    private final DeadMembers absentees;
    private final long startedAt;
    private final TreeMap<MemberId, Origin> present = new TreeMap<>();

    private int expected;

    /** The largest recent number of members, less those that left gracefully. */
    private int peak = 1;

    private Time now;

    /** Until when, in nanoseconds since the start, a restored state may lack the renewals of its entries. */
    private long staleFor;

    private long peakAt;
    private long minorityFrom;
    private long minorityUntil = Long.MIN_VALUE;

    public WriterRegistry(Origin self, DeadMembers absentees, Time now) {
        this.absentees = absentees;
        this.now = now;
        this.startedAt = now.nanos();
        this.self = self;
        present.put(self.id(), self);
    }

    Origin self() {
        return self;
    }

    public void memberChanged(Origin member, MemberStatus status) {
        if (status.isPresent()) {
            present.merge(member.id(), member, (known, reported) -> reported.compareTo(known) > 0 ? reported : known);
        } else if (present.remove(member.id(), member) && status == MemberStatus.LEFT) {
            peak--;
        }
        peak = Math.max(peak, present.size());
        if (present.size() > 1) {
            staleFor = Math.min(staleFor, now.nanos() - startedAt + MARGIN_MILLIS * 1_000_000);
        }
    }

    /** Records that the state comes from disk, where it may have missed the renewals of its entries. */
    public void restored() {
        staleFor = HOUR_MILLIS * 1_000_000;
    }

    public void expect(int members) {
        expected = members;
    }

    /** Returns the cluster size from which a majority is computed. */
    public int clusterSize() {
        return Math.max(expected, present.size());
    }

    /** Returns the number of present members and of lost ones that have not restarted. */
    public int known() {
        return present.size()
                + (int) absentees.all().stream()
                        .filter(lost -> !present.containsKey(lost.id()))
                        .count();
    }

    public void tick(Time time) {
        now = time;
        long millis = time.wallMillis();
        if (2 * present.size() <= Math.max(peak, expected)) {
            minorityFrom = millis > minorityUntil ? millis : minorityFrom;
            minorityUntil = millis + MARGIN_MILLIS;
            peakAt = millis;
        } else if (present.size() == peak || millis - peakAt >= HOUR_MILLIS) {
            peak = present.size();
            peakAt = millis;
        }
    }

    /**
     * Returns whether a locally hidden value may be removed cluster-wide. A minority keeps what was written before the
     * partition, because the majority may still use it. The presence entries of a lost member are kept for an hour in
     * case it returns.
     */
    boolean mayRemove(Sibling hidden) {
        if (mayBeUsedByMajority(hidden)) {
            return false;
        }
        Origin writer = hidden.dot().origin();
        return !TypedValue.isPresence(hidden.value())
                || present.containsKey(writer.id())
                || !absentees.wasLostWithinAnHour(writer, startedAt, now);
    }

    boolean mayBeUsedByMajority(Sibling value) {
        if (now.nanos() - startedAt < staleFor && !isOwn(value.dot().origin())) {
            return true;
        }
        return now.wallMillis() <= minorityUntil && value.stamp().millis() <= minorityFrom + MARGIN_MILLIS;
    }

    public boolean isOwn(Origin writer) {
        return writer.id().equals(self.id()) && writer.epoch() >= self.epoch();
    }

    /** Returns whether a writer has left or restarted, rather than being present or possibly partitioned. */
    public boolean hasEnded(Origin writer) {
        return !isPresent(writer)
                && (present.containsKey(writer.id()) || !absentees.all().contains(writer));
    }

    /**
     * Returns whether an origin is a member, or the successor that a pruned member adopted. Earlier epochs do not
     * count.
     */
    boolean isPresent(Origin writer) {
        Origin member = present.get(writer.id());
        return member != null && writer.epoch() >= member.epoch();
    }
}
