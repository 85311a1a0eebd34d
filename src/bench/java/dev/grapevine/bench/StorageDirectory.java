package dev.grapevine.bench;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** A temporary directory on a real disk. Closing deletes it. */
record StorageDirectory(Path path) implements AutoCloseable {

    static StorageDirectory in(Path parent) throws IOException {
        String type = Files.getFileStore(Files.createDirectories(parent)).type();
        if (List.of("tmpfs", "ramfs").contains(type)) {
            throw new IllegalArgumentException(parent + " is on " + type + ". Choose a disk with --directory");
        }
        return new StorageDirectory(Files.createTempDirectory(parent.toAbsolutePath(), "storage"));
    }

    /** The total size of the files, which may be renamed or deleted meanwhile. */
    long bytes() {
        return bytes(path.toFile());
    }

    private static long bytes(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(StorageDirectory::bytes).sum();
    }

    /** Forces the files to disk, so that their write-back does not slow down the next system. */
    void sync() throws IOException {
        for (Path file : tree()) {
            try (FileChannel channel = FileChannel.open(file)) {
                channel.force(true);
            } catch (NoSuchFileException compacted) {
                // nothing is left to write back
            }
        }
    }

    /** Adds hard links to the files of another directory, which keeps its files if these are compacted. */
    void link(StorageDirectory source) throws IOException {
        for (Path file : source.tree()) {
            Path target = path.resolve(source.path.relativize(file));
            if (Files.isRegularFile(file)) {
                Files.createDirectories(target.getParent());
                Files.createLink(target, file);
            }
        }
    }

    /** Children precede their parents. */
    private List<Path> tree() throws IOException {
        try (Stream<Path> files = Files.walk(path)) {
            return files.sorted(Comparator.reverseOrder()).toList();
        }
    }

    @Override
    public void close() throws IOException {
        for (Path file : tree()) {
            Files.delete(file);
        }
    }
}
