package dev.grapevine.protocol.stores.replica;

import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.TypedValue;
import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.Time;
import java.util.Collection;
import java.util.TreeMap;

/**
 * Tracks which origins are current members, including this one, and decides whose hidden values this member may remove.
 *
 * <p>In a map, even the writer waits 30 to 60 s before it removes an expired value, because a stall or an undetected
 * partition may delay a touch. A minority keeps the values that a missing member had for at least a week.
 */
public final class WriterRegistry {

    /** Covers clock skew at the start of a partition, and the sync after its end. */
    private static final long MARGIN_MILLIS = 60_000;

    private static final long HOUR_NANOS = 3_600_000_000_000L;

    /** The epochs that follow this run's are left to later runs, which may simply count up. A prime, unlike their steps. */
    private static final long RESERVED_EPOCHS = 10_007;

    private final Origin self;
    private final DeadMembers absentees;
    private final long startedAt;
    private final TreeMap<MemberId, Origin> present = new TreeMap<>();

    /** The highest epoch that this run has written under. Higher ones with its id belong to other runs. */
    private long lastOwnEpoch;

    private int expected;
    private long departures;

    /** The largest recent number of members, less those that left gracefully. */
    private int peak = 1;

    private long peakAt;
    private Time now;

    /** Whether the state comes from a directory that does not name the other members. */
    private boolean isUnaccounted;

    /** Whether the state comes from this member's own directory, which names all members that may share it. */
    private boolean isAccounted;

    /** The wall-clock time up to which an absent member may have renewed values, and until when that matters. */
    private long horizon = Long.MIN_VALUE;

    private long horizonUntil;
    private boolean isMinority;
    private long minorityFrom;
    private long minorityUntil = Long.MIN_VALUE;

    public WriterRegistry(Origin self, DeadMembers absentees, Time now) {
        this.absentees = absentees;
        this.now = now;
        this.startedAt = now.nanos();
        this.peakAt = startedAt;
        this.self = self;
        this.lastOwnEpoch = self.epoch();
        present.put(self.id(), self);
    }

    Origin self() {
        return self;
    }

    public void memberChanged(Origin member, MemberStatus status) {
        Origin before = present.get(member.id());
        if (before != null && !(status.isPresent() && before.equals(member))) {
            departures++;
        }
        if (status.isPresent()) {
            present.merge(member.id(), member, (known, reported) -> reported.compareTo(known) > 0 ? reported : known);
        } else if (present.remove(member.id(), member) && status == MemberStatus.LEFT) {
            peak--;
        }
        if (present.size() >= peak) {
            peak = present.size();
            peakAt = now.nanos();
        }
    }

    /**
     * Records that the state comes from disk.
     *
     * @param lacksCensus whether the directory was written by a release that kept no census
     * @param isOwn whether this member continues the run that wrote it
     */
    public void restored(boolean lacksCensus, boolean isOwn) {
        isUnaccounted = lacksCensus;
        isAccounted = isOwn;
    }

    public void expect(int members) {
        expected = members;
    }

    /** Returns the configured size of the cluster, or 0. */
    public int expected() {
        return expected;
    }

    public Collection<Origin> members() {
        return present.values();
    }

    /** Returns a number that changes whenever a writer stops being present. */
    public long departures() {
        return departures;
    }

    public int present() {
        return present.size();
    }

    /** Returns the most members that this one has seen together within an hour, less those that left gracefully. */
    public int recentPeak() {
        return now.nanos() - peakAt < HOUR_NANOS ? peak : present.size();
    }

    /** Returns the number of present members and of lost ones that have not restarted. */
    public int known() {
        return present.size()
                + (int) absentees.all().stream()
                        .filter(lost -> !present.containsKey(lost.id()))
                        .count();
    }

