package dev.grapevine.samples.live;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** An instance running in a child process, bound to loopback. */
final class LiveInstance {

    /** The ports for browsers and for the other instances. */
    record Ports(int http, int gossip) {}

    private final String name;
    private final Ports ports;
    private final Process process;

    private LiveInstance(String name, Ports ports, Process process) {
        this.name = name;
        this.ports = ports;
        this.process = process;
    }

    /**
     * Starts an instance with the class path of this process.
     *
     * @param name the display name
     * @param ports the ports to bind
     * @param seeds the gossip ports of all instances
     * @param data the parent of each instance's storage directory
     * @param output receives each line of the process's output, on a dedicated thread
     * @param arguments further arguments of the application
     */
    static LiveInstance start(
            String name, Ports ports, List<Integer> seeds, Path data, Consumer<String> output, String... arguments) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx192m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC"));
        if (Runtime.version().feature() >= 24) {
            command.addAll(List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
        }
        command.addAll(List.of(
                "-cp",
                System.getProperty("java.class.path"),
                LiveApplication.class.getName(),
                "--exit-with-parent",
                "--server.port=" + ports.http(),
                "--grapevine.name=" + name,
                "--grapevine.storage.path=" + data.resolve(name),
                "--grapevine.bind=127.0.0.1:" + ports.gossip(),
                "--grapevine.seeds="
                        + String.join(
                                ",",
                                seeds.stream().map(port -> "127.0.0.1:" + port).toList())));
        command.addAll(List.of(arguments));
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            LiveInstance instance = new LiveInstance(name, ports, process);
            Thread reader = new Thread(() -> instance.read(output), name + "-output");
            reader.setDaemon(true);
            reader.start();
            return instance;
        } catch (IOException e) {
            throw new UncheckedIOException("Could not start " + name, e);
        }
    }

    private void read(Consumer<String> output) {
        try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8)) {
            lines.lines().forEach(output);
        } catch (IOException | UncheckedIOException e) {
            output.accept("(failed to read further output: " + e.getMessage() + ")");
        }
    }

    String name() {
        return name;
    }

    Ports ports() {
        return ports;
    }

    long pid() {
        return process.pid();
    }

    String url() {
        return "http://127.0.0.1:" + ports.http() + "/";
    }

    CompletableFuture<Integer> ended() {
        return process.onExit().thenApply(Process::exitValue);
    }

    /** Kills the process without a graceful shutdown, like {@code kill -9}. */
    void kill() {
        process.destroyForcibly();
    }

    /** Requests a graceful shutdown through {@link ParentProcessWatcher}. On Windows, {@code destroy()} would kill. */
    void stop() {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            kill();
        }
    }

    /** Waits for the process to exit, and kills it after the timeout. */
    void awaitEnd(long seconds) throws InterruptedException {
        if (!process.waitFor(seconds, TimeUnit.SECONDS)) {
            process.destroyForcibly();
        }
    }
}
