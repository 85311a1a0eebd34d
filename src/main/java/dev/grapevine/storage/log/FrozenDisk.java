package dev.grapevine.storage.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import reactor.core.scheduler.Scheduler;

/**
 * The logs and snapshots that a directory has at one moment. They are kept open, so a running node may delete them
 * meanwhile. The repairs of a load are ignored, and the lock file is never opened.
 */
final class FrozenDisk implements Disk {

    private static final int ATTEMPTS = 5;

    private final Path directory;
    private final Map<String, DiskFile> files = new TreeMap<>();
    private byte[] identity = new byte[0];

    FrozenDisk(Path directory) {
        this.directory = directory.toAbsolutePath();
    }

    /** Opens the files. */
    @Override
    public void lock() throws IOException {
        identity = new IdentityFiles(directory).read().record(); // first, because a running node advances it
        for (int attempt = 1; ; attempt++) {
            try {
                openAll();
                return;
            } catch (NoSuchFileException replacedBySnapshot) {
                unlock();
                if (attempt == ATTEMPTS) {
                    throw replacedBySnapshot;
                }
            }
        }
    }

    private void openAll() throws IOException {
        if (Files.isRegularFile(directory)) { // the error of the listing would depend on the system
            throw new NotDirectoryException(directory.toString());
        }
        List<Path> paths;
        try (Stream<Path> listed = Files.list(directory)) {
            paths = listed.toList();
        }
        for (Path path : paths) {
            FileName name = FileName.parse(String.valueOf(path.getFileName()));
            if (name != null && !name.suffix().equals(FileName.TEMPORARY)) {
                files.put(name.toString(), new FileDisk.ChannelFile(FileChannel.open(path)));
            }
        }
    }

    @Override
    public void unlock() throws IOException {
        for (DiskFile file : files.values()) {
            file.close();
        }
        files.clear();
    }

    @Override
    public String locate(String name) {
        return directory.resolve(name).toString();
    }

    @Override
    public List<String> list() {
        return List.copyOf(files.keySet());
    }

    @Override
    public byte[] readIdentity() {
        return identity.clone();
    }

    @Override
    public DiskFile open(String name) throws IOException {
        DiskFile file = files.get(name);
        if (file == null) {
            throw new NoSuchFileException(locate(name));
        }
        return new View(file);
    }

    @Override
    public Scheduler newScheduler() {
        throw new UnsupportedOperationException("No node runs on a frozen disk");
    }

    @Override
    public DiskFile create(String name) throws IOException {
        throw new IOException("Read-only");
    }

    @Override
    public void rename(String from, String to) {}

    @Override
    public void delete(String name) {}

    @Override
    public void syncDirectory() {}

    private record View(DiskFile file) implements DiskFile {

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void read(long position, ByteBuffer target) throws IOException {
            file.read(position, target);
        }

        @Override
        public void append(ByteBuffer source) throws IOException {
            throw new IOException("Read-only");
        }

        @Override
        public void sync() {}

        @Override
        public void close() {}
    }
}
