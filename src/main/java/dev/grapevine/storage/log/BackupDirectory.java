package dev.grapevine.storage.log;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.StorageException;
import dev.grapevine.storage.log.FileHeader.LogEnd;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes a new storage directory that consists of one snapshot. It gets its name only when it is complete. */
public final class BackupDirectory {

    private static final Logger log = LoggerFactory.getLogger(BackupDirectory.class);

    private BackupDirectory() {}

    /** Returns the size of the backup. Blocks, and throws {@link StorageException}. */
    public static long write(Path target, String cluster, Origin self, List<StoredState> stores, int salt) {
        Path absolute = target.toAbsolutePath().normalize();
        return new DiskAccess(new FileDisk(absolute)).get("write a backup to", DiskAccess.DIRECTORY, () -> {
            checkIsFree(absolute);
            Path partial = absolute.resolveSibling(
                    absolute.getFileName() + "." + HexFormat.of().toHexDigits(salt) + FileName.TEMPORARY);
            FileDisk disk = new FileDisk(partial);
            disk.createDirectory(partial);
            FileName name = new FileName(1, false, salt, "");
            try {
                long bytes = writeSnapshot(
                        new DiskAccess(disk), name, new FileHeader(cluster, self, LogEnd.NO_BACKUP), stores);
                Files.move(partial, absolute);
                new FileDisk(Objects.requireNonNull(absolute.getParent())).syncDirectory();
                return bytes;
            } finally {
                discard(partial.resolve(name.toString()));
                discard(partial);
            }
        });
    }

    private static void checkIsFree(Path target) throws IOException {
        if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException("it exists already. Name a new directory");
        }
        Path existing = target;
        while (existing != null && !Files.exists(existing)) {
            existing = existing.getParent();
        }
        for (Path parent = existing == null ? null : existing.toRealPath();
                parent != null;
                parent = parent.getParent()) {
            if (Files.exists(parent.resolve(DirectoryLock.NAME)) || isBackup(parent)) {
                throw new IOException("it is inside the storage directory " + parent + ". Name one outside it");
            }
        }
    }

    private static boolean isBackup(Path directory) throws IOException {
        return Files.isDirectory(directory)
                && Files.isReadable(directory)
                && new FileDisk(directory)
                        .list().stream().map(FileName::parse).anyMatch(name -> name != null && name.isBackup());
    }

    private static long writeSnapshot(DiskAccess disk, FileName name, FileHeader header, List<StoredState> stores) {
        SnapshotWriter snapshot = new SnapshotWriter(disk, new FileTable(disk, Map.of(), null), name, header, stores);
        return snapshot.writeAll();
    }

    private static void discard(Path path) {
        try {
            Files.deleteIfExists(path);
        } catch (IOException failure) {
            log.warn("Leaving a part of an unfinished backup: {}", path, failure);
        }
    }
}
