package dev.grapevine;

import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.condition.OS;

/** Skips tests that need a capability which Windows or macOS lacks. Linux has them all. */
@NullMarked
public final class Platform {

    private static final boolean HAS_UNIX_FILES =
            FileSystems.getDefault().supportedFileAttributeViews().contains("unix");

    private Platform() {}

    /** Of the loopback range, macOS configures only 127.0.0.1. */
    public static void assumeLoopbackAddresses(String... hosts) {
        for (String host : hosts) {
            try {
                new ServerSocket(0, 1, InetAddress.getByName(host)).close();
            } catch (IOException unavailable) {
                abort("Cannot bind " + host + ": " + unavailable.getMessage());
            }
        }
    }

    /** Unix files have inode numbers and advisory locks, and any user may create and replace symbolic links. */
    public static void assumeUnixFiles() {
        assumeTrue(HAS_UNIX_FILES, "Needs the file semantics of Unix");
    }

    /** Windows can kill another process, but cannot ask it to terminate or pause it. */
    public static void assumeSignals() {
        assumeTrue(!OS.WINDOWS.isCurrentOs(), "Needs the signals of Unix");
    }

    /** Locks are mandatory on Windows, so the lock file of a running node cannot be read or copied there. */
    public static boolean isReadableWhileInUse(Path storageFile) {
        return HAS_UNIX_FILES || !storageFile.endsWith("grapevine.lock");
    }
}
