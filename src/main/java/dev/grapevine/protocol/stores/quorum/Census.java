package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.protocol.step.DirectoryId;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.quorum.CensusEntry.Status;
import dev.grapevine.protocol.stores.replica.DeadMembers;
import dev.grapevine.protocol.stores.replica.VoterSet;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lists the members that hold state, including the absent ones. If A and B run while the census also names C, then C may
 * have confirmed writes that B lacks. The {@link VoterSet}, the readiness of an empty member and the removal of expired
 * values all follow from it.
 *
 * <p>It reads a replicated store with an entry for each run of a member, which {@link CensusWriter} maintains. The store
 * is persisted like any other, so a directory names the members that outlived it (Skeen, "Determining the Last Process
 * to Fail", 1985).
 */
final class Census {

    /** The key whose presence shows that a member has used majorities. It is stored data. */
    static final Bytes MAJORITY_MARK = new BytesWriter().writeByte(0).toBytes();

    static final Comparator<Origin> OLDEST_FIRST =
            Comparator.comparingLong(Origin::epoch).thenComparing(Comparator.naturalOrder());

    private final Origin self;
    private final WriterRegistry writers;
    private final DeadMembers dead;
    private final Supplier<SortedTree<Siblings>> store;
    private final BooleanSupplier isSyncing;
    private final long startedAt;
    private final Map<Origin, CensusEntry> entries = new TreeMap<>();
    private final Map<Origin, CensusEntry> notes = new TreeMap<>();
    private final List<CensusEntry> absent = new ArrayList<>();

    private @Nullable SortedTree<Siblings> decoded;
    private boolean isCurrent;
    private long version;
    private VoterSet voters = new VoterSet(Set.of(), 0);

    /** The number of voters before the syncs in progress. News of a leave must not overtake the state that was handed over. */
    private int votersBeforeSync;

    /** This member's entry without the note of its absence. */
    private @Nullable CensusEntry own;

    private long changedAt;
    private DirectoryId storage = DirectoryId.NONE;
    private boolean isCopy;
    private boolean isMajorityUsedHere;
    private boolean isMarked;

    /** Whether no run has been ready in this member's directory, which may therefore hold any part of the state. */
    private boolean isUnproven;

    /** The latest earlier run in this member's directory, as that was loaded. */
    private @Nullable CensusEntry previousRun;

    Census(
            Origin self,
            WriterRegistry writers,
            DeadMembers dead,
            Supplier<SortedTree<Siblings>> store,
            BooleanSupplier isSyncing,
            Time now) {
        this.self = self;
        this.writers = writers;
        this.dead = dead;
        this.store = store;
        this.isSyncing = isSyncing;
        this.startedAt = now.wallMillis();
        this.changedAt = startedAt;
    }

    /** Records the directory whose stores have just been restored. */
    void restored(Input.Restore restore) {
        storage = restore.id();
        isCurrent = false;
        previousRun = lastRunInDirectory();
        isUnproven = previousRun == null;
        isCopy = isUnproven && !entries.isEmpty();
        writers.restored(!restore.stores().isEmpty() && entries.isEmpty(), previousRun != null);
    }

    /** Must be called before the {@link WriterRegistry} learns of the change. */
    void memberChanged(Origin member, MemberStatus status, Time now) {
        if (status == MemberStatus.LEFT && writers.isPresent(member) && !awaitsLeavers()) {
            votersBeforeSync--;
        }
        isCurrent = false;
        changedAt = now.wallMillis();
    }

    /**
     * Returns whether a leave lowers the size only after a sync. Without a floor, the remaining members could otherwise be
     * a majority that lacks confirmed writes, or that has not learned of its own retirement.
     */
    boolean awaitsLeavers() {
        return isSelfSizing() && isMajorityUsed();
    }

    /** Returns the voter set without the slots that only the syncs in progress keep. */
    VoterSet settledVoters() {
        VoterSet current = voters();
        return awaitsLeavers() ? new VoterSet(current.members(), 1) : current;
    }

    /** Returns whether this member continues an earlier run in the same directory. */
    boolean isRestarted() {
        return previousRun != null;
    }

    /** Returns whether this member has started from a backup, or from a copy of another member's directory. */
    boolean isCopy() {
        return isCopy;
    }

    DirectoryId storage() {
        return storage;
    }

    /** Returns whether this member keeps an entry. It does so as soon as any member needs the census. */
    boolean isInUse() {
        return isMajorityUsed() || storage.directory() != 0 || !all().isEmpty();
    }

    /** Records that this member uses majorities, and returns whether the cluster was not known to do so. */
    boolean useMajority() {
        boolean isFirstUse = !isMajorityUsed();
        isMajorityUsedHere = true;
        return isFirstUse;
    }

    /** Returns whether any member uses majorities. Until then, nobody dials for a vote. */
    boolean isMajorityUsed() {
        refresh();
        return writers.expected() > 0 || isMajorityUsedHere || isMarked;
    }

    /** Returns whether the other members have yet to learn that this one uses majorities. */
    boolean lacksMark() {
        return isMajorityUsed() && writers.expected() == 0 && !isMarked;
    }

    /** Returns the fewest slots that the voter set can have. */
    int floor() {
        return Math.max(1, writers.expected());
    }

    /** Returns whether no size is configured, so that the seeds and the ports of absent voters decide who continues. */
    boolean isSelfSizing() {
        return floor() == 1;
    }

    /** Returns a hash of all entries; 0 if there are none. */
    long hash() {
        return store.get().sum();
    }

    /** Returns a number that changes with the entries and with the membership. */
    long version() {
        refresh();
        return version;
    }

    Collection<CensusEntry> all() {
        refresh();
        return entries.values();
    }

    @Nullable CensusEntry get(Origin member) {
        refresh();
        return entries.get(member);
    }

    /** Returns this member's entry as it wrote it. */
    @Nullable CensusEntry own() {
        refresh();
        return own;
    }

    /** Returns the notes, including those whose entry has been removed. */
    Map<Origin, CensusEntry> notes() {
        refresh();
        return notes;
    }

    /** Returns the entries of the members that have not restarted and are not present, with the status seen here. */
    List<CensusEntry> absent() {
        refresh();
        return absent;
    }

    @SuppressWarnings("ReferenceEquality") // the tree is replaced when it changes
    private void refresh() {
        SortedTree<Siblings> current = store.get();
        if (current != decoded) {
            decoded = current;
            isCurrent = false;
            entries.clear();
            notes.clear();
            current.iterator(null).forEachRemaining(stored -> {
                CensusEntry entry = merge(stored.getKey(), stored.getValue());
                if (entry != null) {
                    (CensusEntry.isNote(stored.getKey()) ? notes : entries).put(entry.member(), entry);
                }
            });
            isMarked = current.get(MAJORITY_MARK) != null;
            own = entries.get(self);
            notes.forEach((member, note) -> entries.computeIfPresent(member, (same, entry) -> entry.with(note)));
        }
        if (!isCurrent) {
            isCurrent = true;
            version++;
            absent.clear();
            entries.values().stream()
                    .filter(entry -> !writers.isRunning(entry.member().id()) && !isPredecessor(entry))
                    .filter(entry -> !entry.counts() || !isResumed(entry))
                    .forEach(entry -> absent.add(observed(entry)));
            Set<Origin> listed = entries.values().stream()
                    .filter(entry -> (entry.member().equals(self) && entry.status() == Status.LEFT)
                            ? entry.isVoter()
                            : entry.counts() && !hasPeerLeft(entry.member()))
                    .map(CensusEntry::member)
                    .collect(Collectors.toSet());
            voters = new VoterSet(listed, 0);
        }
    }

    private boolean hasPeerLeft(Origin member) {
        return !member.equals(self) && dead.hasLeft(member);
    }

    private boolean isResumed(CensusEntry earlier) {
        return writers.members().stream()
                .map(entries::get)
                .anyMatch(entry -> entry != null && entry.continues(earlier));
    }

    /** A replacement wins over concurrent writes, and then a suspension, because the side that made it has counted on it. */
    private static @Nullable CensusEntry merge(Bytes key, Siblings values) {
        return values.all().stream()
                .sorted(Comparator.comparing(Sibling::stamp).thenComparing(Sibling::dot))
                .map(value -> CensusEntry.decode(key, value.value()))
                .filter(Objects::nonNull)
                .reduce((earlier, later) -> precedence(earlier) > precedence(later) ? earlier : later)
                .orElse(null);
    }

    private static int precedence(CensusEntry entry) {
        return entry.replacement() != null ? 2 : entry.isSuspended() ? 1 : 0;
    }

    private CensusEntry observed(CensusEntry entry) {
        if (entry.status() != Status.LEFT && dead.hasLeft(entry.member())) {
            return entry.with(Status.LEFT, 0);
        } else if (entry.status() != Status.RUNNING) {
            return entry;
        } else if (dead.all().contains(entry.member()) || entry.storage().directory() == 0) {
            return entry.with(Status.LOST, changedAt);
        }
        return entry.with(Status.MISSING, startedAt);
    }

    /** Returns whether a member has left gracefully, according to its entry or to the membership. */
    boolean hasLeft(Origin member) {
        CensusEntry entry = get(member);
        return dead.hasLeft(member) || (entry != null && entry.status() == Status.LEFT);
    }

    /** Returns whether a member has an entry that meets a condition. */
    boolean is(Origin member, Predicate<CensusEntry> condition) {
        CensusEntry entry = get(member);
        return entry != null && condition.test(entry);
    }

    /** Returns whether a peer has a slot, or is resuming that of its previous run. */
    boolean hasSlot(Origin peer) {
        return is(
                peer,
                entry -> entry.counts()
                        || all().stream().anyMatch(earlier -> earlier.counts() && entry.continues(earlier)));
    }

    /** Returns whether an earlier run of this member meets a condition. */
    boolean hasPredecessor(Predicate<CensusEntry> condition) {
        return all().stream().anyMatch(entry -> isPredecessor(entry) && condition.test(entry));
    }

    /** Returns the voter that is being retired. If there are several after a partition, all members choose the same. */
    @Nullable CensusEntry suspended() {
        return all().stream().filter(CensusEntry::isSuspended).findFirst().orElse(null);
    }

    /** Returns whether an entry is an earlier run with this member's id or directory. */
    boolean isPredecessor(CensusEntry entry) {
        Origin member = entry.member();
        return member.epoch() < self.epoch() && (member.id().equals(self.id()) || sharesDirectory(entry));
    }

    /** Returns whether an absent run is older than this one, and no member has seen it fail. */
    boolean precedesThisRun(CensusEntry entry) {
        return entry.status() == Status.MISSING
                && entry.member().epoch() < self.epoch()
                && !dead.all().contains(entry.member());
    }

    private boolean sharesDirectory(CensusEntry entry) {
        return storage.directory() != 0 && entry.storage().directory() == storage.directory();
    }

    private @Nullable CensusEntry lastRunInDirectory() {
        return all().stream()
                .filter(entry -> sharesDirectory(entry) && !entry.member().equals(self))
                .reduce((one, other) -> one.member().epoch() > other.member().epoch() ? one : other)
                .orElse(null);
    }

    /**
     * Returns whether this member's directory has everything that a voter confirmed from it. A peer that knows of a
     * later run proves that it was rolled back.
     */
    boolean continuesVoter() {
        CensusEntry last = lastRunInDirectory();
        return previousRun != null
                && previousRun.storage().equals(storage)
                && (last == null
                        || last.member().epoch() <= previousRun.member().epoch());
    }

    /** Returns the voter set. A member that has left still lists itself. */
    VoterSet voters() {
        int listed = listedVoters();
        votersBeforeSync = isSyncing.getAsBoolean() ? votersBeforeSync : listed;
        int seen = isInUse() ? Math.min(writers.recentPeak(), listed) : writers.recentPeak();
        int size = Math.max(Math.max(listed, floor()), Math.max(votersBeforeSync, seen));
        voters = size == voters.size() ? voters : new VoterSet(voters.members(), size);
        return voters;
    }

    /** Returns how many members have a slot on record. */
    int listedVoters() {
        refresh();
        return voters.members().size();
    }

    /** Returns whether the absent voters could confirm writes among themselves. */
    boolean mayAbsentBeMajority() {
        return voters().isMajority(count(CensusEntry::counts));
    }

    /** Returns whether a voter was seen to fail, so that it may run behind a partition. */
    boolean hasLostVoter() {
        return count(entry -> entry.counts() && entry.status() == Status.LOST) > 0;
    }

    /** Returns how many voters there were when half became absent, or 0. A deploy of the others must not lower that. */
    int votersBeforeLoss() {
        int left = (int) all().stream().filter(CensusEntry::hasLeftMinority).count();
        return left > 0 && isHalfAbsent() ? listedVoters() + left : 0;
    }

    /** Returns the absent members that hold a slot. */
    List<CensusEntry> absentVoterEntries() {
        return absent().stream().filter(CensusEntry::counts).toList();
    }

    /** Returns whether this run has itself declared a member dead. */
    boolean sawFail(Origin member) {
        return dead.all().contains(member);
    }

    boolean isHalfAbsent() {
        return voters().intersectsEveryMajority(count(CensusEntry::counts));
    }

    /** Returns how many absent members may be the other side of a partition. */
    int absentVoters() {
        int listed = count(CensusEntry::counts);
        int lost = isInUse() ? 0 : dead.all().size();
        return Math.max(listed, Math.min(writers.recentPeak() - writers.present(), listed + lost));
    }

    /** Returns how many members may hold confirmed writes, both present and absent. */
    int holders() {
        return writers.present() + Math.max(absentVoters(), count(CensusEntry::holdsVote));
    }

    /** Returns whether the present members are at most half of the cluster. */
    boolean isMinority() {
        return writers.present()
                < VoterSet.majorityOf(Math.max(writers.expected(), writers.present() + absentVoters()));
    }

    /** Returns how many members that still count, or have only just been missed, may have stored newer state. */
    int missing() {
        return count(entry -> entry.status() == Status.MISSING
                && !entry.isOverdue()
                && (entry.counts() || entry.absentMinutes() == 0));
    }

    boolean mayBeStale() {
        return missing() > 0;
    }

    /**
     * Returns whether this member has a new or restored directory, while absent members may have the stored state.
     *
     * @param hasReadyPeer whether it syncs from a ready peer, which may be of a release without a census
     */
    boolean lacksStoredState(boolean hasReadyPeer) {
        return isUnproven && (all().isEmpty() ? !hasReadyPeer : mayBeStale());
    }

    /**
     * Returns the wall-clock time up to which an absent member may have received and renewed values, or
     * {@link Long#MIN_VALUE}. A majority need not consider the members that it saw fail.
     */
    long renewalHorizon() {
        if (absent().isEmpty()) {
            return Long.MIN_VALUE;
        }
        boolean isMinority = isMinority();
        return absent.stream()
                .filter(entry -> entry.status() == Status.MISSING || (entry.status() == Status.LOST && isMinority))
                .mapToLong(CensusEntry::absentSince)
                .max()
                .orElse(Long.MIN_VALUE);
    }

    private int count(Predicate<CensusEntry> condition) {
        return absent().isEmpty() ? 0 : (int) absent.stream().filter(condition).count();
    }
}
