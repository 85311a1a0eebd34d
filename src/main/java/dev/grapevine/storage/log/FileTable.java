package dev.grapevine.storage.log;

import dev.grapevine.storage.StorageException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the files of a directory and decides which are obsolete. The generation before the newest snapshot is kept as
 * a fallback until the next snapshot begins, so the directory never holds more than two. Thread-safe.
 */
final class FileTable {

    private static final Logger log = LoggerFactory.getLogger(FileTable.class);

    private final DiskAccess disk;
    private final ConcurrentSkipListMap<FileName, Long> sizes;

    /** The newest snapshot that is known to be intact. */
    private volatile @Nullable FileName base;

    /** The last fallback that was deleted, which a copy that replaces the directory may still have. */
    private volatile List<FileName> deleted = List.of();

    FileTable(DiskAccess disk, Map<FileName, Long> sizes, @Nullable FileName base) {
        this.disk = disk;
        this.sizes = new ConcurrentSkipListMap<>(sizes);
        this.base = base;
    }

    void resize(FileName name, long size) {
        sizes.put(name, size);
    }

    /** Returns the size of all files except the damaged ones. */
    long totalBytes() {
        return bytes(name -> true);
    }

    boolean isBasedOnBackup() {
        FileName newest = base;
        return newest != null && newest.isBackup();
    }

    long snapshotBytes() {
        FileName newest = base;
        return newest == null ? 0 : sizes.getOrDefault(newest, 0L);
    }

    long fallbackSnapshotBytes() {
        return bytes(name -> !name.isLog() && isFallback(name));
    }

    private long bytes(Predicate<FileName> condition) {
        long sum = 0;
        for (Map.Entry<FileName, Long> file : sizes.entrySet()) {
            sum += !file.getKey().isDamaged() && condition.test(file.getKey()) ? file.getValue() : 0;
        }
        return sum;
    }

    /** Returns the size of the logs since the snapshot. */
    long logBytes() {
        return bytes(name -> name.isLog() && !isFallback(name));
    }

    /** Returns the number of logs since the snapshot. */
    long logs() {
        return sizes.keySet().stream()
                .filter(name -> name.isLog() && !isFallback(name))
                .count();
    }

    private boolean isFallback(FileName name) {
        FileName newest = base;
        return newest != null && name.compareTo(newest) < 0;
    }

    /** Returns the files from which the state would be loaded. */
    List<FileName> needed() {
        return sizes.keySet().stream()
                .filter(name -> name.suffix().isEmpty() && !isFallback(name))
                .toList();
    }

    /** Returns whether a log or snapshot was neither loaded nor written by this run. */
    boolean isForeign(FileName name) {
        // A snapshot may be getting its final name, which is entered before the temporary one is removed.
        return name.suffix().isEmpty()
                && !sizes.containsKey(name.withSuffix(FileName.TEMPORARY))
                && !sizes.containsKey(name)
                && !deleted.contains(name);
    }

    /** Returns the generation of the next log, which continues the last log or a later snapshot. */
    long nextGeneration() {
        return sizes.keySet().stream()
                .mapToLong(name -> name.generation() + (name.isLog() ? 1 : 0))
                .max()
                .orElse(1);
    }

    void deleteFallback() {
        List<FileName> fallback = sizes.keySet().stream()
                .filter(name -> isFallback(name) && !name.isDamaged())
                .toList();
        deleted = fallback.isEmpty() ? deleted : fallback;
        for (FileName name : fallback) {
            disk.delete(name);
            sizes.remove(name);
        }
    }

    void remove(FileName name) {
        sizes.remove(name);
    }

    /** Records that a snapshot is on disk under its final name. */
    void rebase(FileName snapshot) {
        base = snapshot;
    }

    /** Deletes an unfinished file. If that fails, the next start does. */
    void discard(FileName name) {
        try {
            disk.delete(name);
            sizes.remove(name);
        } catch (StorageException failure) {
            log.debug("Leaving an unfinished file", failure);
        }
    }
}
