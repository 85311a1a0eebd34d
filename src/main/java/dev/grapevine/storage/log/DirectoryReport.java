package dev.grapevine.storage.log;

import dev.grapevine.protocol.step.StoredState;
import dev.grapevine.storage.StorageException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a start would load from a directory, read without changing it. Uses no other library.
 *
 * @param cluster null if no header is readable
 * @param bytes the size of the logs and snapshots
 * @param problems the damaged and missing files, and the changes that are lost with them
 */
public record DirectoryReport(
        @Nullable String cluster, int files, long bytes, List<StoredState> stores, List<String> problems) {

    /** Reads a directory, which a node may be using. Throws {@link StorageException} if it cannot be loaded. */
    public static DirectoryReport read(Path directory) {
        DiskAccess disk = new DiskAccess(new FrozenDisk(directory));
        try {
            disk.run("read", DiskAccess.DIRECTORY, disk.disk()::lock);
            return read(disk);
        } finally {
            disk.run("close", DiskAccess.DIRECTORY, disk.disk()::unlock);
        }
    }

    private static DirectoryReport read(DiskAccess disk) {
        List<String> present = disk.get("list", DiskAccess.DIRECTORY, disk.disk()::list);
        RunRecord last = RunRecord.decode(disk.get("identify", DiskAccess.DIRECTORY, disk.disk()::readIdentity));
        RunRecord.Position reached = RunRecord.reachedBy(last);
        if (present.isEmpty() && reached.equals(RunRecord.Position.EMPTY)) {
            throw new StorageException(
                    "Cannot read " + disk.locate(DiskAccess.DIRECTORY) + ": it has no logs or snapshots", null);
        }
        Problems problems = new Problems(present.stream().map(disk::locate).toList(), new ArrayList<>());
        DirectoryLoader loader = new DirectoryLoader(disk, null, reached, problems);
        DirectoryLoader.Content content = loader.load();
        FileName base = content.base();
        long bytes = 0;
        for (Map.Entry<FileName, Long> file : content.files().entrySet()) {
            FileName name = file.getKey();
            bytes += file.getValue();
            if (name.isDamaged() && present.contains(name.toString())) {
                problems.all.add(disk.locate(name) + " was set aside as damaged by an earlier start");
            } else if (base != null && name.compareTo(base) < 0) {
                checkFallback(disk, name, name.isLog() ? null : file.getValue(), problems);
            }
        }
        return new DirectoryReport(loader.cluster(), present.size(), bytes, content.stores(), problems.all);
    }

    /** A load does not read these files unless it needs them. */
    private static void checkFallback(DiskAccess disk, FileName name, @Nullable Long length, Problems problems) {
        try (BlockReader blocks = new BlockReader(disk, name, length)) {
            while (blocks.next() != null) {}
            if (blocks.firstDamage() >= 0) {
                problems.damaged(disk.locate(name), blocks.firstDamage());
            }
        }
    }

    private record Problems(List<String> paths, List<String> all) implements LoadListener {

        @Override
        public void progress(long bytes, long total) {}

        /** Names the file without the suffix that a start would give it. */
        @Override
        public void damaged(String file, long offset) {
            String path = paths.contains(file) ? file : file.substring(0, file.length() - FileName.DAMAGED.length());
            all.add(path + " is damaged at byte " + offset);
        }

        @Override
        public void missing(String file) {
            all.add(file + " is missing");
        }

        @Override
        public void skipped(long changes) {
            all.add(changes + " changes depend on lost ones");
        }
    }
}
