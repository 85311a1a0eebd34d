package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.step.StoredState;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes one snapshot in slices, so that it can be paced and cancelled. Used by one thread at a time. */
public final class SnapshotWriter {

    private static final int SLICE_BYTES = 128 << 10;

    /** Limits the dirty pages, which would delay the syncs of the log. */
    private static final int SYNC_BYTES = 8 << 20;

    private record Output(BlockWriter blocks, RecordWriter records) {}

    private final DiskAccess disk;
    private final FileTable files;
    private final FileName name;
    private final FileHeader header;
    private final Iterator<StoredState> stores;
    private @Nullable Output output;
    private @Nullable StoredState store;
    /** The index of the next entry of {@link #store}. */
    private int index;

    private long length;

    SnapshotWriter(DiskAccess disk, FileTable files, FileName name, FileHeader header, List<StoredState> stores) {
        this.disk = disk;
        this.files = files;
        this.name = name;
        this.header = header;
        this.stores = stores.iterator();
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
        if (store != null && index < store.state().entries().size()) {
            // An iterator's garbage would cause collections, which pause the event loop.
            index = store.state().entries().visit(index, (key, siblings) -> {
                records.entry(Bytes.wrap(key), siblings);
                return fitsSlice(out);
            });
        } else if (store != null) {
            records.commit(store);
            store = null;
        } else if (stores.hasNext()) {
            StoredState next = stores.next();
            records.begin(next.store(), true);
            index = 0;
            store = next;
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
