package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.Sibling;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.membership.MemberStatus;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DirectoryId;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.CensusEntry.Status;
import dev.grapevine.protocol.stores.replica.DeadMembers;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tells what this member cannot know: which members hold state, and are absent. The size of a majority, the right to
 * vote, the readiness of an empty member and the removal of expired values all follow from that.
 *
 * <p>It reads a replicated store with an entry for each run of a member, which {@link CensusWriter} maintains. The store
 * is persisted like any other, so a directory names the members that outlived it (Skeen, "Determining the Last Process
 * to Fail", 1985).
 */
public final class Census {

    /** The name of the store. */
    public static final String STORE = "grapevine.replicas";

    private final Origin self;
    private final WriterRegistry writers;
    private final DeadMembers dead;
    private final Supplier<SortedTree<Siblings>> store;
    private final BooleanSupplier isSyncing;
    private final long startedAt;
    private final Map<Origin, CensusEntry> entries = new TreeMap<>();
    private final Map<Origin, CensusEntry> notes = new TreeMap<>();
    private final List<CensusEntry> absent = new ArrayList<>();

    /** The lost members that had no vote on record. Their entries may not have arrived, or they run an older release. */
    private final Set<Origin> unlisted = new HashSet<>();

    private @Nullable SortedTree<Siblings> decoded;
    private boolean isCurrent;
    private int voters;
    private long changedAt;
    private DirectoryId storage = DirectoryId.NONE;
    private boolean isCopy;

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

    void memberChanged(Origin member, MemberStatus status, Time now) {
        isCurrent = false;
        changedAt = now.wallMillis();
        if (status == MemberStatus.DEAD) {
            CensusEntry entry = get(member);
            if (entry == null || !entry.isVoter()) {
                unlisted.add(member);
            }
        }
        unlisted.retainAll(dead.all());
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
        return writers.expected() > 0 || storage.directory() != 0 || !all().isEmpty();
    }

    /** Returns a hash of all entries; 0 if there are none. */
    long hash() {
        return store.get().sum();
    }

    Collection<CensusEntry> all() {
        refresh();
        return entries.values();
    }

    @Nullable CensusEntry get(Origin member) {
        refresh();
        return entries.get(member);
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
            notes.forEach((member, note) -> entries.computeIfPresent(member, (same, entry) -> entry.with(note)));
        }
        if (!isCurrent) {
            isCurrent = true;
            absent.clear();
            entries.values().stream()
                    .filter(entry -> !writers.isRunning(entry.member().id()) && !isPredecessor(entry))
                    .forEach(entry -> absent.add(observed(entry)));
            voters = (int) entries.values().stream()
                    .filter(entry -> entry.member().equals(self)
                            ? entry.isVoter()
                            : entry.counts() && !dead.hasLeft(entry.member()))
                    .count();
        }
    }

    /** A replacement wins over concurrent writes, because the side that made it has counted on it. */
    private static @Nullable CensusEntry merge(Bytes key, Siblings values) {
        return values.all().stream()
                .sorted(Comparator.comparing(Sibling::stamp).thenComparing(Sibling::dot))
                .map(value -> CensusEntry.decode(key, value.value()))
                .filter(Objects::nonNull)
                .reduce((earlier, later) ->
                        earlier.replacement() != null && later.replacement() == null ? earlier : later)
                .orElse(null);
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

    /** Returns whether a member has an entry that gives it a vote. */
    boolean counts(Origin member) {
        CensusEntry entry = get(member);
        return entry != null && entry.counts();
    }

    /** Returns whether a member's entry denies it the vote that it may have had. */
    boolean hasLostVote(Origin member) {
        CensusEntry entry = get(member);
        return entry != null && !entry.counts();
    }

    /** Returns whether an earlier run of this member still counts. */
    boolean inheritsVote() {
        return all().stream().anyMatch(entry -> isPredecessor(entry) && entry.counts());
    }

    /** Returns whether an entry is an earlier run with this member's id or directory. */
    boolean isPredecessor(CensusEntry entry) {
        Origin member = entry.member();
        return member.epoch() < self.epoch() && (member.id().equals(self.id()) || sharesDirectory(entry));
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

    /**
     * Returns the size from which a majority is computed: the most members that ran together recently, less the others
     * that have left gracefully, and at least the expected number.
     */
    int size() {
        return Math.max(writers.expected(), learnedSize());
    }

    /** Returns the size without the floor of the expected number. */
    int learnedSize() {
        refresh();
        int listed = Math.max(voters, writers.present());
        // The news of a leave must not lower the size ahead of the state that the member handed over.
        int seen = isSyncing.getAsBoolean()
                ? writers.recentPeak()
                : Math.min(writers.recentPeak(), listed + unlisted.size());
        return Math.max(listed, seen);
    }

    /** Returns how many members have a vote on record. */
    int voters() {
        refresh();
        return voters;
    }

    /** Returns whether every member that was seen here, present or lost, has a vote on record or has left. */
    boolean knowsOnlyVoters() {
        long listed = all().stream()
                .filter(entry -> writers.isPresent(entry.member()) && (entry.counts() || entry.status() == Status.LEFT))
                .count();
        return listed == writers.present() && unlisted.isEmpty();
    }

    /** Returns whether the absent voters could confirm writes among themselves. */
    boolean mayAbsentBeMajority() {
        return 2 * count(CensusEntry::counts) > Math.max(writers.expected(), voters);
    }

    /** Returns how many absent members may be the other side of a partition. */
    int absentVoters() {
        int listed = count(CensusEntry::counts);
        return Math.max(listed, Math.min(writers.recentPeak() - writers.present(), listed + unlisted.size()));
    }

    /** Returns how many members may hold confirmed writes, both present and absent. */
    int holders() {
        return Math.max(writers.known(), writers.present() + count(CensusEntry::holdsVote));
    }

    /** Returns whether the present members are at most half of the cluster. */
    boolean isMinority() {
        return 2 * writers.present() <= Math.max(writers.expected(), writers.present() + absentVoters());
    }

    /** Returns how many members that still count, or have only just been missed, may have stored newer state. */
    int missing() {
        return count(entry -> entry.status() == Status.MISSING && (entry.counts() || entry.absentMinutes() == 0));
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
        boolean isMinority = !absent().isEmpty() && isMinority();
        return absent.stream()
                .filter(entry -> entry.status() == Status.MISSING || (entry.status() == Status.LOST && isMinority))
                .mapToLong(CensusEntry::absentSince)
                .max()
                .orElse(Long.MIN_VALUE);
    }

    private int count(Predicate<CensusEntry> condition) {
        return (int) absent().stream().filter(condition).count();
    }
}
