package dev.grapevine.storage.log;

import dev.grapevine.storage.StorageException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lock of a directory. A process loses its POSIX locks on a file, unnoticed, when it closes any descriptor of that
 * file. So two bytes are locked: the first keeps contenders away from the second, which each check locks again.
 */
final class DirectoryLock implements Closeable {

    private static final Logger log = LoggerFactory.getLogger(DirectoryLock.class);

    static final String NAME = "grapevine.lock";

    private static final String IN_USE = "another node is using this directory. Give each node its own";

    private final Path file;
    private @Nullable FileChannel gate;
    private @Nullable FileChannel channel;
    private @Nullable FileLock renewed;
    private Object key = "";

    private DirectoryLock(Path directory) {
        this.file = directory.resolve(NAME);
    }

    static DirectoryLock acquire(Path directory) throws IOException {
        DirectoryLock lock = new DirectoryLock(directory);
        boolean isHeld = false;
        try {
            lock.closeGate(directory);
            isHeld = lock.lockFile();
        } catch (OverlappingFileLockException heldInThisProcess) {
            log.debug("{} is locked by this process", directory, heldInThisProcess);
        } finally {
            if (!isHeld) {
                lock.close();
            }
        }
        if (!isHeld) {
            throw new StorageException("Cannot lock " + lock.file + ": " + IN_USE, null);
        }
        return lock;
    }

    /**
     * Keeps the other nodes of this JVM from opening the lock file. The JDK's table of locks, unlike a static field, is
     * shared by all class loaders.
     */
    private void closeGate(Path directory) {
        try {
            gate = FileChannel.open(directory);
            gate.tryLock(0, 1, true);
        } catch (IOException unsupported) { // on Windows, whose locks do not need it
            log.debug("Cannot lock {} itself", directory, unsupported);
        }
    }

    private boolean lockFile() throws IOException {
        channel = FileModes.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        key = keyOf(file);
        renewed = channel.tryLock(0, 1, false) == null ? null : channel.tryLock(1, 1, false);
        return renewed != null;
    }

    /** Returns what tells an open file from any other that takes its name. */
    static Object keyOf(Path file) throws IOException {
        return Objects.requireNonNullElse(
                Files.readAttributes(file, BasicFileAttributes.class).fileKey(), "");
    }

    static boolean hasKey(Path file, @Nullable Object key) throws IOException {
        try {
            return keyOf(file).equals(key);
        } catch (NoSuchFileException deleted) {
            return false;
        }
    }

    /** Fails unless the lock is held on the file that another node would lock. */
    void renew() throws IOException {
        if (!hasKey(file, key)) {
            throw new FileSystemException(
                    file.toString(), null, "the lock file was deleted, moved or replaced while in use");
        }
        if (renewed != null) {
            renewed.release();
            renewed = renewed.channel().tryLock(1, 1, false);
        }
        if (renewed == null) {
            throw new FileSystemException(file.toString(), null, IN_USE);
        }
    }

    @Override
    public void close() throws IOException {
        try {
            if (channel != null) {
                channel.close();
            }
        } finally {
            if (gate != null) {
                gate.close();
            }
        }
    }
}
