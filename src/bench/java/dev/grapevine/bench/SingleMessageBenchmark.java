package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;

/**
 * Measures single messages of 100 B at 200 per second, in new JVMs and in the steady state. Each system first runs alone
 * for {@code --seconds}, so that it competes with its own JIT compiler only. That is repeated in new JVMs until
 * each has had {@code --starts}. After {@code --warmups} batches of 8,000
 * faster messages, the systems take turns for {@code --rounds} of {@code --messages}. {@code --baseline} lists other builds of Grapevine.
 */
@NullMarked
public final class SingleMessageBenchmark {

    private static final int RATE = 200;

    private final Arguments arguments;
    private final Map<String, FanoutCluster> clusters = new LinkedHashMap<>();
    private final Map<String, Map<String, Samples>> figures = new LinkedHashMap<>();

    SingleMessageBenchmark(Arguments arguments) {
        this.arguments = arguments;
    }

    /** Measures Grapevine without its peers. */
    public static void main(String[] args) throws IOException {
        new SingleMessageBenchmark(new Arguments(args)).run(FanoutBenchmark.ownKinds());
    }

    void run(Map<String, String> kinds) throws IOException {
        List<String> options = new ArrayList<>(List.of("-Xms512m", "-Xmx1g"));
        options.addAll(FanoutBenchmark.OPENED);
        options.addAll(arguments.options());
        try {
            for (int i = 0; i < arguments.number("starts", 1); i++) {
                clusters.values().forEach(FanoutCluster::close);
                startAll(kinds, options);
            }
            for (int batch = 0; batch < arguments.number("warmups", 8); batch++) {
                for (FanoutCluster cluster : clusters.values()) {
                    var unused = latencies(cluster, 8_000, 2_000);
                }
            }
            for (int round = 0; round < arguments.number("rounds", 15); round++) {
                for (Map.Entry<String, FanoutCluster> system : clusters.entrySet()) {
                    measure(system.getKey(), system.getValue(), "warm", arguments.number("messages", 400));
                }
            }
        } finally {
            clusters.values().forEach(FanoutCluster::close);
        }
        report();
    }

    private void startAll(Map<String, String> kinds, List<String> options) throws IOException {
        for (String build : arguments.text("baseline", "").split(",", -1)) {
            if (!build.isEmpty()) {
                start(build, GrapevineFanout.class.getName(), Host.withBaseline(options, build));
            }
        }
        for (String name : arguments.text("kinds", "Grapevine").split(",", -1)) {
            String kind = kinds.get(name);
            if (kind == null) {
                throw new IllegalArgumentException(name + " is not one of " + kinds.keySet());
            }
            start(name, kind, options);
        }
    }

    private void start(String name, String kind, List<String> options) throws IOException {
        String arrangement = arguments.text("arrangement", "8");
        int members = Integer.parseInt(arrangement.replace("p", ""));
        FanoutCluster cluster = new FanoutCluster(kind, members, arrangement.endsWith("p"), options);
        clusters.put(name, cluster);
        cluster.awaitReady();
        measure(name, cluster, "cold", RATE * arguments.number("seconds", 60));
    }

    private void measure(String name, FanoutCluster cluster, String phase, int count) throws IOException {
        double allocated = cluster.allocatedBytes();
        long processor = cluster.processorNanos();
        Samples micros = latencies(cluster, count, RATE);
        note(phase + " p50 µs", name, micros.median());
        note(phase + " p99 µs", name, micros.quantile(0.99));
        note(phase + " CPU µs", name, (cluster.processorNanos() - processor) / 1e3 / count);
        note(phase + " bytes", name, (cluster.allocatedBytes() - allocated) / count);
    }

    private static Samples latencies(FanoutCluster cluster, int count, int rate) throws IOException {
        String answer = cluster.ask("paced " + count + " 100 " + rate);
        if (answer.startsWith("lost")) {
            throw new IllegalStateException("Not every message arrived: " + answer);
        }
        Samples micros = new Samples();
        for (String nanos : answer.split(" ", -1)) {
            micros.add(Long.parseLong(nanos) / 1e3);
        }
        return micros;
    }

    private void note(String figure, String system, double value) {
        figures.computeIfAbsent(figure, absent -> new LinkedHashMap<>())
                .computeIfAbsent(system, absent -> new Samples())
                .add(value);
    }

    private void report() throws IOException {
        Recording recording = new Recording();
        System.out.println("| Per message | " + String.join(" | ", clusters.keySet()) + " |");
        System.out.println("|---".repeat(clusters.size() + 1) + "|");
        figures.forEach((figure, systems) -> {
            System.out.print("| " + figure);
            systems.forEach((system, samples) -> {
                System.out.print(" | " + samples.cell(0));
                recording.add(figure, system, samples.values());
            });
            System.out.println(" |");
        });
        recording.write(arguments);
    }
}
