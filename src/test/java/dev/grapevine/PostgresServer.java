package dev.grapevine;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.condition.OS;

/** A private PostgreSQL server on a free loopback port, whose data is deleted when it is closed. */
@NullMarked
public final class PostgresServer implements AutoCloseable {

    private static final String USER = "postgres";
    private static final boolean IS_ROOT = "root".equals(System.getProperty("user.name"));
    private static final Optional<Path> PROGRAMS = findPrograms();

    private final Path directory;
    private final int port;
    private final Thread cleanup = new Thread(this::remove);

    private PostgresServer(Path directory, int port) {
        this.directory = directory;
        this.port = port;
    }

    public static boolean isAvailable() {
        return PROGRAMS.isPresent();
    }

    /** Starts a server. Without PostgreSQL, it skips the test, or fails it where {@code .ci/run} has installed one. */
    public static PostgresServer start() {
        if (!isAvailable() && Boolean.parseBoolean(System.getenv("REQUIRE_POSTGRES"))) {
            throw new AssertionError("PostgreSQL is required, but initdb and pg_ctl were not found");
        }
        assumeTrue(isAvailable(), "Needs PostgreSQL: initdb and pg_ctl on the PATH or in /usr/lib/postgresql");
        PostgresServer server = create();
        Runtime.getRuntime().addShutdownHook(server.cleanup);
        try {
            server.run("initdb", "-U", USER, "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync");
            server.resume();
            return server;
        } catch (RuntimeException failure) {
            server.close();
            throw failure;
        }
    }

    /** The URL includes the user, who needs no password. */
    public String jdbcUrl() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=" + USER;
    }

    public String r2dbcUrl() {
        return "r2dbc:postgresql://" + USER + "@127.0.0.1:" + port + "/postgres";
    }

    /** Stops the server and closes its connections, but keeps the data. */
    public void suspend() {
        run("pg_ctl", "-w", "-m", "fast", "stop");
    }

    /** Starts the server again on the same port. */
    public void resume() {
        String options = "-p " + port + " -c listen_addresses=127.0.0.1 -c unix_socket_directories='' -c fsync=off";
        run("pg_ctl", "-w", "-o", options, "-l", directory.resolve("server.log").toString(), "start");
    }

    @Override
    public void close() {
        Runtime.getRuntime().removeShutdownHook(cleanup);
        remove();
    }

    private static PostgresServer create() {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
            Path directory = Files.createTempDirectory("grapevine-postgres");
            if (IS_ROOT) {
                Files.setOwner(
                        directory,
                        directory
                                .getFileSystem()
                                .getUserPrincipalLookupService()
                                .lookupPrincipalByName(USER));
            }
            return new PostgresServer(directory, free.getLocalPort());
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void remove() {
        if (Files.exists(directory.resolve("data/postmaster.pid"))) {
            run("pg_ctl", "-w", "-m", "immediate", "stop");
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private void run(String program, String... arguments) {
        // PostgreSQL refuses to run as root.
        List<String> command = new ArrayList<>(
                IS_ROOT ? List.of("setpriv", "--reuid", USER, "--regid", USER, "--init-groups") : List.of());
        command.add(PROGRAMS.orElseThrow().resolve(program).toString());
        command.addAll(List.of("-D", directory.resolve("data").toString()));
        command.addAll(List.of(arguments));
        try {
            Path output = Files.createTempFile(directory, program, ".out");
            Process process = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            if (!process.waitFor(2, TimeUnit.MINUTES) || process.exitValue() != 0) {
                process.destroyForcibly();
                Path log = directory.resolve("server.log");
                throw new IllegalStateException(command + " failed: " + Files.readString(output)
                        + (Files.exists(log) ? Files.readString(log) : ""));
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(interrupted);
        }
    }

    /** Debian keeps the server's programs off the PATH, in a directory for each version. */
    private static Optional<Path> findPrograms() {
        if (OS.WINDOWS.isCurrentOs()) {
            return Optional.empty();
        }
        File[] versions = new File("/usr/lib/postgresql").listFiles();
        Stream<Path> debian = versions == null
                ? Stream.empty()
                : Arrays.stream(versions).sorted(Comparator.reverseOrder()).map(home -> Path.of(home.getPath(), "bin"));
        Stream<Path> path = Arrays.stream(
                        System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
                .map(Path::of);
        return Stream.concat(debian, path)
                .filter(bin -> Stream.of("initdb", "pg_ctl", "postgres")
                        .allMatch(program -> Files.isExecutable(bin.resolve(program))))
                .findFirst();
    }
}
