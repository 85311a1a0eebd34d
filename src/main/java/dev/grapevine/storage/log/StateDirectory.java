package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.JournalEntry;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.Disk;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.log.FileHeader.LogEnd;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's locked directory, with the log that it appends to. Methods block unless they say otherwise, are called by one
 * thread at a time, and throw {@link StorageException}. After a failure only {@link #rebuild} makes the log usable
 * again, because the kernel may have dropped pages that a later sync would report as written.
 */
public final class StateDirectory {

    /** Below this size of the log, a snapshot is not worth its syncs. */
    private static final long MIN_LOG_BYTES = 16 << 20;

    /** Each start begins a log, and this many cause a snapshot. */
    private static final int MAX_LOGS = 16;

    /** With a log of a quarter of the snapshot, two generations take less than three times the state. */
    private static final int SNAPSHOT_TO_LOG = 4;

    /** About the bytes that an entry takes in a snapshot besides its key and value. */
    private static final int ENTRY_BYTES = 20;

    private static final int MAX_EPOCH_JUMP = 1 << 20;

    /** A directory that is ready for writing, and the stores that it held. */
    public record Opened(StateDirectory directory, List<StoredState> stores) {}

    private final DiskAccess disk;
    private final String location;
    private final String cluster;
    private final Origin self;
    private final RandomGenerator random;
    private final FileTable files;
    private volatile List<String> damaged;
    private LogWriter log;
    private long generation;
    private boolean needsSnapshot;
    private boolean needsLock;

    private StateDirectory(
            DiskAccess disk, String cluster, Origin self, RandomGenerator random, DirectoryLoader.Content content) {
        this.disk = disk;
        this.location = disk.locate(DiskAccess.DIRECTORY);
        this.cluster = cluster;
        this.self = self;
        this.random = random;
        this.files = new FileTable(disk, content.files(), content.base());
        this.damaged = content.damaged();
        this.needsSnapshot = content.hasHoles() || hasShrunk(content.stores(), files.snapshotBytes());
        this.generation = files.nextGeneration();
        this.log = createLog(content.tail());
    }

    /**
     * Locks and loads a directory, and records this run's epoch on disk.
     *
     * @param candidate supplies the origin that this run would have without storage
     * @param random used only by this directory
     */
    public static Opened open(
            Disk disk,
            String cluster,
            Supplier<Origin> candidate,
            LongSupplier nanos,
            RandomGenerator random,
            LoadListener listener) {
        DiskAccess access = new DiskAccess(disk);
        access.run("use the storage directory", DiskAccess.DIRECTORY, disk::lock);
        boolean isOpen = false;
        try {
            DirectoryLoader.Content content = new DirectoryLoader(access, cluster, listener).load();
            Origin self = successor(candidate.get(), content, nanos.getAsLong());
            Opened opened = new Opened(new StateDirectory(access, cluster, self, random, content), content.stores());
            isOpen = true;
            return opened;
        } finally {
            if (!isOpen) {
                access.run("unlock", DiskAccess.DIRECTORY, disk::unlock);
            }
        }
    }

    /**
     * Raises the epoch above the stored ones. The directory may be a backup, from which an earlier run has taken the
     * next epoch already. So if the id was used before, the monotonic clock determines the step: it differs between
     * such runs, and on one machine it nearly always orders them.
     */
    private static Origin successor(Origin candidate, DirectoryLoader.Content content, long nanos) {
        Stream<Origin> inContexts = content.stores().stream()
                .flatMap(stored -> DotSet.of(stored.state().context()).named().stream());
        long own = Stream.concat(content.writers().stream(), inContexts)
                .filter(origin -> origin.id().equals(candidate.id()))
                .mapToLong(Origin::epoch)
                .max()
                .orElse(0);
        long last = content.writers().stream().mapToLong(Origin::epoch).reduce(own, Math::max);
        if (candidate.epoch() > last) {
            return candidate;
        }
        return new Origin(
                candidate.id(), last + 1 + (own == 0 ? 0 : Math.floorMod(nanos / 1_000_000 - last, MAX_EPOCH_JUMP)));
    }

    /** Returns whether earlier runs have removed much of what the snapshot holds. */
    private static boolean hasShrunk(List<StoredState> stores, long snapshotBytes) {
        long freed = snapshotBytes;
        for (StoredState stored : stores) {
            Iterator<Map.Entry<Bytes, Siblings>> entries =
                    stored.state().entries().iterator(null);
            while (entries.hasNext() && isWorthASnapshot(freed, snapshotBytes)) {
                Map.Entry<Bytes, Siblings> entry = entries.next();
                freed -= ENTRY_BYTES
                        + entry.getKey().length()
                        + entry.getValue().winner().value().length();
            }
        }
        return isWorthASnapshot(freed, snapshotBytes);
    }

    private static boolean isWorthASnapshot(long garbage, long snapshotBytes) {
        return garbage >= Math.max(MIN_LOG_BYTES, snapshotBytes / SNAPSHOT_TO_LOG);
    }

    /**
     * Creates the log that continues another. The unsynced tail of that one moves here: after a failed sync it can be
     * in the page cache although it will never reach the disk.
     */
    private LogWriter createLog(DirectoryLoader.@Nullable Tail previous) {
        LogWriter created = new LogWriter(disk, new FileName(generation, true, random.nextInt(), ""));
        try {
            created.begin(new FileHeader(
                    cluster,
                    self,
                    previous == null ? LogEnd.NONE : new LogEnd(previous.log().salt(), previous.from())));
            if (previous != null && previous.to() > previous.from()) {
                copy(previous, created.file());
            }
            created.sync();
            created.file().commit(files);
        } catch (RuntimeException failure) {
            created.file().close();
            files.discard(created.file().name());
            throw failure;
        }
        return created;
    }

    private void copy(DirectoryLoader.Tail tail, BlockWriter target) {
        try (BlockReader blocks = new BlockReader(disk, tail.log(), tail.to())) {
            blocks.seek(tail.from());
            while (blocks.offset() < tail.to()) {
                boolean isHeader = blocks.offset() == 0;
                ByteBuffer payload = blocks.read();
                if (payload == null) {
                    throw new StorageException(
                            "Cannot load " + disk.locate(tail.log()) + ": it has changed meanwhile", null);
                } else if (!isHeader && payload.hasRemaining()) {
                    target.copyBlock(payload);
                }
            }
        }
    }

    private LogWriter nextLog() {
        BlockWriter last = log.file();
        return createLog(new DirectoryLoader.Tail(last.name(), last.synced(), last.synced()));
    }

    /** Returns the origin of this run. Does not block. */
    public Origin self() {
        return self;
    }

    /** Returns the directory's path. Does not block. */
    public String location() {
        return location;
    }

    /** Returns the paths of the damaged and missing files. Does not block. */
    public List<String> damagedFiles() {
        return damaged;
    }

    /** Returns the size of the logs and snapshots. Thread-safe, and does not block. */
    public long diskBytes() {
        return files.totalBytes();
    }

    /** Returns whether a snapshot would save enough space or loading time. Does not block. */
    public boolean isSnapshotDue() {
        long snapshot = files.snapshotBytes();
        long garbage = Math.max(files.logBytes(), log.freed());
        return needsSnapshot
                || isWorthASnapshot(garbage, snapshot)
                || files.logs() > MAX_LOGS
                || files.fallbackSnapshotBytes() >= Math.max(MIN_LOG_BYTES, 2 * snapshot); // the state has shrunk
    }

    /** Fails if a file has been deleted, which appending to it would not reveal. */
    public void verify() {
        List<FileName> needed = files.needed();
        needsLock = true; // if the listing fails, the directory is gone with its lock file
        List<String> present = disk.get("list", DiskAccess.DIRECTORY, disk.disk()::list);
        for (FileName name : needed) {
            if (!present.contains(name.toString())) {
                throw new StorageException("Cannot find " + disk.locate(name) + ": it was deleted while in use", null);
            }
        }
        needsLock = false;
        List<String> paths = present.stream().map(disk::locate).toList();
        damaged = damaged.stream()
                .filter(path -> !path.endsWith(FileName.DAMAGED) || paths.contains(path))
                .toList();
    }

    public void append(List<JournalEntry> entries) {
        log.append(entries);
        files.resize(log.file().name(), log.file().length());
    }

    public void sync() {
        log.sync();
        files.resize(log.file().name(), log.file().length());
    }

    /**
     * Begins a new log after a synced one.
     *
     * @param stores the state after the last entry
     * @return the snapshot of that state, which another thread may write
     */
    public SnapshotWriter rotate(List<StoredState> stores) {
        SnapshotWriter snapshot = nextSnapshot(stores);
        log = nextLog();
        return snapshot;
    }

    /** Writes a snapshot in place of entries that never reached the log, begins a new log, and returns the snapshot's size. */
    public long rebuild(List<StoredState> stores) {
        if (needsLock) {
            disk.run("unlock", DiskAccess.DIRECTORY, disk.disk()::unlock);
            disk.run("use the storage directory", DiskAccess.DIRECTORY, disk.disk()::lock);
            needsLock = false;
        }
        SnapshotWriter snapshot = nextSnapshot(stores);
        try {
            while (!snapshot.writeSlice()) {}
        } finally {
            snapshot.abort();
        }
        log = nextLog();
        return snapshot.length();
    }

    private SnapshotWriter nextSnapshot(List<StoredState> stores) {
        log.file().close();
        generation++;
        needsSnapshot = false;
        FileName name = new FileName(generation, false, random.nextInt(), "");
        return new SnapshotWriter(disk, files, name, new FileHeader(cluster, self, LogEnd.NONE), stores);
    }

    /** Closes the log without syncing it, and releases the lock. */
    public void close() {
        log.file().close();
        disk.run("unlock", DiskAccess.DIRECTORY, disk.disk()::unlock);
    }
}
