package dev.grapevine.protocol.stores;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DirectoryId;
import dev.grapevine.protocol.step.Input;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.CensusEntry.Status;
import dev.grapevine.protocol.stores.replica.WriterRegistry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the {@link Census}. Each ready member keeps its own entry, and the oldest one keeps those of the absent
 * members. Both compare the store with what it should hold, so lost and conflicting writes are repaired.
 */
final class CensusWriter {

    private static final long MINUTE_NANOS = 60_000_000_000L;

    /** A replaced entry that is removed this soon was inherited concurrently, by the next run in its directory. */
    private static final long RACE_NANOS = 10_000_000_000L;

    /** After a week of running time, an absent member is forgotten. */
    private static final int REMEMBERED_MINUTES = 7 * 24 * 60;

    /** Beyond this many absent members, those that no longer count are forgotten early. */
    private static final int MAX_ABSENT = 1024;

    private final Origin self;
    private final Census census;
    private final RecoveryTracker recovery;
    private final WriterRegistry writers;
    private final Collection<Origin> links;

    /** The writes of the current call by key, of which the last one applies. */
    private final Map<Bytes, Input.Write> writes = new LinkedHashMap<>();

    /** Whether this member has had its one chance to take the place of an absent one. */
    private boolean isPlaced;

    private @Nullable Origin replaced;
    private long replacedAt;
    private long agedAt;

    CensusWriter(
            Origin self,
            Census census,
            RecoveryTracker recovery,
            WriterRegistry writers,
            Collection<Origin> links,
            Time now) {
        this.self = self;
        this.census = census;
        this.recovery = recovery;
        this.writers = writers;
        this.links = links;
        this.agedAt = now.nanos();
    }

    /** Returns the writes that are due. */
    List<Input.Write> tick(Time now) {
        if (!recovery.isReady() || !census.isInUse() || recovery.hasLeft()) {
            return List.of();
        }
        boolean isAging = now.nanos() - agedAt >= MINUTE_NANOS;
        agedAt = isAging ? now.nanos() : agedAt;
        if (!census.absent().isEmpty() && isOldest()) {
            census.absent().forEach(entry -> maintain(entry, isAging));
        }
        if (isAging) {
            census.notes().values().stream()
                    .filter(note -> census.get(note.member()) == null)
                    .forEach(this::remove);
        }
        if (recovery.isRestoredCluster()) {
            census.absent().stream().filter(CensusEntry::holdsVote).forEach(entry -> put(entry.replacedBy(self)));
        }
        keepOwnEntry(now);
        return take();
    }

    /** Returns the write that records this member's graceful leave. */
    List<Input.Write> leave() {
        CensusEntry own = census.get(self);
        if (own != null) {
            // A leave that lowers the size leaves no place to which the next run could return.
            boolean keepsPlace = census.voters() <= writers.expected();
            put(CensusEntry.running(self, own.isVoter(), storage(keepsPlace && recovery.votes()))
                    .with(Status.LEFT, 0));
        }
        return take();
    }

    private void keepOwnEntry(Time now) {
        CensusEntry own = census.get(self);
        if (own == null || !own.counts()) {
            isPlaced = false;
            replaced = null;
        } else if (replaced != null && writers.isRunning(replaced.id())) {
            replaced = null; // it has its own place again, which a later absence does not pass to this member
        }
        boolean isVoter = recovery.isRecovered() || (own != null && own.counts());
        for (CensusEntry entry : census.all()) {
            if (census.isPredecessor(entry) && !writers.isPresent(entry.member())) {
                isVoter |= entry.counts();
                isPlaced |= entry.counts();
                remove(entry);
            }
        }
        if (isPlaced ? hasLostPlace(now) : recovery.hasSyncedWithEnough()) {
            isPlaced = true;
            replacedAt = now.nanos();
            replaceAbsentVoter();
        }
        put(CensusEntry.running(self, isVoter, storage(recovery.isRecovered())));
    }

    private DirectoryId storage(boolean nextRunMayVote) {
        DirectoryId storage = census.storage();
        return nextRunMayVote ? storage : new DirectoryId(storage.directory(), 0);
    }

    /** Returns whether a concurrent write, such as another new member's, has undone this member's replacement. */
    private boolean hasLostPlace(Time now) {
        if (replaced == null) {
            return false;
        }
        CensusEntry taken = census.get(replaced);
        return taken == null
                ? now.nanos() - replacedAt < RACE_NANOS
                : taken.status() != Status.RUNNING && !self.equals(taken.replacement());
    }

    private void replaceAbsentVoter() {
        replaced = null;
        census.absent().stream()
                .filter(CensusEntry::holdsVote)
                .min(Comparator.comparingInt(CensusEntry::absentMinutes))
                .ifPresent(entry -> {
                    replaced = entry.member();
                    put(entry.replacedBy(self));
                    recovery.replacing();
                });
    }

    private boolean isOldest() {
        return census.all().stream()
                .filter(entry -> entry.status() == Status.RUNNING && writers.isPresent(entry.member()))
                .map(CensusEntry::member)
                .noneMatch(other ->
                        other.epoch() < self.epoch() || (other.epoch() == self.epoch() && other.compareTo(self) < 0));
    }

    private void maintain(CensusEntry absent, boolean isAging) {
        if (!isAging) {
            put(absent);
        } else if (isObsolete(absent)) {
            remove(absent);
        } else {
            put(absent.status() == Status.LEFT ? absent : absent.aMinuteLater());
        }
    }

    private boolean isObsolete(CensusEntry absent) {
        if (absent.status() == Status.LEFT) {
            return !links.contains(absent.member()); // until it has stopped, a removal would reach its directory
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
        if (isOwn) {
            write(entry.key(), entry.value());
        }
    }

    private void remove(CensusEntry entry) {
        write(entry.key(), null);
        write(entry.noteKey(), null);
    }

    private void write(Bytes key, @Nullable Bytes value) {
        writes.put(key, new Input.Write(Census.STORE, key, value));
    }

    private List<Input.Write> take() {
        List<Input.Write> due = writes.isEmpty() ? List.of() : new ArrayList<>(writes.values());
        writes.clear();
        return due;
    }
}
