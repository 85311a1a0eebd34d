package dev.grapevine.storage.log;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates files that only their owner can use, unless their directory is shared with a group: it is writable by the
 * group and has the setgid bit, as a Kubernetes volume with an {@code fsGroup} has.
 */
final class FileModes {

    private static final Logger log = LoggerFactory.getLogger(FileModes.class);

    static final int GROUP_READ = 0040;
    static final int GROUP_READ_WRITE = 0060;

    private static final int SHARED_DIRECTORY = 02070;
    private static final int ALL_PERMISSIONS = 07777;

    private FileModes() {}

    static boolean isUnix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    static void createDirectory(Path path) throws IOException {
        Files.createDirectory(path, permissions(path, "rwx------"));
        share(path, SHARED_DIRECTORY);
    }

    static void createEmpty(Path path) throws IOException {
        Files.createFile(path, permissions(path, "rw-------"));
    }

    static FileChannel open(Path path, OpenOption... options) throws IOException {
        FileChannel channel = FileChannel.open(path, Set.of(options), permissions(path, "rw-------"));
        share(path, GROUP_READ_WRITE);
        return channel;
    }

    /** Adds permissions, regardless of the umask, to a file in a shared directory. */
    static void share(Path path, int permissions) {
        Path directory = path.getParent();
        try {
            if (directory != null && isUnix(path) && has(directory, SHARED_DIRECTORY) && !has(path, permissions)) {
                Files.setAttribute(path, "unix:mode", mode(path) | permissions);
            }
        } catch (IOException failure) {
            log.debug(
                    "Cannot share {} with its group; only the owner may, and not on every file system", path, failure);
        }
    }

    private static boolean has(Path path, int permissions) throws IOException {
        return (mode(path) & permissions) == permissions;
    }

    private static int mode(Path path) throws IOException {
        return (int) Files.getAttribute(path, "unix:mode") & ALL_PERMISSIONS;
    }

    private static FileAttribute<?>[] permissions(Path path, String mode) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }
}