    /**
     * Updates which hidden values are protected.
     *
     * @param renewalHorizon the wall-clock time up to which an absent member may have renewed values, or
     *     {@link Long#MIN_VALUE}
     * @param minority whether the absent members may be the majority
     * @param isSyncing whether the state of a peer, which may be such a member, is still arriving
     */
    public void tick(Time time, long renewalHorizon, boolean minority, boolean isSyncing) {
        now = time;
        isMinority = minority;
        long millis = time.wallMillis();
        long margin = MARGIN_MILLIS * 1_000_000;
        isUnaccounted &= present.size() < Math.max(2, expected) && time.nanos() - startedAt <= HOUR_NANOS - margin;
        long needed = isUnaccounted ? Long.MAX_VALUE - MARGIN_MILLIS : renewalHorizon;
        if (needed >= horizon || isSyncing) {
            horizonUntil = time.nanos() + margin;
        }
        horizon = time.nanos() - horizonUntil < 0 ? Math.max(horizon, needed) : needed;
        if (present.size() < VoterSet.majorityOf(Math.max(peak, isAccounted ? 0 : expected))) {
            minorityFrom = millis > minorityUntil ? millis : minorityFrom;
            minorityUntil = millis + MARGIN_MILLIS;
        } else if (time.nanos() - peakAt >= HOUR_NANOS) {
            peak = present.size();
        }
        peakAt = present.size() == peak ? time.nanos() : peakAt;
    }

    /**
     * Returns whether a locally hidden value may be removed cluster-wide. A minority keeps what was written before the
     * partition, because the majority may still use it. The presence entries of a lost member are kept for an hour in
     * case it returns.
     */
    boolean mayRemove(Sibling hidden) {
        if (mayBeUsedByMajority(hidden, TypedValue.timeToLive(hidden.value()))) {
            return false;
        }
        Origin writer = hidden.dot().origin();
        return !TypedValue.isPresence(hidden.value())
                || present.containsKey(writer.id())
                || !absentees.wasLostWithinAnHour(writer, startedAt, now);
    }

    /**
     * A missing member that has not run since the horizon cannot have extended a value beyond one more time to live. If
     * it runs behind a partition, its renewals lose to a majority.
     */
    boolean mayBeUsedByMajority(Sibling value, long timeToLive) {
        long written = value.stamp().millis();
        long latest = horizon + MARGIN_MILLIS;
        return (written <= latest
                        && !isOwn(value.dot().origin())
                        && (isMinority || now.wallMillis() - latest <= timeToLive))
                || (now.wallMillis() <= minorityUntil && written <= minorityFrom + MARGIN_MILLIS);
    }

    /**
     * Adopts the origin that follows one of this run's, because a reused dot would be dropped as a duplicate. While the
     * time is not past the reserved epochs, runs stay apart by keeping the remainder of their own epoch.
     */
    public Origin successor(Origin writer, DotSet context, long millis) {
        long epoch = context.successor(writer, millis).epoch();
        if (millis - self.epoch() < RESERVED_EPOCHS) {
            epoch += Math.floorMod(self.epoch() - epoch, RESERVED_EPOCHS);
        }
        lastOwnEpoch = Math.max(lastOwnEpoch, epoch);
        return new Origin(self.id(), epoch);
    }

    public boolean isOwn(Origin writer) {
        return writer.id().equals(self.id()) && writer.epoch() >= self.epoch() && writer.epoch() <= lastOwnEpoch;
    }

    /** Returns whether any run of a member is present. */
    public boolean isRunning(MemberId member) {
        return present.containsKey(member);
    }

    /** Returns whether a writer has left or restarted, rather than being present or possibly partitioned. */
    public boolean hasEnded(Origin writer) {
        return !isPresent(writer)
                && (present.containsKey(writer.id()) || !absentees.all().contains(writer));
    }

    /**
     * Returns whether an origin is a member, or the successor that a pruned member adopted. Earlier epochs do not
     * count. Only a member itself can tell its successors from those of its earlier runs.
     */
    public boolean isPresent(Origin writer) {
        Origin member = present.get(writer.id());
        return self.equals(member) ? isOwn(writer) : member != null && writer.epoch() >= member.epoch();
    }
}
