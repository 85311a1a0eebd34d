package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.CausalContext;
import dev.grapevine.crdt.DotMap;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.crdt.SortedTree;
import dev.grapevine.protocol.step.StoredState;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Writes one snapshot in slices, so that it can be paced and cancelled. Used by one thread at a time. */
public final class SnapshotWriter {

    private static final int SLICE_BYTES = 128 << 10;

    /** Limits the dirty pages, which would delay the syncs of the log. */
    private static final int SYNC_BYTES = 8 << 20;

    private record Output(BlockWriter blocks, RecordWriter records) {}

    private record Commit(long rootHash, long emptiedAt, CausalContext context) {}

    private final DiskAccess disk;
    private final FileTable files;
    private final FileName name;
    private final FileHeader header;
    private final Queue<StoredState> stores;
    private @Nullable Output output;
    private @Nullable Commit commit;

    /** The rest of the current store. Written entries are released, since the node may have replaced their values. */
    private SortedTree<Siblings> unwritten = DotMap.NOTHING;

    private long length;

    SnapshotWriter(DiskAccess disk, FileTable files, FileName name, FileHeader header, List<StoredState> stores) {
        this.disk = disk;
        this.files = files;
        this.name = name;
        this.header = header;
        this.stores = new ArrayDeque<>(stores);
    }

    /** Returns the bytes written so far. */
    public long length() {
        return length;
    }

    /** Writes the next slice, and returns whether the snapshot is on disk. After a failure, call {@link #abort}. */
    public boolean writeSlice() {
        Output out = output == null ? create() : output;
        boolean hasMore = true;
        while (hasMore && fitsSlice(out)) {
            hasMore = writeRecords(out);
        }
        length = out.blocks.length();
        files.resize(out.blocks.name(), length);
        if (!hasMore || length - out.blocks.synced() >= SYNC_BYTES) {
            out.blocks.sync();
        }
        if (!hasMore) {
            out.blocks.close();
            out.blocks.commit(files);
            files.rebase(name);
            output = null;
        }
        return !hasMore;
    }

    /** Writes the whole snapshot or leaves nothing of it, and returns its size. */
    long writeAll() {
        try {
            while (!writeSlice()) {}
            return length;
        } finally {
            abort();
        }
    }

    private Output create() {
        files.deleteFallback();
        BlockWriter blocks = new BlockWriter(disk, name);
        Output created = new Output(blocks, new RecordWriter(blocks));
        output = created;
        created.records.header(header);
        return created;
    }

    private boolean fitsSlice(Output out) {
        return out.blocks.length() - length < SLICE_BYTES;
    }

    private boolean writeRecords(Output out) {
        RecordWriter records = out.records;
        if (unwritten.size() > 0) {
            // An iterator's garbage would cause collections, which pause the event loop.
            int written = unwritten.visit(0, (key, siblings) -> {
                records.entry(Bytes.wrap(key), siblings);
                return fitsSlice(out);
            });
            unwritten = unwritten.without(0, written);
        } else if (commit != null) {
            records.commit(commit.rootHash, commit.emptiedAt, commit.context);
            commit = null;
        } else if (!stores.isEmpty()) {
            StoredState next = stores.remove();
            records.begin(next.store(), true);
            unwritten = next.state().entries();
            commit = new Commit(unwritten.sum(), next.emptiedAt(), next.state().context());
        } else {
            records.end();
            return false;
        }
        return true;
    }

    /** Deletes an unfinished snapshot. */
    public void abort() {
        if (output != null) {
            output.blocks.close();
            files.discard(output.blocks.name());
            output = null;
        }
    }
}
