package dev.grapevine.storage.log;

import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.JournalEntry;
import dev.grapevine.protocol.step.StoredState;
import java.util.List;

/** Appends journal entries to one log. */
final class LogWriter {

    private final BlockWriter blocks;
    private final RecordWriter records;
    private long freed;

    LogWriter(DiskAccess disk, FileName name) {
        this.blocks = new BlockWriter(disk, name);
        this.records = new RecordWriter(blocks);
    }

    BlockWriter file() {
        return blocks;
    }

    /** Returns the approximate bytes by which this log has shrunk the state. */
    long freed() {
        return freed;
    }

    void begin(FileHeader header) {
        records.header(header);
    }

    void append(List<JournalEntry> entries) {
        blocks.checkLength();
        for (JournalEntry entry : entries) {
            if (entry instanceof JournalEntry.Applied applied) {
                records.operation(applied.store(), applied.operation());
                freed += applied.freed();
            } else if (entry instanceof JournalEntry.Replaced replaced) {
                append(replaced.before(), replaced.after());
            }
        }
        records.flush();
    }

    private void append(SortedTree<Siblings> before, StoredState after) {
        records.begin(after.store(), before.size() == 0);
        after.state().entries().changesSince(before).forEachRemaining(change -> {
            records.entry(change.key(), change.after());
            Siblings now = change.after();
            freed += JournalEntry.freed(
                    change.key(),
                    change.before(),
                    now == null ? null : now.winner().value());
        });
        records.commit(after);
    }

    /** Syncs the log, and appends an empty block that says so: damage before it is then not mistaken for a torn tail. */
    void sync() {
        blocks.sync();
        blocks.endBlock();
    }
}
