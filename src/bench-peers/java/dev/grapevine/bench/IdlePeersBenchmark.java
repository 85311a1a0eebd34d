package dev.grapevine.bench;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Measures the CPU time of a process with {@code --members} idle members, including the JVM's own threads. All systems
 * run at once. After {@code --warmup} seconds, there are {@code --rounds} of {@code --seconds}. {@code --baseline} adds
 * another build of Grapevine. The manual's results use the defaults.
 *
 * <p>Each system has its default failure detection. Grapevine probes once per second, and JGroups' {@code tcp.xml} sends
 * a heartbeat every 5 s and suspects a member after 40 s.
 */
@NullMarked
public final class IdlePeersBenchmark {
    private static final String FIGURE = "CPU ms/s";

    private final Arguments arguments;
    private final Map<String, FanoutCluster> clusters = new LinkedHashMap<>();

    private IdlePeersBenchmark(Arguments arguments) {
        this.arguments = arguments;
    }

    /** Runs the comparison. */
    public static void main(String[] args) throws Exception {
        IdlePeersBenchmark benchmark = new IdlePeersBenchmark(new Arguments(args));
        try {
            benchmark.run();
        } finally {
            benchmark.clusters.values().forEach(FanoutCluster::close);
        }
    }

    private void run() throws Exception {
        List<String> options = List.of("-Xms512m", "-Xmx1g");
        String baseline = arguments.text("baseline", "");
        if (!baseline.isEmpty()) {
            start("Baseline", GrapevineFanout.class, Host.withBaseline(options, baseline));
            start("Baseline with 1000 maps", ManyMapsFanout.class, Host.withBaseline(options, baseline));
        }
        start("Grapevine", GrapevineFanout.class, options);
        start("Grapevine with 1000 maps", ManyMapsFanout.class, options);
        start("JGroups", JGroupsFanout.class, options);
        Thread.sleep(arguments.number("warmup", 90) * 1000L);

        Recording recording = new Recording();
        int seconds = arguments.number("seconds", 24);
        for (int round = 0; round < arguments.number("rounds", 5); round++) {
            Map<String, Long> before = new LinkedHashMap<>();
            clusters.forEach((name, cluster) -> before.put(name, cluster.processorNanos()));
            Thread.sleep(seconds * 1000L);
            clusters.forEach((name, cluster) -> recording.add(
                    FIGURE, name, List.of((cluster.processorNanos() - before.get(name)) / 1e6 / seconds)));
        }
        clusters.keySet()
                .forEach(name -> System.out.printf(
                        "%s: %s %s%n", name, recording.rounds(FIGURE, name).cell(1), FIGURE));
        recording.write(arguments);
    }

    private void start(String name, Class<? extends Fanout> kind, List<String> options) throws Exception {
        FanoutCluster cluster = new FanoutCluster(kind.getName(), arguments.number("members", 8), false, options);
        clusters.put(name, cluster);
        cluster.awaitReady();
    }
}
