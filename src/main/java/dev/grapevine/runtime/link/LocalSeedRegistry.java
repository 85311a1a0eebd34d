package dev.grapevine.runtime.link;

import dev.grapevine.discovery.SeedRegistry;
import dev.grapevine.membership.Address;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/**
 * The registry of the seed {@code local:}: one file per member, named after its cluster, port and process. Unlike a
 * scan of ports, it never connects to another application, and takes no port that one may need.
 *
 * <p>The files are in {@code grapevine-local-<user>} under {@code java.io.tmpdir}.
 */
public final class LocalSeedRegistry implements SeedRegistry {

    /** The only host of local members. */
    public static final String HOST = "127.0.0.1";

    private static final Pattern ENTRY = Pattern.compile("([0-9a-f-]{36})_(\\d{1,5})_(\\d{1,18})");

    /** Covers the imprecision of a process's start time, and corrections of the clock. */
    private static final Duration START_TOLERANCE = Duration.ofMinutes(1);

    private final Path directory;

    /** Creates the registry that all processes of this user share. */
    public LocalSeedRegistry() {
        this(Path.of(
                System.getProperty("java.io.tmpdir"),
                "grapevine-local-" + System.getProperty("user.name", "").replaceAll("\\W", "_")));
    }

    LocalSeedRegistry(Path directory) {
        this.directory = directory;
    }

    @Override
    public Mono<Map<String, Duration>> register(String cluster, Address self) {
        return Mono.fromCallable(() -> {
            Path own = Files.createDirectories(directory)
                    .resolve(prefix(cluster, self) + ProcessHandle.current().pid());
            Files.writeString(own, cluster, StandardOpenOption.CREATE, LinkOption.NOFOLLOW_LINKS);
            return read(id(cluster), Files.getLastModifiedTime(own).toInstant());
        });
    }

    /** Also deletes the files of processes that have ended, in any cluster. */
    private Map<String, Duration> read(String cluster, Instant now) throws IOException {
        Map<String, Duration> ages = new TreeMap<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, Files::isRegularFile)) {
            for (Path file : files) {
                Matcher entry = ENTRY.matcher(String.valueOf(file.getFileName()));
                if (!entry.matches()) {
                    continue;
                }
                try {
                    Instant renewed = Files.getLastModifiedTime(file).toInstant();
                    if (!isRunning(Long.parseLong(entry.group(3)), renewed, now)) {
                        Files.delete(file);
                    } else if (entry.group(1).equals(cluster)) {
                        ages.put(HOST + ":" + entry.group(2), Duration.between(renewed, now));
                    }
                } catch (NoSuchFileException ignored) {
                    // Another member has just deleted it.
                }
            }
        }
        return ages;
    }

    /** An entry never expires, so a later process with the same pid must not keep it alive. */
    private static boolean isRunning(long pid, Instant renewed, Instant now) {
        ProcessHandle process = ProcessHandle.of(pid).orElse(null);
        if (process == null || isZombie(pid)) {
            return false;
        }
        Instant latestStart = renewed.plus(START_TOLERANCE);
        return now.isBefore(latestStart)
                || process.info().startInstant().filter(latestStart::isBefore).isEmpty();
    }

    /** The JDK counts a process as alive until its parent has collected its exit status. */
    private static boolean isZombie(long pid) {
        try {
            String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"), StandardCharsets.ISO_8859_1);
            return stat.startsWith(") Z", stat.lastIndexOf(')'));
        } catch (IOException notLinux) {
            return false;
        }
    }

    @Override
    public Mono<Void> remove(String cluster, Address address) {
        return Mono.fromCallable(() -> {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, prefix(cluster, address) + "*")) {
                for (Path file : files) {
                    Files.deleteIfExists(file);
                }
            }
            return null;
        });
    }

    @Override
    public boolean isExact() {
        return true;
    }

    private static String prefix(String cluster, Address address) {
        return id(cluster) + "_" + address.port() + "_";
    }

    /** A cluster name may contain characters that a file name cannot. */
    private static String id(String cluster) {
        return UUID.nameUUIDFromBytes(cluster.getBytes(StandardCharsets.UTF_8)).toString();
    }
}
