package dev.grapevine.protocol.stores.quorum;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.frame.BytesWriter;
import dev.grapevine.protocol.step.DirectoryId;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreReader;
import dev.grapevine.protocol.stores.quorum.CensusEntry.Status;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the {@link Census}. Each ready member keeps its own entry, and the oldest one keeps those of the absent
 * members. Both compare the store with what it should hold, so lost and conflicting writes are repaired.
 *
 * <p>An absent voter is retired in two steps. First it is suspended, which is always safe: it counts toward the size, but
 * cannot vote. Its slot goes once a majority has acknowledged that, each member after fetching the confirmed writes.
 */
final class CensusWriter {

    private static final long MINUTE_NANOS = 60_000_000_000L;

    /** How long a silent surplus voter is absent before it is retired, after which its return costs a sync. */
    static final long RETIREMENT_NANOS = 3_000_000_000L;

    /** After a week of running time, an absent member is forgotten. */
    private static final int REMEMBERED_MINUTES = 7 * 24 * 60;

    /** Beyond this many absent members, those that no longer count are forgotten early. */
    private static final int MAX_ABSENT = 1024;

    /** The version of the format, as in an entry. */
    private static final Bytes MARK_VALUE = new BytesWriter().writeByte(1).toBytes();

    private final Origin self;
    private final Census census;
    private final VoterTracker tracker;
    private final ExitDetector exits;
    private final WriterRegistry writers;
    private final Collection<Origin> links;

    /** The writes of the current call by key, of which the last one applies. */
    private final Map<Bytes, Input.Write> writes = new LinkedHashMap<>();

    /** Since when each absent voter has been absent here. */
    private Map<Origin, Long> absentFrom = new HashMap<>();

    private long agedAt;
    private boolean isRetiring;

    CensusWriter(
            Origin self,
            Census census,
            VoterTracker tracker,
            ExitDetector exits,
            WriterRegistry writers,
            Collection<Origin> links,
            Time now) {
        this.self = self;
        this.census = census;
        this.tracker = tracker;
        this.exits = exits;
        this.writers = writers;
        this.links = links;
        this.agedAt = now.nanos();
    }

    /** Returns the writes that are due. */
    List<Input.Write> tick(Time now) {
        if (keepsEntry() && census.lacksMark()) {
            write(Census.MAJORITY_MARK, MARK_VALUE);
        }
        List<Origin> firstVoters = tracker.firstVoters();
        if (!firstVoters.isEmpty()) {
            firstVoters.stream()
                    .map(member -> CensusEntry.running(member, true, DirectoryId.NONE))
                    .forEach(entry -> write(entry.key(), entry.value()));
            return take();
        }
        boolean isNew = tracker.state() == VoterState.RECOVERING && !hasOwnSlot();
        isRetiring = false;
        tracker.evaluate();
        if (!keepsEntry()) {
            return List.of();
        }
        boolean isAging = isAging(now);
        agedAt = isAging ? now.nanos() : agedAt;
        Map<Origin, Long> earlier = absentFrom;
        absentFrom = new HashMap<>();
        census.absentVoterEntries()
                .forEach(entry -> absentFrom.put(entry.member(), earlier.getOrDefault(entry.member(), now.nanos())));
        if (!census.absent().isEmpty() && isOldest(entry -> true)) {
            census.absent().forEach(entry -> maintain(entry, isAging));
            breakTie();
        }
        if (!census.absent().isEmpty() && isOldest(CensusEntry::mayVote)) {
            retireNext(now);
        }
        if (isAging) {
            census.notes().values().stream()
                    .filter(note -> census.get(note.member()) == null)
                    .forEach(this::remove);
        }
        if (tracker.isRestoredCluster() || isTakeoverDue(now)) {
            retireAll();
        }
        boolean hasJustTakenSlot = isNew && tracker.state().hasTakenSlot();
        if (hasJustTakenSlot) {
            replaceAbsentVoter();
        }
        keepOwnEntry();
        return take();
    }

    private boolean keepsEntry() {
        return tracker.isReady() && census.isInUse() && !tracker.hasLeft();
    }

    boolean isAging(Time now) {
        return now.nanos() - agedAt >= MINUTE_NANOS && keepsEntry();
    }

