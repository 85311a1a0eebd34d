package dev.grapevine.storage.log;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.log.FileHeader.LogEnd;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Loads a locked directory: the newest intact snapshot, and then whatever can be read from the later files. It changes
 * nothing until it has checked that all files belong to this cluster and format.
 */
final class DirectoryLoader {

    /**
     * The content of a directory.
     *
     * @param files the sizes of the logs and snapshots, including the damaged ones
     * @param base the snapshot that was loaded, or null
     * @param writers the runs that created the files
     * @param lastWriter the run that created the newest file, or null if that is unknown
     * @param tail the end of the last log, or null if no log was loaded
     * @param damaged the paths of the damaged and missing files
     * @param hasHoles whether something in the loaded files was lost
     * @param writeFailure why the files could not be prepared for a new log, or null
     */
    record Content(
            List<StoredState> stores,
            NavigableMap<FileName, Long> files,
            @Nullable FileName base,
            List<Origin> writers,
            @Nullable Origin lastWriter,
            @Nullable Tail tail,
            List<String> damaged,
            boolean hasHoles,
            @Nullable StorageException writeFailure) {

        /** Returns the end of the valid blocks of the newest file. */
        RunRecord.Position end() {
            return position(Tail::to);
        }

        /** Returns the part of those that a power cut cannot take. */
        RunRecord.Position synced() {
            return position(last -> Math.min(last.from, last.to));
        }

        private RunRecord.Position position(ToLongFunction<Tail> offset) {
            if (files.isEmpty()) {
                return RunRecord.Position.EMPTY;
            }
            Map.Entry<FileName, Long> newest = files.lastEntry();
            long length =
                    tail != null && tail.log.equals(newest.getKey()) ? offset.applyAsLong(tail) : newest.getValue();
            return new RunRecord.Position(newest.getKey().withSuffix(""), length);
        }
    }

    /** The valid blocks at the end of a log that are not known to have been synced, from and to an offset. */
    record Tail(FileName log, long from, long to) {}

    private final DiskAccess disk;
    private final RunRecord.Position reached;
    private final LoadListener listener;
    private final RecordReader records = new RecordReader();
    private final TreeMap<FileName, Long> files = new TreeMap<>();
    private final List<Origin> writers = new ArrayList<>();
    /** The length of a log according to the header of the next. */
    private final Map<FileName, Long> syncedLengths = new HashMap<>();
    /** The offset of the first damage in each file that has some. */
    private final TreeMap<FileName, Long> damage = new TreeMap<>();

    private @Nullable String cluster;
    private Replay replay = new Replay();
    private @Nullable Origin lastWriter;
    private @Nullable Tail tail;
    private @Nullable StorageException writeFailure;
    private long read;
    private long total;

    /**
     * Creates a loader.
     *
     * @param cluster null for that of the first file
     * @param reached what the last run has synced, which no file can tell about the newest one
     */
    DirectoryLoader(DiskAccess disk, @Nullable String cluster, RunRecord.Position reached, LoadListener listener) {
        this.reached = reached;
        this.disk = disk;
        this.cluster = cluster;
        this.listener = listener;
    }

    Content load() {
        List<FileName> names = disk.get("list", DiskAccess.DIRECTORY, disk.disk()::list).stream()
                .map(FileName::parse)
                .filter(Objects::nonNull)
                .sorted()
                .toList();
        names.stream().filter(name -> !isTemporary(name)).forEach(this::inspect);
        FileName base = loadSnapshot();
        Set<FileName> later =
                base == null ? files.keySet() : files.tailMap(base, false).keySet();
        String gap = firstMissingLog(base, later);
        if (gap != null) {
            replay.recordsLost();
        }
        later.forEach(this::replayFile);
        List<String> missing = Stream.of(damage.isEmpty() ? gap : null, missingNewestFile())
                .filter(Objects::nonNull)
                .toList();
        missing.forEach(listener::missing);
        List<String> damaged = new ArrayList<>(missing);
        names.stream().filter(DirectoryLoader::isTemporary).forEach(name -> tryToWrite(() -> disk.delete(name)));
        damage.forEach(this::keepDamaged);
        files.keySet().stream().filter(FileName::isDamaged).map(disk::locate).forEach(damaged::add);
        tryToWrite(disk::syncDirectory); // an earlier start may have been killed before it did
        if (replay.skipped() > 0) {
            listener.skipped(replay.skipped());
        }
        boolean hasHoles = !missing.isEmpty() || !damage.isEmpty() || replay.skipped() > 0;
        return new Content(replay.result(), files, base, writers, lastWriter, tail, damaged, hasHoles, writeFailure);
    }

    /** On some file systems, even a sync or a deletion needs free space. */
    private void tryToWrite(Runnable change) {
        try {
            change.run();
        } catch (StorageException failure) {
            writeFailure = writeFailure == null ? failure : writeFailure;
        }
    }

    /** Returns the cluster of the loaded files, or null if none has a header. */
    @Nullable String cluster() {
        return cluster;
    }

    private static boolean isTemporary(FileName name) {
        return name.suffix().equals(FileName.TEMPORARY);
    }

