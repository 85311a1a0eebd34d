package dev.grapevine.protocol.membership;

import dev.grapevine.membership.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.MemberRumor;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A bounded table of all known origins, with at most one present epoch per id and per address. A new member evicts the
 * oldest tombstone; if there is none, the table is full. Tombstones of origins that were never in the view use at most
 * an eighth of the capacity, so forged deaths cannot evict real tombstones.
 *
 * <p>Sized for 10,000 members: a plain live member costs 20 bytes in addition to its {@link Member}, and a tombstone or
 * a member that has been suspected costs 130 (see {@link Roster}). {@link #settle} folds a record back into its member
 * once it holds no further state.
 */
final class MemberTable {

    /** The minimum capacity for tombstones of origins that were never in the view, however small the table. */
    private static final int MIN_UNSEEN_TOMBSTONES = 16;

    /** The size up to which the list of unsettled records is reused. */
    private static final int FEW = 64;

    private final int capacity;
    private final Roster roster = new Roster();
    private final AddressIndex byAddress = new AddressIndex();
    private final TreeMap<Origin, MemberRecord> suspects = new TreeMap<>();
    private final Tombstones tombstones = new Tombstones();
    private final ViewHash digest = new ViewHash();
    private final Map<Origin, Member> present = new PresentMembers();

    /** Records that may have become plain since the last {@link #settle}. */
    private List<MemberRecord> unsettled = new ArrayList<>();

    private int presentCount;

    /** The number of tombstones of origins that were never in the view. */
    private int unseenTombstones;

    MemberTable(int capacity) {
        this.capacity = capacity;
    }

    /** Returns an origin's record for reading or for {@link #update}. It must not be kept beyond the step. */
    @Nullable MemberRecord get(Origin origin) {
        int index = roster.find(origin);
        return index < 0 ? null : recordAt(index);
    }

    /** Returns an origin's record for reading only. */
    @Nullable MemberRecord peek(Origin origin) {
        int index = roster.find(origin);
        return index < 0 ? null : roster.copyAt(index);
    }

    /** Returns whether the claim adds nothing to the table, without allocating a record. */
    boolean isKnown(MemberRumor.Alive claim) {
        int index = roster.find(claim.subject());
        if (index < 0) {
            return false;
        }
        MemberRecord record = roster.recordAt(index);
        return record == null
                ? !RumorPrecedence.overrides(claim, MemberStatus.ALIVE, 0)
                : !RumorPrecedence.overrides(claim, record.status, record.incarnation);
    }

    boolean isPresent(Origin origin) {
        int index = roster.find(origin);
        return index >= 0 && roster.presentAt(index) != null;
    }

    /** Returns a live, unmodifiable map of the present members by origin. */
    Map<Origin, Member> present() {
        return present;
    }

    int presentCount() {
        return presentCount;
    }

    int suspectCount() {
        return suspects.size();
    }

    boolean hasSuspects() {
        return !suspects.isEmpty();
    }

    List<MemberRecord> suspects() {
        return new ArrayList<>(suspects.values());
    }

    ViewHash digest() {
        return digest;
    }

    /** Returns the present member with the origin's id, in any epoch. */
    @Nullable MemberRecord presentOf(Origin origin) {
        for (int index = lastOf(origin); index >= 0 && hasSameId(index, origin); index--) {
            if (roster.presentAt(index) != null) {
                return recordAt(index);
            }
        }
        return null;
    }

    /** Returns the present member at the address. */
    @Nullable MemberRecord presentAt(Address address) {
        Member member = byAddress.get(address);
        return member == null ? null : get(member.origin());
    }

    /** Returns a later epoch of the same id that is present, or that had a direct link before it ended. */
    @Nullable MemberRecord laterEpoch(Origin origin) {
        for (int index = lastOf(origin); index >= 0; index--) {
            Origin other = roster.origin(index);
            if (!hasSameId(index, origin) || other.epoch() <= origin.epoch()) {
                return null;
            }
            MemberRecord record = roster.copyAt(index);
            if (record.isPresent() || record.met) {
                return record;
            }
        }
        return null;
    }

    /** Adds the record of an unknown origin. Returns false if the table is full. */
    boolean add(MemberRecord record, long now) {
        if (record.member == null && unseenTombstones >= Math.max(MIN_UNSEEN_TOMBSTONES, capacity / 8)) {
            return false;
        }
        if (roster.size() >= capacity && !(record.isPresent() && dropOldestTombstone())) {
            return false;
        }
        roster.insert(-roster.find(record.origin) - 1, record);
        unsettled.add(record);
        index(record, now);
        return true;
    }

    /** Changes a record's status and member, and updates every index. */
    void update(MemberRecord record, MemberStatus status, @Nullable Member member, long now) {
        unindex(record);
        record.status = status;
        record.member = member;
        index(record, now);
        unsettled.add(record);
    }

    /** Folds plain records back into their members. Must be called between steps, when no record is referenced. */
    void settle() {
        for (MemberRecord record : unsettled) {
            Member member = record.member;
            int index = member != null && record.isPlain() ? roster.find(record.origin) : -1;
            if (index >= 0 && member != null && roster.recordAt(index) == record) {
                roster.fold(index, member);
            }
        }
        if (unsettled.size() <= FEW) {
            unsettled.clear();
        } else {
            unsettled = new ArrayList<>(); // release the capacity that a startup burst needed
        }
    }

    /** Removes the tombstones that are older than the retention. */
    void expire(long now, long retention) {
        for (MemberRecord oldest = tombstones.oldest(); oldest != null; oldest = tombstones.oldest()) {
            if (now - oldest.setAt < retention) {
                return;
            }
            dropOldestTombstone();
        }
    }

    /** Returns the records of the present members in origin order, for reading only. */
    List<MemberRecord> presentRecords() {
        List<MemberRecord> records = new ArrayList<>(presentCount);
        for (int index = 0; index < roster.size(); index++) {
            if (roster.presentAt(index) != null) {
                records.add(roster.copyAt(index));
            }
        }
        return records;
    }

    /** Receives each present member and the hash of its record, in origin order. */
    @FunctionalInterface
    interface HashVisitor {
        void visit(Origin origin, long hash);
    }

    void forEachPresent(HashVisitor visitor) {
        for (int index = 0; index < roster.size(); index++) {
            if (roster.presentAt(index) != null) {
                visitor.visit(roster.origin(index), roster.hashAt(index));
            }
        }
    }

    /**
     * Returns the latest tombstones whose id has no later epoch, newest first. Origins that were never in the local
     * view are excluded: forwarding second-hand tombstones would keep them circulating beyond their retention.
     */
    List<MemberRecord> latestTombstones(int max) {
        List<MemberRecord> found = new ArrayList<>();
        for (MemberRecord tomb = tombstones.latest(); tomb != null && found.size() < max; tomb = tomb.older) {
            int last = lastOf(tomb.origin);
            if (tomb.member != null && roster.origin(last).equals(tomb.origin)) {
                found.add(tomb);
            }
        }
        return found;
    }

    /** Returns the tombstones that were set at or after a time, newest first. */
    List<MemberRecord> tombstonesSince(long time) {
        List<MemberRecord> found = new ArrayList<>();
        for (MemberRecord tomb = tombstones.latest(); tomb != null && tomb.setAt - time >= 0; tomb = tomb.older) {
            found.add(tomb);
        }
        return found;
    }

    /** Returns the index of the latest epoch of the origin's id, or of the preceding entry if the id is unknown. */
    private int lastOf(Origin origin) {
        int index = roster.find(origin);
        int last = index >= 0 ? index : -index - 2;
        while (last + 1 < roster.size() && hasSameId(last + 1, origin)) {
            last++;
        }
        return last;
    }

    private boolean hasSameId(int index, Origin origin) {
        return roster.origin(index).id().equals(origin.id());
    }

    private MemberRecord recordAt(int index) {
        MemberRecord record = roster.recordAt(index);
        if (record == null) {
            record = roster.copyAt(index);
            roster.unfold(index, record);
            unsettled.add(record);
        }
        return record;
    }

    private boolean dropOldestTombstone() {
        MemberRecord oldest = tombstones.oldest();
        if (oldest == null) {
            return false;
        }
        unindex(oldest);
        roster.remove(roster.find(oldest.origin));
        return true;
    }

    private void index(MemberRecord record, long now) {
        if (record.status != MemberStatus.ALIVE && record.absentSince == MemberRecord.NOT_ABSENT) {
            record.absentSince = now;
        }
        Member member = record.member;
        if (!record.isPresent() || member == null) {
            tombstones.add(record, now);
            unseenTombstones += member == null ? 1 : 0;
            return;
        }
        presentCount++;
        record.hash = ViewHash.hashOf(record.origin, record.status, record.incarnation);
        digest.toggle(record.origin, record.hash);
        byAddress.put(member);
        if (record.status == MemberStatus.SUSPECT) {
            suspects.put(record.origin, record);
        }
    }

    private void unindex(MemberRecord record) {
        Member member = record.member;
        if (!record.isPresent() || member == null) {
            tombstones.remove(record);
            unseenTombstones -= member == null ? 1 : 0;
            return;
        }
        presentCount--;
        digest.toggle(record.origin, record.hash);
        byAddress.remove(member);
        suspects.remove(record.origin);
    }

    /** An unmodifiable map view of the present members, in origin order. */
    private final class PresentMembers extends AbstractMap<Origin, Member> {

        @Override
        public int size() {
            return presentCount;
        }

        @Override
        public @Nullable Member get(@Nullable Object key) {
            int index = key instanceof Origin origin ? roster.find(origin) : -1;
            return index < 0 ? null : roster.presentAt(index);
        }

        @Override
        public boolean containsKey(@Nullable Object key) {
            return get(key) != null;
        }

        @Override
        public Set<Entry<Origin, Member>> entrySet() {
            return new AbstractSet<>() {
                @Override
                public int size() {
                    return presentCount;
                }

                @Override
                public Iterator<Entry<Origin, Member>> iterator() {
                    return new Members();
                }
            };
        }

        private final class Members implements Iterator<Entry<Origin, Member>> {

            private int index;

            @Override
            public boolean hasNext() {
                while (index < roster.size() && roster.presentAt(index) == null) {
                    index++;
                }
                return index < roster.size();
            }

            @Override
            public Entry<Origin, Member> next() {
                Member member = hasNext() ? roster.presentAt(index) : null;
                if (member == null) {
                    throw new NoSuchElementException();
                }
                index++;
                return Map.entry(member.origin(), member);
            }
        }
    }

    /** An intrusive linked list of the tombstones, oldest first. */
    private static final class Tombstones {

        private @Nullable MemberRecord oldest;
        private @Nullable MemberRecord latest;

        @Nullable MemberRecord oldest() {
            return oldest;
        }

        @Nullable MemberRecord latest() {
            return latest;
        }

        void add(MemberRecord tomb, long now) {
            tomb.setAt = now;
            tomb.older = latest;
            if (latest == null) {
                oldest = tomb;
            } else {
                latest.newer = tomb;
            }
            latest = tomb;
        }

        /** Unlinks a tombstone. Has no effect if the record is not in the list. */
        void remove(MemberRecord tomb) {
            MemberRecord older = tomb.older;
            MemberRecord newer = tomb.newer;
            if (older != null) {
                older.newer = newer;
            } else if (tomb == oldest) {
                oldest = newer;
            } else {
                return;
            }
            if (newer != null) {
                newer.older = older;
            } else {
                latest = older;
            }
            tomb.older = null;
            tomb.newer = null;
        }
    }
}
