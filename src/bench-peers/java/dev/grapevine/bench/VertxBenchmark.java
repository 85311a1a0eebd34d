package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Compares Vert.x's clustered event bus on Grapevine and on Hazelcast: how long a node takes to start, and how long sends fail after
 * the process of a consumer was killed or frozen. Every run starts three new processes, and the cluster managers take turns.
 *
 * <p>The manual's results use {@code --kills 5 --freezes 1}, and vertx-hazelcast 5.1.5 with Hazelcast 5.7.0. Both
 * managers have their defaults and the same address list. A start lasts until {@code buildClustered} completes. With
 * absent seeds, it includes Grapevine's {@code readyGracePeriod}. One node then sends a request every 5 ms to the other
 * two, and the youngest is killed or frozen. A send without a reply in 2 s has failed.
 */
@NullMarked
public final class VertxBenchmark {

    private static final List<String> OPTIONS = List.of("-Xmx512m");

    /** Milliseconds by figure and cluster manager. */
    private final Map<String, Map<String, Samples>> figures = new LinkedHashMap<>();

    private VertxBenchmark() {}

    /**
     * Prints the table.
     *
     * @param args {@code --kills} and {@code --freezes}, the numbers of runs
     * @throws Exception if a process fails, or sends do not recover
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        int kills = arguments.number("kills", 7);
        VertxBenchmark benchmark = new VertxBenchmark();
        Samples unclustered = new Samples();
        for (int run = 0; run < kills + arguments.number("freezes", 3); run++) {
            for (String kind : List.of(VertxHost.GRAPEVINE, VertxHost.HAZELCAST)) {
                benchmark.add("start-up of a first node that lists only itself", kind, startAlone(kind));
                benchmark.run(kind, run >= kills);
            }
            unclustered.add(startAlone(VertxHost.UNCLUSTERED) / 1e6);
        }
        benchmark.print();
        System.out.println("\nStart-up without a cluster, ms: " + unclustered.cell(0));
    }

    private void run(String kind, boolean freezes) throws IOException, InterruptedException {
        String ports = FanoutCluster.freePorts(3);
        List<Host> hosts = new ArrayList<>();
        try {
            for (int index = 0; index < 3; index++) {
                hosts.add(start(kind, ports, index));
            }
            Host sender = hosts.get(0);
            Host victim = hosts.get(2);
            add("start-up of a first node that lists two absent nodes", kind, Long.parseLong(sender.ask("start-up")));
            add("start-up of a node that joins two", kind, Long.parseLong(victim.ask("start-up")));
            hosts.get(1).ask("consume");
            victim.ask("consume");
            sender.ask("send");
            long signalled = System.nanoTime();
            if (freezes) {
                victim.freeze();
            } else {
                victim.close();
            }
            long failed = Long.parseLong(sender.ask("last-failure " + signalled));
            add("from `kill " + (freezes ? "-STOP" : "-9") + "` to the last failed send", kind, failed - signalled);
        } finally {
            hosts.forEach(Host::close);
        }
    }

    private static long startAlone(String kind) throws IOException {
        try (Host host = start(kind, FanoutCluster.freePorts(1), 0)) {
            return Long.parseLong(host.ask("start-up"));
        }
    }

    private static Host start(String kind, String ports, int index) throws IOException {
        Host host = new Host(OPTIONS, VertxHost.class, kind, ports, Integer.toString(index));
        host.answer();
        return host;
    }

    private void add(String figure, String kind, long nanos) {
        System.err.printf(Locale.ROOT, "%s, %s: %.0f ms%n", kind, figure, nanos / 1e6);
        figures.computeIfAbsent(figure, absent -> new LinkedHashMap<>())
                .computeIfAbsent(kind, absent -> new Samples())
                .add(nanos / 1e6);
    }

    private void print() {
        System.out.println("| Milliseconds | Grapevine | Hazelcast | Ratio |\n|---|---|---|---|");
        figures.forEach((figure, kinds) -> {
            Samples grapevine = kinds.get(VertxHost.GRAPEVINE);
            Samples hazelcast = kinds.get(VertxHost.HAZELCAST);
            System.out.printf(
                    Locale.ROOT,
                    "| %s | %s | %s | %.2f |%n",
                    figure,
                    grapevine.cell(0),
                    hazelcast.cell(0),
                    grapevine.median() / hazelcast.median());
        });
    }
}