    private void inspect(FileName name) {
        try (BlockReader blocks = new BlockReader(disk, name, null)) {
            files.put(name, blocks.size());
            ByteBuffer first = blocks.read();
            Origin previousWriter = lastWriter;
            lastWriter = null;
            if (first != null) {
                FileHeader header = checkedHeader(name, first);
                checkContinuesBackup(name, header, previousWriter);
                writers.add(header.writer());
                lastWriter = header.writer();
                LogEnd end = header.previous();
                files.headMap(name, false).descendingKeySet().stream()
                        .filter(FileName::isLog)
                        .findFirst()
                        .filter(previous -> !end.equals(LogEnd.NONE) && previous.salt() == end.salt())
                        .ifPresent(previous -> syncedLengths.put(previous, end.length()));
            }
        }
    }

    /** Files of format 1 may lack a mark, but every run takes an epoch above those that it has loaded. */
    private void checkContinuesBackup(FileName name, FileHeader header, @Nullable Origin previousWriter) {
        FileName previous = files.lowerKey(name);
        if (previous != null
                && previous.isBackup()
                && (header.previous().equals(LogEnd.NO_BACKUP)
                        || (previousWriter != null && header.writer().epoch() <= previousWriter.epoch()))) {
            throw refusal(
                    previous,
                    "it is a backup, and " + name + " holds other state. To restore a backup, empty the directory and"
                            + " copy it again. To keep the earlier state, delete the file that was copied in");
        }
    }

    private FileHeader checkedHeader(FileName name, ByteBuffer block) {
        try {
            long version = records.version(block);
            if (version != Format.VERSION) {
                throw refusal(
                        name,
                        "it has format version " + version + ", and this release reads only version " + Format.VERSION
                                + ". Use the newer release that wrote it, or an empty directory");
            }
            FileHeader header = records.header(block);
            cluster = cluster == null ? header.cluster() : cluster;
            if (!header.cluster().equals(cluster)) {
                throw refusal(
                        name,
                        "it belongs to cluster '" + header.cluster() + "', not '" + cluster
                                + "'. Use another directory, or correct the cluster name");
            }
            return header;
        } catch (IllegalArgumentException | ArithmeticException | IndexOutOfBoundsException malformed) {
            throw refusal(name, "its header has an unknown format");
        }
    }

    private StorageException refusal(FileName name, String reason) {
        return new StorageException("Cannot load " + disk.locate(name) + ": " + reason, null);
    }

    /** Loads the newest intact snapshot and returns it, or returns null if there is none. */
    private @Nullable FileName loadSnapshot() {
        for (FileName name : files.descendingKeySet()) {
            if (!name.isLog() && !name.isDamaged()) {
                expect(files.tailMap(name, true));
                replayFile(name);
                if (!damage.containsKey(name)) {
                    return name;
                }
                replay = new Replay();
            }
        }
        expect(files);
        return null;
    }

    private void expect(Map<FileName, Long> sizes) {
        read = 0;
        total = sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    private void replayFile(FileName name) {
        Long length = name.isLog() ? syncedLengths.get(name) : files.get(name);
        long skipped = replay.skipped();
        try (BlockReader blocks = new BlockReader(disk, name, length)) {
            boolean isEnded = replayBlocks(blocks);
            tryToWrite(blocks::sync); // later writes will depend on its content
            if (name.isLog()) {
                tail = new Tail(name, blocks.synced(), blocks.offset());
                boolean lacksHeader = blocks.offset() == 0; // it was synced before the file got its name
                boolean isShort = name.equals(reached.file()) && blocks.offset() < reached.length();
                if (length == null && (lacksHeader || isShort)) {
                    blocks.markDamaged();
                }
            } else if (!isEnded || replay.skipped() > skipped) {
                blocks.markDamaged();
            }
            if (blocks.firstDamage() >= 0) {
                damage.put(name, blocks.firstDamage());
                replay.recordsLost();
            }
            read += blocks.size();
        }
    }

    /** Returns whether the file ends as a snapshot must. */
    private boolean replayBlocks(BlockReader blocks) {
        boolean isEnded = false;
        long expected = 0;
        for (ByteBuffer block = blocks.next(); block != null; block = blocks.next()) {
            if (blocks.offset() != expected + Format.BLOCK_HEADER + block.remaining()) {
                replay.recordsLost();
            }
            expected = blocks.offset();
            try {
                isEnded = records.replay(block, replay);
            } catch (RuntimeException malformed) {
                blocks.markDamaged();
                replay.recordsLost();
            }
            listener.progress(read + expected, total);
        }
        replay.interrupt();
        return isEnded;
    }

    private @Nullable String firstMissingLog(@Nullable FileName base, Set<FileName> later) {
        long expected = base == null ? 1 : base.generation();
        for (FileName name : later) {
            if (name.generation() > expected) {
                return disk.locate(FileName.prefix(expected)) + "*.log";
            }
            expected = name.generation() + 1;
        }
        return null;
    }

    /** A later file, or one of the same generation by a release that keeps no record, has taken its place. */
    private @Nullable String missingNewestFile() {
        FileName file = reached.file();
        FileName lowest = new FileName(file.generation(), file.isLog(), Integer.MIN_VALUE, "");
        return file.generation() > 0 && files.ceilingKey(lowest) == null ? disk.locate(file) : null;
    }

    private void keepDamaged(FileName name, long offset) {
        FileName kept = name.withSuffix(FileName.DAMAGED);
        if (!files.containsKey(kept)) {
            disk.rename(name, kept);
            tail = tail != null && tail.log.equals(name) ? new Tail(kept, tail.from, tail.to) : tail;
            files.put(kept, Objects.requireNonNull(files.remove(name)));
        }
        listener.damaged(disk.locate(kept), offset);
    }
}
