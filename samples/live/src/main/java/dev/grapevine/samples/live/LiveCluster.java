package dev.grapevine.samples.live;

import dev.grapevine.samples.live.LiveInstance.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs a local cluster of three instances, each in its own process. A killed instance is restarted after a delay, to
 * demonstrate failure detection and rejoining.
 */
public final class LiveCluster {

    /** The HTTP port of the first instance; the others use the following ports. */
    static final int FIRST_HTTP_PORT = 8081;

    /** The gossip port of the first instance; the others use the following ports. */
    static final int FIRST_GOSSIP_PORT = 7941;

    private static final Path DATA = Path.of("data").toAbsolutePath();
    private static final int SIZE = 3;
    private static final int RESTART_DELAY_SECONDS = 15;
    private static final int SECONDS_TO_STOP = 10;

    private final LiveInstance[] instances = new LiveInstance[SIZE];
    private final ScheduledExecutorService restarts = Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "returns");
        thread.setDaemon(true);
        return thread;
    });
    private final CountDownLatch ready = new CountDownLatch(SIZE);
    private boolean stopping;

    private LiveCluster() {}

    /** Runs the cluster until it is interrupted or, with {@code --exit-with-parent}, until its parent process ends. */
    public static void main(String[] args) throws IOException, InterruptedException {
        for (int index = 0; index < SIZE; index++) {
            requireFree(FIRST_HTTP_PORT + index);
            requireFree(FIRST_GOSSIP_PORT + index);
        }
        ExampleFlags examples = new ExampleFlags(DATA);
        LiveCluster cluster = new LiveCluster();
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::stop, "stop"));
        if (List.of(args).contains("--exit-with-parent")) {
            ParentProcessWatcher.start();
        }
        for (int index = 0; index < SIZE; index++) {
            cluster.start(index);
        }
        cluster.ready.await();
        cluster.add(examples);
        cluster.printInstructions();
        new CountDownLatch(1).await();
    }

    private synchronized void start(int index) {
        if (stopping) {
            return;
        }
        String name = "live-" + (index + 1);
        Ports ports = new Ports(FIRST_HTTP_PORT + index, FIRST_GOSSIP_PORT + index);
        LiveInstance instance = LiveInstance.start(name, ports, seeds(), DATA, line -> onOutput(name, line));
        instances[index] = instance;
        instance.ended().thenAccept(code -> ended(index, code));
        print(name, "process " + instance.pid() + " started");
    }

    private synchronized void ended(int index, int code) {
        if (stopping) {
            return;
        }
        print(
                instances[index].name(),
                "process " + instances[index].pid() + " exited with code " + code + "; restarting in "
                        + RESTART_DELAY_SECONDS + " s");
        restarts.schedule(() -> start(index), RESTART_DELAY_SECONDS, TimeUnit.SECONDS);
    }

    private void add(ExampleFlags examples) throws InterruptedException {
        try {
            examples.addTo(instances[0].url());
        } catch (IOException e) {
            print(instances[0].name(), "failed to create the example flags: " + e.getMessage());
        }
    }

    private synchronized void printInstructions() {
        StringBuilder text = new StringBuilder("\nThree instances are running. Open any of them:\n");
        for (LiveInstance instance : instances) {
            text.append("  ")
                    .append(instance.url())
                    .append("   process ")
                    .append(instance.pid())
                    .append('\n');
        }
        text.append("\nIsolate an instance on any page, change flags on both sides, then heal the partition.\n");
        text.append("Isolate the leader. Another instance takes over after about 10 s.\n");
        text.append("Slow down an instance. Its links lag, and the others carry on.\n");
        text.append("Enqueue jobs on the first page, then kill their sender. The others finish them.\n");
        text.append("Kill the first instance:                ")
                .append(System.getProperty("os.name").startsWith("Windows") ? "taskkill /F /PID " : "kill -9 ")
                .append(instances[0].pid())
                .append('\n');
        text.append("Add a fourth from a second terminal:    mvn -Prun-live,one -Dport=8084\n");
        text.append("Stop with Ctrl-C. The flags are kept for the next run; to reset them, delete ")
                .append(DATA)
                .append('\n');
        System.out.println(text);
    }

    private synchronized void stop() {
        stopping = true;
        restarts.shutdownNow();
        List<LiveInstance> started =
                Stream.of(instances).filter(Objects::nonNull).toList();
        started.forEach(LiveInstance::stop);
        try {
            for (LiveInstance instance : started) {
                instance.awaitEnd(SECONDS_TO_STOP);
            }
        } catch (InterruptedException e) {
            started.forEach(LiveInstance::kill);
            Thread.currentThread().interrupt();
        }
    }

    private static void requireFree(int port) {
        try (ServerSocket probe = new ServerSocket()) {
            probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        } catch (IOException e) {
            System.err.println("Port " + port + " is in use (" + e.getMessage()
                    + "). Stop the process that uses it, such as another sample cluster");
            System.exit(1);
        }
    }

    /** Returns the gossip ports of all three instances. A node may list itself as a seed, so all share one list. */
    static List<Integer> seeds() {
        return List.of(FIRST_GOSSIP_PORT, FIRST_GOSSIP_PORT + 1, FIRST_GOSSIP_PORT + 2);
    }

    private void onOutput(String name, String line) {
        print(name, line);
        if (line.contains("Started " + LiveApplication.class.getSimpleName())) {
            ready.countDown();
        }
    }

    private static void print(String name, String line) {
        System.out.println(name + " | " + line);
    }
}
