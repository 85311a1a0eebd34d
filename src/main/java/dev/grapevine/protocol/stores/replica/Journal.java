package dev.grapevine.protocol.stores.replica;

import dev.grapevine.protocol.frame.Durability;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.Input.Restore.Syncing;
import dev.grapevine.protocol.step.JournalEntry;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the changes of all stores for a node with storage, and tracks how many of them are on disk. A position is
 * the number of entries recorded so far.
 */
public final class Journal {

    private static final int SLOTS = 1024;

    private List<JournalEntry> entries = new ArrayList<>();
    private boolean enabled;
    private Syncing syncing = Syncing.IN_BACKGROUND;
    private boolean isWorking;
    private long position;
    private long synced;

    /** The position of each store's last entry, by the hash of its name. A collision costs at most a sync. */
    private long[] lastEntries = new long[1];

    /** The highest position for which a sync was requested, and that which has been passed on as an effect. */
    private long requested;

    private long emitted;

    /** Starts recording. */
    public void enable(Syncing syncing) {
        this.enabled = true;
        this.syncing = syncing;
        // Under ALWAYS a vote covers all stores, because the member resumes it after a crash.
        this.lastEntries = new long[syncing == Syncing.ON_REQUEST ? SLOTS : 1];
    }

    public boolean isEnabled() {
        return enabled;
    }

    public void setWorking(boolean isWorking) {
        this.isWorking = isWorking;
    }

    /** Returns whether there is a disk that takes the entries. */
    public boolean isWorking() {
        return isWorking;
    }

    public void add(JournalEntry entry) {
        if (enabled) {
            entries.add(entry);
            lastEntries[slot(entry.store())] = ++position;
        }
    }

    private int slot(String store) {
        return store.hashCode() & (lastEntries.length - 1);
    }

    /** Emits the entries of this step, and its request for a sync. */
    public void flush(Effects out) {
        if (!entries.isEmpty()) {
            out.add(new Effect.Journaled(entries, position));
            entries = new ArrayList<>();
        }
        if (requested > emitted) {
            emitted = requested;
            out.add(new Effect.SyncRequested(requested));
        }
    }

    /** Returns a position that covers all changes of a store. */
    public long position(String store) {
        return lastEntries[slot(store)];
    }

    public void synced(long upTo) {
        synced = upTo;
    }

    /** Returns whether this member may confirm the changes up to a position. */
    public boolean isConfirmable(long upTo) {
        return syncing != Syncing.ALWAYS || upTo <= synced;
    }

    /** Returns what this member reports about the changes up to a position. */
    public Durability durability(long upTo) {
        if (syncing != Syncing.ON_REQUEST) {
            return Durability.UNREPORTED;
        }
        return upTo <= synced ? Durability.SYNCED : isWorking ? Durability.UNSYNCED : Durability.FAILED;
    }

    /** Has the changes up to a position forced to disk, if this member syncs on request. */
    public void requestSync(long upTo) {
        if (durability(upTo) == Durability.UNSYNCED) {
            requested = Math.max(requested, upTo);
        }
    }
}
