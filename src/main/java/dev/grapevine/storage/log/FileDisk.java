package dev.grapevine.storage.log;

import dev.grapevine.storage.Disk;
import dev.grapevine.storage.DiskFile;
import dev.grapevine.storage.StorageException;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** A directory of a real file system. */
public final class FileDisk implements Disk {

    private static final String LOCK = "grapevine.lock";

    /** Closing any channel of a file releases the whole process's lock on it, so a second node must not open one. */
    private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

    private record Lock(Path directory, FileChannel channel) {}

    private final Path directory;
    private final boolean isPosix;
    private final AtomicReference<@Nullable Lock> lock = new AtomicReference<>();

    public FileDisk(Path directory) {
        this.directory = directory.toAbsolutePath();
        this.isPosix = directory.getFileSystem().supportedFileAttributeViews().contains("posix");
    }

    @Override
    public String locate(String name) {
        return directory.resolve(name).toString();
    }

    /** The threads are not shared, because an interrupt closes the channel that a thread is using. */
    @Override
    public Scheduler newScheduler() {
        return Schedulers.newBoundedElastic(2, Integer.MAX_VALUE, "grapevine-storage", 10, true);
    }

    @Override
    public void lock() throws IOException {
        createDirectory(directory);
        Path real = directory.toRealPath();
        if (!LOCKED.add(real)) {
            throw inUse();
        }
        try {
            lock.set(new Lock(real, lockedChannel()));
        } catch (IOException | RuntimeException failure) {
            LOCKED.remove(real);
            throw failure;
        }
    }

    private void createDirectory(Path path) throws IOException {
        Path parent = path.getParent();
        if (Files.isDirectory(path) || parent == null) {
            return;
        }
        createDirectory(parent);
        try {
            Files.createDirectory(path, permissions("rwx------"));
        } catch (FileAlreadyExistsException existing) {
            if (!Files.isDirectory(path)) { // otherwise another node has just created a common parent
                throw new NotDirectoryException(path.toString());
            }
        }
        sync(parent);
    }

    private FileChannel lockedChannel() throws IOException {
        FileChannel channel = openForWriting(LOCK, StandardOpenOption.CREATE);
        try {
            if (channel.tryLock() == null) {
                throw inUse();
            }
            return channel;
        } catch (OverlappingFileLockException heldByAnotherClassLoader) {
            throw inUse(); // the channel stays open, see LOCKED
        } catch (IOException | RuntimeException failure) {
            channel.close();
            throw failure;
        }
    }

    private StorageException inUse() {
        return new StorageException(
                "Cannot lock " + locate(LOCK) + ": another node is using this directory. Give each node its own", null);
    }

    @Override
    public void unlock() throws IOException {
        Lock held = lock.getAndSet(null);
        if (held != null) {
            try {
                held.channel.close();
            } finally {
                LOCKED.remove(held.directory);
            }
        }
    }

    @Override
    public List<String> list() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName())).toList();
        }
    }

    @Override
    public DiskFile create(String name) throws IOException {
        return new ChannelFile(openForWriting(name, StandardOpenOption.CREATE_NEW));
    }

    private FileChannel openForWriting(String name, StandardOpenOption creation) throws IOException {
        return FileChannel.open(
                directory.resolve(name), Set.of(creation, StandardOpenOption.WRITE), permissions("rw-------"));
    }

    private FileAttribute<?>[] permissions(String mode) {
        return isPosix
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }

    @Override
    public DiskFile open(String name) throws IOException {
        return new ChannelFile(FileChannel.open(directory.resolve(name)));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(directory.resolve(from), directory.resolve(to), StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
    }

    @Override
    public void syncDirectory() throws IOException {
        sync(directory);
    }

    private void sync(Path path) throws IOException {
        if (isPosix) { // Windows cannot open a directory
            try (FileChannel channel = FileChannel.open(path)) {
                channel.force(true);
            }
        }
    }

    private record ChannelFile(FileChannel channel) implements DiskFile {

        @Override
        public long size() throws IOException {
            return channel.size();
        }

        @Override
        public void read(long position, ByteBuffer target) throws IOException {
            long start = position - target.position();
            while (target.hasRemaining()) {
                if (channel.read(target, start + target.position()) < 0) {
                    throw new EOFException("The file has shrunk");
                }
            }
        }

        @Override
        public void append(ByteBuffer source) throws IOException {
            while (source.hasRemaining()) {
                channel.write(source);
            }
        }

        @Override
        public void sync() throws IOException {
            channel.force(false);
        }

        @Override
        public void close() throws IOException {
            channel.close();
        }
    }
}