    /** Returns whether this member votes, and no voter is absent or suspended. Syncs and links then change nothing. */
    boolean isSettled() {
        return tracker.votes() && census.absentVoters() == 0 && census.suspended() == null && !census.lacksMark();
    }

    /** Returns the writes that retire all absent voters without a majority, one for each. */
    List<Input.Write> retireAbsent() {
        retireAll();
        return take();
    }

    /** The wait lets the ordinary steps go first, and the survivors exchange what they have. */
    private boolean isTakeoverDue(Time now) {
        return tracker.mayTakeOver()
                && absentFrom.values().stream().allMatch(since -> now.nanos() - since >= RETIREMENT_NANOS);
    }

    private void retireAll() {
        census.absent().stream().filter(CensusEntry::holdsVote).forEach(entry -> put(entry.replacedBy(self)));
    }

    /** Returns whether this member is to retire a voter, for which it needs links to a majority. */
    boolean isRetiring() {
        return isRetiring;
    }

    /**
     * Restores the majority of a cluster that started empty, and has since learned of as many earlier voters from an old
     * directory. One slot fewer leaves all majorities overlapping, and only the younger half may remove it.
     */
    private void breakTie() {
        List<CensusEntry> earlier = census.absentVoterEntries();
        boolean isTied = census.isMajorityUsed()
                && earlier.size() >= census.floor()
                && 2 * earlier.size() == census.listedVoters();
        if (isTied
                && tracker.votes()
                && !census.isRestarted()
                && earlier.stream().allMatch(census::precedesThisRun)) {
            put(earlier.get(0).replacedBy(self));
        }
    }

    private void retireNext(Time now) {
        CensusEntry suspended = census.suspended();
        isRetiring = suspended != null || census.absent().stream().anyMatch(entry -> isDue(entry, now));
        if (!isRetiring || !tracker.mayRetire()) {
            return;
        }
        if (suspended == null) {
            census.absent().stream()
                    .filter(entry -> isDue(entry, now))
                    .findFirst()
                    .ifPresent(entry -> put(entry.withRetirement(retirementId(entry, now))));
        } else if (tracker.policy.mayChangeVoters(census.voters(), voter -> hasAcknowledged(voter, suspended))) {
            put(suspended.replacedBy(self));
        }
    }

    /**
     * Retiring one of the expected voters does not lower the size; it only lets the others restart without it. So it gets
     * a minute to return with its vote, and an hour if it can restart in its directory.
     */
    private boolean isDue(CensusEntry absent, Time now) {
        long absentFor = now.nanos() - absentFrom.getOrDefault(absent.member(), now.nanos());
        if (census.listedVoters() > census.floor()) {
            return absentFor >= RETIREMENT_NANOS
                    || (census.isSelfSizing() && absent.counts() && exits.hasEnded(absent.member()));
        }
        return absentFor >= MINUTE_NANOS && (absent.storage().directory() == 0 || absent.isOverdue());
    }

    /** Differs from that of earlier and concurrent retirements, and is not 0. */
    private long retirementId(CensusEntry entry, Time now) {
        return (census.hash() + entry.member().id().low() + now.nanos()) | 1;
    }

    private boolean hasAcknowledged(Origin voter, CensusEntry suspended) {
        return census.is(voter, entry -> entry.mayVote() && entry.retirement() == suspended.retirement());
    }

    /** Returns the write that records this member's graceful leave. */
    List<Input.Write> leave(Time now) {
        CensusEntry own = census.get(self);
        if (own != null) {
            // A leave that lowers the size leaves no place to which the next run could return.
            boolean keepsPlace = census.listedVoters() <= census.floor();
            boolean mayResume = keepsPlace && (tracker.votes() || isResuming());
            removePredecessors();
            put(CensusEntry.running(self, own.isVoter(), storage(mayResume))
                    .with(Status.LEFT, census.isHalfAbsent() ? now.wallMillis() : 0));
        }
        return take();
    }

