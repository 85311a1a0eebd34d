package dev.grapevine.storage.log;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.SyncPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** One start on a directory: what it loaded and reported, and the open directory. */
public final class Start {

    public static final String CLUSTER = "orders";
    static final Origin SELF = new Origin(new MemberId(0, 1), 1000);

    public final StateDirectory directory;
    public final List<StoredState> stores;

    /** The reports of damaged and missing files, and of skipped changes. */
    public final List<String> reports = new ArrayList<>();

    public Start(MemoryDisk disk) {
        this(disk, CLUSTER, SELF, disk.list().hashCode());
    }

    /** The seed determines the salts and the monotonic clock. */
    Start(MemoryDisk disk, String cluster, Origin candidate, long seed) {
        this(disk, cluster, SyncPolicy.ALWAYS, candidate, seed);
    }

    Start(Disk disk, String cluster, SyncPolicy policy, Origin candidate, long seed) {
        StateDirectory.Opened opened = StateDirectory.open(
                disk,
                cluster,
                policy,
                () -> candidate,
                () -> seed * 1_000_000,
                new SplittableRandom(seed),
                new Reporter());
        this.directory = opened.directory();
        this.stores = opened.stores();
    }

    public Map<String, StoreContent> content() {
        return StoreContent.of(stores);
    }

    /** Begins a new log and writes its snapshot. */
    public void snapshot(List<StoredState> state) {
        directory.sync();
        SnapshotWriter snapshot = directory.rotate(state);
        while (!snapshot.writeSlice()) {}
    }

    private final class Reporter implements LoadListener {

        @Override
        public void progress(long bytes, long total) {
            if (bytes > total) {
                reports.add("read " + bytes + " of " + total + " bytes");
            }
        }

        @Override
        public void damaged(String file, long offset) {
            reports.add(file + " at " + offset);
        }

        @Override
        public void missing(String file) {
            reports.add("missing " + file);
        }

        @Override
        public void skipped(long changes) {
            reports.add("skipped " + changes);
        }
    }
}
