package dev.grapevine.samples.shop;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Runs three local instances of the shop, each in its own process. */
public final class ShopCluster implements AutoCloseable {

    /** The ports for browsers and for the other instances. */
    record Ports(int web, int gossip) {}

    private static final int SECONDS_TO_START = 90;
    private static final int SECONDS_TO_STOP = 10;

    private final List<Ports> ports;
    private final List<Process> instances = new ArrayList<>();
    private final List<CompletableFuture<Void>> starts = new ArrayList<>();

    ShopCluster(List<Ports> ports) throws IOException {
        this.ports = ports;
        for (int index = 0; index < ports.size(); index++) {
            start("shop-" + (index + 1), ports.get(index));
        }
    }

    /** Runs the cluster until it is interrupted or, with {@code --exit-with-parent}, until its parent process ends. */
    public static void main(String[] args) throws Exception {
        ShopCluster cluster = new ShopCluster(IntStream.of(1, 2, 3)
                .mapToObj(each -> new Ports(8090 + each, 7950 + each))
                .toList());
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close, "stop"));
        cluster.awaitStart();
        System.out.println("\nThree shop instances are running. Open any of them, and change a price or log in:");
        for (int index = 0; index < cluster.instances.size(); index++) {
            System.out.println("  " + cluster.url(index) + "  (process "
                    + cluster.instances.get(index).pid() + ")");
        }
        System.out.println("\nStop with Ctrl-C.\n");
        if (List.of(args).contains("--exit-with-parent")) {
            exitAtEndOfInput();
        }
        new CountDownLatch(1).await();
    }

    private static void exitAtEndOfInput() throws IOException {
        System.in.readAllBytes();
        System.exit(0);
    }

    private void start(String name, Ports own) throws IOException {
        Process process =
                new ProcessBuilder(command(name, own)).redirectErrorStream(true).start();
        CompletableFuture<Void> started = new CompletableFuture<>();
        Thread output = new Thread(() -> follow(name, process, started), name);
        output.setDaemon(true);
        output.start();
        instances.add(process);
        starts.add(started);
    }

    private List<String> command(String name, Ports own) {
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
                Instance.class.getName(),
                "--server.port=" + own.web(),
                "--grapevine.name=" + name,
                "--grapevine.bind=127.0.0.1:" + own.gossip(),
                "--grapevine.seeds="
                        + ports.stream()
                                .map(each -> "127.0.0.1:" + each.gossip())
                                .collect(Collectors.joining(","))));
        return command;
    }

    private static void follow(String name, Process process, CompletableFuture<Void> started) {
        process.inputReader(StandardCharsets.UTF_8).lines().forEach(line -> {
            System.out.println(name + " | " + line);
            if (line.contains("Started ShopApplication")) {
                started.complete(null);
            }
        });
        System.out.println(name + " | exited");
        started.completeExceptionally(new IllegalStateException(name + " exited during startup; see its output above"));
    }

    /** Waits until all instances have started, and fails if one exits or times out. */
    void awaitStart() throws Exception {
        CompletableFuture.allOf(starts.toArray(CompletableFuture[]::new)).get(SECONDS_TO_START, TimeUnit.SECONDS);
    }

    String url(int index) {
        return "http://127.0.0.1:" + ports.get(index).web() + "/";
    }

    /** Kills an instance, like {@code kill -9}. */
    void kill(int index) {
        instances.get(index).toHandle().destroyForcibly();
    }

    /** Stops all instances gracefully, by closing their input. On Windows, {@code destroy()} would kill them. */
    @Override
    public void close() {
        instances.forEach(ShopCluster::closeInput);
        try {
            for (Process each : instances) {
                each.waitFor(SECONDS_TO_STOP, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        instances.forEach(each -> each.toHandle().destroyForcibly());
    }

    private static void closeInput(Process process) {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            process.toHandle().destroyForcibly();
        }
    }

    /** The entry point of a child process, which exits when its parent closes its input or terminates. */
    static final class Instance {

        private Instance() {}

        public static void main(String[] args) throws IOException {
            ShopApplication.main(args);
            exitAtEndOfInput();
        }
    }
}