    private void keepOwnEntry() {
        if (isResuming()) {
            // The slot stays with the previous run, so that a retirement that this member missed still applies.
            put(CensusEntry.running(self, false, storage(true)));
            return;
        }
        removePredecessors();
        boolean isVoter = tracker.state().hasTakenSlot() || hasOwnSlot();
        CensusEntry own = census.own();
        long acknowledged = tracker.acknowledgedRetirement();
        CensusEntry entry = CensusEntry.running(self, isVoter, storage(tracker.isRecovered()))
                .withRetirement(acknowledged == 0 && own != null ? own.retirement() : acknowledged);
        put(!isVoter && tracker.isReturning() ? entry.replacedBy(self) : entry);
    }

    private boolean isResuming() {
        return tracker.state() == VoterState.RESUMING && !tracker.isReturning();
    }

    private boolean hasOwnSlot() {
        return census.is(self, CensusEntry::counts) || census.hasPredecessor(CensusEntry::counts);
    }

    private void removePredecessors() {
        census.all().stream()
                .filter(entry -> census.isPredecessor(entry) && !writers.isPresent(entry.member()))
                .forEach(this::remove);
    }

    private DirectoryId storage(boolean nextRunMayVote) {
        DirectoryId storage = census.storage();
        return nextRunMayVote ? storage : new DirectoryId(storage.directory(), 0);
    }

    /** Members that start together choose by rank. If they took the same slot, each crash loop would raise the size. */
    private void replaceAbsentVoter() {
        List<CensusEntry> voters = census.absent().stream()
                .filter(entry -> entry.holdsVote() && tracker.mayReplace(entry.member()))
                .sorted(Comparator.comparingInt(CensusEntry::absentMinutes))
                .toList();
        long rank = writers.members().stream()
                .filter(member -> member.compareTo(self) < 0 && !census.hasSlot(member))
                .count();
        if (!voters.isEmpty()) {
            put(voters.get((int) (rank % voters.size())).replacedBy(self));
        }
    }

    private boolean isOldest(Predicate<CensusEntry> among) {
        return census.all().stream()
                .filter(entry -> entry.status() == Status.RUNNING && writers.isPresent(entry.member()))
                .filter(among)
                .noneMatch(other -> Census.OLDEST_FIRST.compare(other.member(), self) < 0);
    }

    private void maintain(CensusEntry absent, boolean isAging) {
        if (!isAging) {
            put(absent);
        } else if (isObsolete(absent)) {
            remove(absent);
        } else {
            // Time alone must not end a vote, or both sides of a long partition would have a majority.
            boolean keepsSlot =
                    absent.counts() && absent.isOverdue() && (census.isMajorityUsed() || !tracker.mayFound());
            put(absent.status() == Status.LEFT || keepsSlot ? absent : absent.aMinuteLater());
        }
    }

    private boolean isObsolete(CensusEntry absent) {
        if (absent.status() == Status.LEFT) {
            // Until it has stopped, a removal would reach its directory.
            return !links.contains(absent.member()) && !(absent.hasLeftMinority() && census.isHalfAbsent());
        }
        // A replacement is kept for as long as the replaced member's own side may count it.
        int minutes = absent.isVoter() ? CensusEntry.COUNTED_MINUTES : 1;
        boolean isOutvoted =
                absent.status() == Status.LOST && absent.absentMinutes() >= minutes && !census.isMinority();
        return !absent.counts()
                && (isOutvoted
                        || absent.absentMinutes() >= REMEMBERED_MINUTES
                        || census.absent().size() > MAX_ABSENT);
    }

    private void put(CensusEntry entry) {
        if (entry.equals(census.get(entry.member()))) {
            return;
        }
        boolean isOwn = entry.member().equals(self);
        write(entry.noteKey(), isOwn ? null : entry.value());
        // A needless write could undo a concurrent removal. But after a suspension, the hash must change.
        boolean rewritesOwnEntry = isOwn && !(entry.equals(census.own()) && census.is(self, CensusEntry::mayVote));
        if (rewritesOwnEntry) {
            write(entry.key(), entry.value());
        }
    }

    private void remove(CensusEntry entry) {
        write(entry.key(), null);
        write(entry.noteKey(), null);
    }

    private void write(Bytes key, @Nullable Bytes value) {
        writes.put(key, new Input.Write(StoreReader.CENSUS, key, value));
    }

    private List<Input.Write> take() {
        List<Input.Write> due = List.copyOf(writes.values());
        writes.clear();
        return due;
    }
}
