package dev.grapevine.storage.log;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** A directory of a real file system. */
public final class FileDisk implements Disk {

    private final Path directory;
    private final boolean isPosix;
    private final IdentityFiles identity;
    private final AtomicReference<@Nullable DirectoryLock> lock = new AtomicReference<>();

    /** The keys of the files that were created under the lock and have not been deleted. */
    private final Map<String, Object> created = new ConcurrentHashMap<>();

    public FileDisk(Path directory) {
        this.directory = directory.toAbsolutePath();
        this.isPosix = directory.getFileSystem().supportedFileAttributeViews().contains("posix");
        this.identity = new IdentityFiles(this.directory);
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
        List<String> names = list();
        lock.set(DirectoryLock.acquire(directory));
        for (String name : names) { // an existing directory may have unshared files
            if (FileName.parse(name) != null) {
                FileModes.share(directory.resolve(name), FileModes.GROUP_READ_WRITE);
            }
        }
    }

    void createDirectory(Path path) throws IOException {
        Path parent = path.getParent();
        if (Files.isDirectory(path) || parent == null) {
            return;
        }
        createDirectory(parent);
        try {
            FileModes.createDirectory(path);
        } catch (FileAlreadyExistsException existing) {
            if (!Files.isDirectory(path)) { // otherwise another node has just created a common parent
                throw Files.exists(path)
                        ? new NotDirectoryException(path.toString())
                        : new FileSystemException(
                                path.toString(), null, "The target of the symbolic link does not exist");
            }
        }
        sync(parent);
    }

    @Override
    public void unlock() throws IOException {
        DirectoryLock held = lock.getAndSet(null);
        if (held != null) {
            created.clear();
            try (held) {
                identity.close();
            }
        }
    }

    @Override
    public void verify(String name) throws IOException {
        DirectoryLock held = lock.get();
        if (held == null) {
            throw new IOException("The directory is not locked");
        }
        held.renew();
        if (!name.isEmpty() && !DirectoryLock.hasKey(directory.resolve(name), created.get(name))) {
            throw new IOException("it was deleted, moved or replaced while in use");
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
        Path file = directory.resolve(name);
        FileChannel channel = FileModes.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
        try {
            created.put(name, DirectoryLock.keyOf(file));
        } catch (IOException failure) {
            channel.close();
            throw failure;
        }
        return new ChannelFile(channel);
    }

    @Override
    public DiskFile open(String name) throws IOException {
        return new ChannelFile(FileChannel.open(directory.resolve(name)));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(directory.resolve(from), directory.resolve(to), StandardCopyOption.ATOMIC_MOVE);
        Object key = created.remove(from);
        if (key != null) {
            created.put(to, key);
        }
    }

    @Override
    public void delete(String name) throws IOException {
        created.remove(name);
        Files.deleteIfExists(directory.resolve(name));
    }

    @Override
    public void syncDirectory() throws IOException {
        sync(directory);
    }

    @Override
    public byte[] readIdentity() {
        return identity.read().record();
    }

    @Override
    public boolean isIdentityFinal() {
        return identity.read().isFinal();
    }

    @Override
    public void writeIdentity(byte[] record, boolean isFinal) throws IOException {
        identity.write(record, isFinal);
        syncDirectory();
    }

    @Override
    public void updateIdentity(byte[] record) throws IOException {
        identity.overwrite(record, false);
    }

    private void sync(Path path) throws IOException {
        if (isPosix) { // Windows cannot open a directory
            try (FileChannel channel = FileChannel.open(path)) {
                channel.force(true);
            }
        }
    }

    record ChannelFile(FileChannel channel) implements DiskFile {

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
