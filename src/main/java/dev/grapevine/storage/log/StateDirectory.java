package dev.grapevine.storage.log;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.crdt.DotSet;
import dev.grapevine.crdt.Siblings;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.DirectoryId;
import dev.grapevine.protocol.step.JournalEntry;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.FileHeader.LogEnd;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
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

    /**
     * An open directory, and the stores that it held.
     *
     * @param uncleanRun the previous run if it did not finish writing
     */
    public record Opened(
            StateDirectory directory,
            List<StoredState> stores,
            @Nullable Origin uncleanRun) {}

    private final DiskAccess disk;
    private final String location;
    private final String cluster;
    private final Origin self;
    private final RandomGenerator random;
    private final FileTable files;
    private volatile List<String> damaged;
    private RunRecord record;
    /** Null until a rebuild if the start has failed to write. */
    private @Nullable LogWriter log;

    private @Nullable StorageException startFailure;
    private long generation;
    private boolean needsSnapshot;

    private StateDirectory(
            DiskAccess disk,
            String cluster,
            RunRecord record,
            RandomGenerator random,
            DirectoryLoader.Content content) {
        this.disk = disk;
        this.location = disk.locate(DiskAccess.DIRECTORY);
        this.cluster = cluster;
        this.self = record.run();
        this.record = record;
        this.random = random;
        this.files = new FileTable(disk, content.files(), content.base());
        this.damaged = content.damaged();
        this.needsSnapshot = content.hasHoles() || hasShrunk(content.stores(), files.snapshotBytes());
        this.generation = files.nextGeneration();
        this.startFailure = content.writeFailure();
        writeRecord(false);
        try {
            if (startFailure == null) {
                this.log = createLog(content.tail());
                recordPosition();
            }
        } catch (StorageException failure) {
            this.startFailure = failure;
        }
    }

    /**
     * Locks and loads a directory, and records this run's epoch on disk. A directory that is full is opened too; see
     * {@link #startFailure}.
     *
     * @param candidate supplies the origin that this run would have without storage
     * @param random used only by this directory
     */
    public static Opened open(
            Disk disk,
            String cluster,
            SyncPolicy policy,
            Supplier<Origin> candidate,
            LongSupplier nanos,
            RandomGenerator random,
            LoadListener listener) {
        DiskAccess access = new DiskAccess(disk);
        access.run("use the storage directory", DiskAccess.DIRECTORY, disk::lock);
        boolean isOpen = false;
        try {
            RunRecord previous = RunRecord.decode(access.get("identify", DiskAccess.DIRECTORY, disk::readIdentity));
            DirectoryLoader.Content content =
                    new DirectoryLoader(access, cluster, RunRecord.reachedBy(previous), listener).load();
            long now = nanos.getAsLong();
            Origin self = successor(candidate.get(), content, previous, now);
            // The epoch and the clock keep equally seeded runs apart.
            RandomGenerator ids = new SplittableRandom(random.nextLong() ^ self.epoch() ^ Long.reverse(now));
            RunRecord record = new RunRecord(
                    RunRecord.identify(previous, content, ids), self, policy == SyncPolicy.ALWAYS, content.synced());
            Origin unclean = previous == null || access.get("identify", DiskAccess.DIRECTORY, disk::isIdentityFinal)
                    ? null
                    : previous.run();
            Opened opened =
                    new Opened(new StateDirectory(access, cluster, record, random, content), content.stores(), unclean);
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
    private static Origin successor(
            Origin candidate, DirectoryLoader.Content content, @Nullable RunRecord previous, long nanos) {
        List<Origin> runs = Stream.concat(
                        content.writers().stream(), Stream.ofNullable(previous).map(RunRecord::run))
                .toList();
        Stream<Origin> inContexts = content.stores().stream()
                .flatMap(stored -> DotSet.of(stored.state().context()).named().stream());
        long own = Stream.concat(runs.stream(), inContexts)
                .filter(origin -> origin.id().equals(candidate.id()))
                .mapToLong(Origin::epoch)
                .max()
                .orElse(0);
        long last = runs.stream().mapToLong(Origin::epoch).reduce(own, Math::max);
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
                    previous == null
                            ? withoutPreviousLog()
                            : new LogEnd(previous.log().salt(), previous.from())));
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

    private LogEnd withoutPreviousLog() {
        return files.isBasedOnBackup() ? LogEnd.NONE : LogEnd.NO_BACKUP;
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
        if (log == null) {
            return createLog(null);
        }
        BlockWriter last = log.file();
        return createLog(new DirectoryLoader.Tail(last.name(), last.synced(), last.synced()));
    }

    /** Returns the origin of this run. Does not block. */
    public Origin self() {
        return self;
    }

    /** Returns the identity that the directory has during this run. Does not block. */
    public DirectoryId id() {
        return record.id();
    }

    /** Returns why the start could not begin a log, until a {@link #rebuild} has; otherwise null. Does not block. */
    public @Nullable StorageException startFailure() {
        return startFailure;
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
        long garbage = Math.max(files.logBytes(), log == null ? 0 : log.freed());
        return needsSnapshot
                || isWorthASnapshot(garbage, snapshot)
                || files.logs() > MAX_LOGS
                || files.fallbackSnapshotBytes() >= Math.max(MIN_LOG_BYTES, 2 * snapshot); // the state has shrunk
    }

    /**
     * Fails unless the next start would load what has been written. Appending to a file does not reveal that it was
     * deleted or replaced, or that another node has ended the log.
     */
    public void verify() {
        FileName current = log().file().name();
        // First, because a node that held the lock before this check has left its log by now.
        disk.run("write", current, () -> disk.disk().verify(current.toString()));
        List<FileName> needed = files.needed();
        List<String> present = listOwnFiles();
        for (FileName name : needed) {
            if (!present.contains(name.toString())) {
                throw new StorageException("Cannot find " + disk.locate(name) + ": it was deleted while in use", null);
            }
        }
        if (!damaged.isEmpty()) {
            List<String> paths = present.stream().map(disk::locate).toList();
            damaged = damaged.stream()
                    .filter(path -> !path.endsWith(FileName.DAMAGED) || paths.contains(path))
                    .toList();
        }
    }

    /** Fails if another node has written here. A snapshot of this one's state would discard that node's writes. */
    private List<String> listOwnFiles() {
        List<String> present = disk.get("list", DiskAccess.DIRECTORY, disk.disk()::list);
        for (String name : present) {
            FileName parsed = FileName.parse(name);
            if (parsed != null && files.isForeign(parsed)) {
                throw new StorageException(
                        "Cannot write to " + location + ": another node or a restore has added " + name
                                + ". Restart this node to load it, and give each node its own directory",
                        null);
            }
        }
        return present;
    }

    private LogWriter log() {
        return Objects.requireNonNull(log, "The directory has not been rebuilt since its start failed");
    }

    public void append(List<JournalEntry> entries) {
        log().append(entries);
        files.resize(log().file().name(), log().file().length());
    }

    public void sync() {
        log().sync();
        files.resize(log().file().name(), log().file().length());
        recordPosition();
    }

    private RunRecord.Position position() {
        return new RunRecord.Position(log().file().name(), log().file().synced());
    }

    private void recordPosition() {
        record = record.at(position());
        disk.run("record the identity of", DiskAccess.DIRECTORY, () -> disk.disk()
                .updateIdentity(record.encode()));
    }

    private void writeRecord(boolean isFinal) {
        disk.run("record the identity of", DiskAccess.DIRECTORY, () -> disk.disk()
                .writeIdentity(record.encode(), isFinal));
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
        recordPosition();
        return snapshot;
    }

    /** Writes a snapshot in place of entries that never reached the log, begins a new log, and returns the snapshot's size. */
    public long rebuild(List<StoredState> stores) {
        try {
            disk.disk().verify(DiskAccess.DIRECTORY);
        } catch (IOException lockLost) {
            disk.run("unlock", DiskAccess.DIRECTORY, disk.disk()::unlock);
            disk.run("use the storage directory", DiskAccess.DIRECTORY, disk.disk()::lock);
        }
        listOwnFiles();
        long bytes = nextSnapshot(stores).writeAll();
        log = nextLog();
        verify();
        record = record.at(position());
        writeRecord(false); // the directory may be another one
        startFailure = null;
        return bytes;
    }

    private SnapshotWriter nextSnapshot(List<StoredState> stores) {
        closeLog();
        generation++;
        needsSnapshot = false;
        FileName name = new FileName(generation, false, random.nextInt(), "");
        return new SnapshotWriter(disk, files, name, new FileHeader(cluster, self, withoutPreviousLog()), stores);
    }

    private void closeLog() {
        if (log != null) {
            log.file().close();
        }
    }

    /**
     * Closes the log without syncing it, and releases the lock.
     *
     * @param isComplete whether everything that this run has confirmed is synced
     */
    public void close(boolean isComplete) {
        closeLog();
        try {
            if (isComplete) {
                record = record.completed();
                writeRecord(true);
            }
        } finally {
            disk.run("unlock", DiskAccess.DIRECTORY, disk.disk()::unlock);
        }
    }
}
