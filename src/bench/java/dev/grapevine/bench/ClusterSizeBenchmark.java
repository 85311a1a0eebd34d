package dev.grapevine.bench;

import dev.grapevine.process.HostedCluster;
import dev.grapevine.process.MeasuredCluster;
import dev.grapevine.protocol.peer.IdleBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * Measures idle cost, delivery time and detection time against the size of a cluster on real sockets, beside Serf.
 *
 * <p>It needs Linux and Debian's {@code serf}. It counts the packets of the loopback interface, so run it in a network
 * namespace of its own, or on a quiet machine. {@code --mesh}, {@code --partial} and {@code --serf} list the sizes for each
 * system. Partial-view mode is forced by a {@code maxPeers} of 24. The manual's table uses
 * {@code --mesh 180 --partial , --serf 180} and {@code --mesh , --partial 100,500 --serf ,}. A comma is an empty list.
 *
 * <p>Each cluster runs once. Its members start {@code --pause} milliseconds apart, or three times that in a
 * full mesh of more than 180. Up to 100 members, each publishes
 * and writes once. In larger clusters only the measured sender does: a publisher's first message in partial-view mode
 * crosses every link, and two cores need minutes for those of 500 publishers.
 * After a rest of 20 s, the idle cost is measured for a minute, or in a large full mesh for one interval of its idle
 * digests. Nine messages and nine writes follow, then one kill and one freeze.
 */
@NullMarked
public final class ClusterSizeBenchmark {

    private static final String MESH = "full mesh";
    private static final String PARTIAL = "partial-view mode";
    private static final String SERF = "Serf";

    static final String FORMED = "formed (s)";
    static final String CPU = "idle CPU (% of a core)";
    static final String PACKETS = "idle packets/s";
    static final String MESSAGE = "message (ms)";
    static final String WRITE = "write (ms)";
    static final String KILL = "kill (s)";
    static final String FREEZE = "freeze (s)";

    private static final int PARTIAL_MAX_PEERS = 24;
    private static final int MAX_SENDERS = 100;
    private static final int MAX_MESH_AT_FULL_RATE = 180;
    private static final int REST_SECONDS = 20;
    private static final int MIN_IDLE_SECONDS = 60;
    private static final int IDLE_DIGEST_SECONDS = 10;
    private static final int DELIVERIES = 9;

    private final Recording recording = new Recording();
    private final Arguments arguments;

    private ClusterSizeBenchmark(Arguments arguments) {
        this.arguments = arguments;
    }

    public static void main(String[] args) throws IOException, InterruptedException {
        Arguments arguments = new Arguments(args);
        ClusterSizeBenchmark benchmark = new ClusterSizeBenchmark(arguments);
        for (int size : arguments.numbers("mesh", "16,100,180,250")) {
            benchmark.run(MESH, size, new HostedCluster(0));
        }
        for (int size : arguments.numbers("partial", "100,500")) {
            benchmark.run(PARTIAL, size, new HostedCluster(PARTIAL_MAX_PEERS));
        }
        for (int size : arguments.numbers("serf", "16,100,180")) {
            benchmark.run(SERF, size, new SerfAgents());
        }
    }

    private void run(String system, int size, MeasuredCluster cluster) throws IOException, InterruptedException {
        String name = system + " " + size;
        try (cluster) {
            long began = System.nanoTime();
            int slowdown = system.equals(MESH) && size > MAX_MESH_AT_FULL_RATE ? 3 : 1;
            cluster.start(
                    size, Duration.ofMillis(arguments.number("pause", 250)).multipliedBy(slowdown));
            add(FORMED, name, (System.nanoTime() - began) / 1e9);
            if (size <= MAX_SENDERS) {
                cluster.useAll();
            } else if (cluster instanceof HostedCluster grapevine) {
                grapevine.publish();
                grapevine.write();
            }
            int digestSeconds = system.equals(MESH) ? IDLE_DIGEST_SECONDS * IdleBudget.stretch(size - 1) : 0;
            measureIdleCost(name, size, cluster, Math.max(MIN_IDLE_SECONDS, digestSeconds));
            for (int i = 0; i < DELIVERIES; i++) {
                add(MESSAGE, name, cluster.publish().toMillis());
                TimeUnit.SECONDS.sleep(1);
                if (cluster instanceof HostedCluster grapevine) {
                    add(WRITE, name, grapevine.write().toMillis());
                    TimeUnit.SECONDS.sleep(1);
                }
            }
            add("false deaths", name, cluster.deaths());
            add(KILL, name, cluster.kill().toMillis() / 1e3);
            add(FREEZE, name, cluster.freeze().toMillis() / 1e3);
        }
        recording.write(arguments);
    }

    private void measureIdleCost(String name, int size, MeasuredCluster cluster, int seconds)
            throws IOException, InterruptedException {
        TimeUnit.SECONDS.sleep(REST_SECONDS);
        Duration cpu = cluster.cpuTime();
        long packets = loopbackPackets();
        TimeUnit.SECONDS.sleep(seconds);
        add(CPU, name, cluster.cpuTime().minus(cpu).toNanos() / 1e7 / seconds);
        add(PACKETS, name, (loopbackPackets() - packets) / (double) seconds / size);
    }

    private static long loopbackPackets() throws IOException {
        String counters = Files.readAllLines(Path.of("/proc/self/net/dev")).stream()
                .map(String::strip)
                .filter(line -> line.startsWith("lo:"))
                .findFirst()
                .orElseThrow();
        return Long.parseLong(counters.split("[: ]+", -1)[2]);
    }

    private void add(String figure, String cluster, double value) {
        System.out.printf("%s: %s %.3f%n", cluster, figure, value);
        recording.add(figure, cluster, List.of(value));
    }
}
