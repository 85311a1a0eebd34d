package dev.grapevine.protocol.stores.replica;

import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Effects;
import dev.grapevine.protocol.step.JournalEntry;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects the changes of all stores for a node with storage, and tracks how many of them are on disk. A position is
 * the number of entries recorded so far.
 */
public final class Journal {

    private List<JournalEntry> entries = new ArrayList<>();
    private boolean enabled;
    private boolean confirmsOnDisk;
    private boolean isWorking;
    private long position;
    private long synced;

    /** Starts recording; {@code onDisk} is whether this member confirms only what is on its disk. */
    public void enable(boolean onDisk) {
        enabled = true;
        confirmsOnDisk = onDisk;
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
            position++;
        }
    }

    /** Emits the entries of this step. */
    public void flush(Effects out) {
        if (!entries.isEmpty()) {
            out.add(new Effect.Journaled(entries, position));
            entries = new ArrayList<>();
        }
    }

    public long position() {
        return position;
    }

    public void synced(long upTo) {
        synced = upTo;
    }

    /** Returns whether this member may confirm the changes up to a position. */
    public boolean isConfirmable(long upTo) {
        return !confirmsOnDisk || upTo <= synced;
    }
}
