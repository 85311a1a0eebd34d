package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Requests and jobs of 100 bytes from one process to two others. The systems take turns in each round, and the figures
 * are medians over the rounds. A lost or repeated call fails the run.
 *
 * <p>Run: {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.CallBenchmark}, or {@code CallPeersBenchmark} with
 * {@code -Pbench,peers}. The default arguments are {@code --parts requests,jobs,memory --warmups 15 --rounds 9 --millis
 * 1000 --jobs 10000000}. {@code --baseline} names another build of Grapevine to take turns with.
 * {@code --options} adds options for the members' JVMs, separated by spaces, and
 * {@code --record} names a file for the {@link Recording}.
 */
public final class CallBenchmark {

    private static final String GRAPEVINE = "Grapevine";
    private static final int MIN_COUNT = 1_000;
    private static final int REST_MILLIS = 100;
    private static final int HEAP_SAMPLES = 10;

    private final Arguments arguments;
    private final Recording recording = new Recording();
    private final Map<String, Class<?>> requests = new LinkedHashMap<>(Map.of(GRAPEVINE, GrapevineRequests.class));
    private final Map<String, Class<?>> jobs = new LinkedHashMap<>(Map.of(GRAPEVINE, GrapevineJobs.class));

    CallBenchmark(Arguments arguments) {
        this.arguments = arguments;
    }

    /**
     * Measures Grapevine alone.
     *
     * @param args {@code --name value} pairs
     * @throws Exception if a process fails, or a call is lost or repeated
     */
    public static void main(String[] args) throws Exception {
        new CallBenchmark(new Arguments(args)).run();
    }

    void addPeer(String kind, Class<?> member) {
        (Requests.class.isAssignableFrom(member) ? requests : jobs).put(kind, member);
    }

    void run() throws IOException, InterruptedException {
        for (String part : arguments.text("parts", "requests,jobs,memory").split(",")) {
            switch (part) {
                case "requests" -> compare(requests, CallLoad.SEQUENTIAL_REQUESTS, CallLoad.CONCURRENT_REQUESTS);
                case "jobs" -> compare(jobs, CallLoad.JOBS);
                case "memory" -> memory(arguments.number("jobs", 10_000_000));
                default -> throw new IllegalArgumentException("--parts takes requests, jobs and memory, not " + part);
            }
        }
    }

    void compare(Map<String, Class<?>> kinds, CallLoad... loads) throws IOException, InterruptedException {
        Map<String, CallCluster> clusters = new LinkedHashMap<>();
        try {
            for (var kind : Host.andBaseline(kinds, arguments).entrySet()) {
                clusters.put(kind.getKey(), start(kind.getKey(), kind.getValue()));
            }
            for (CallLoad load : loads) {
                print(load, rounds(load, clusters));
            }
            recording.write(arguments);
        } finally {
            clusters.values().forEach(CallCluster::close);
        }
    }

    /** The figures of each system in the rounds after the warm-up. */
    private Map<String, List<double[]>> rounds(CallLoad load, Map<String, CallCluster> clusters)
            throws IOException, InterruptedException {
        Map<String, List<double[]>> figures = new LinkedHashMap<>();
        Map<String, Integer> counts = new HashMap<>();
        for (int round = -arguments.number("warmups", 15); round < arguments.number("rounds", 9); round++) {
            for (String kind : clusters.keySet()) {
                Thread.sleep(REST_MILLIS);
                int count = counts.getOrDefault(kind, MIN_COUNT);
                long start = System.nanoTime();
                double[] taken = load.measure(clusters.get(kind), count);
                // Every system's turn takes about the same time, whatever its speed.
                double fitting = count * 1e6 * arguments.number("millis", 1_000) / (System.nanoTime() - start);
                counts.put(kind, Math.max(MIN_COUNT, (int) fitting));
                clusters.get(kind).verify();
                if (round >= 0) {
                    figures.computeIfAbsent(kind, any -> new ArrayList<>()).add(taken);
                    load.record(recording, kind, taken);
                }
            }
        }
        return figures;
    }

    private static void print(CallLoad load, Map<String, List<double[]>> figures) {
        System.out.printf("%n%s%n|---|---|---|%n", load.heading());
        figures.forEach(
                (kind, rounds) -> System.out.printf("| %s | %s | %s |%n", kind, cell(rounds, 0), cell(rounds, 1)));
    }

    /** The median and the range. */
    private static String cell(List<double[]> rounds, int column) {
        double[] sorted =
                rounds.stream().mapToDouble(round -> round[column]).sorted().toArray();
        return String.format(
                Locale.ROOT, "%,.1f (%,.1f to %,.1f)", sorted[sorted.length / 2], sorted[0], sorted[sorted.length - 1]);
    }

    /** Samples during a single {@code sendAll}, so that whatever one call accumulates shows too. */
    private void memory(int count) throws IOException {
        System.out.printf("%n| Jobs done | Sender, MB | Worker 1, MB | Worker 2, MB |%n|---|---|---|---|%n");
        try (CallCluster cluster = start(GRAPEVINE, GrapevineJobs.class)) {
            printHeaps(0, cluster);
            cluster.call("start", count);
            for (int sample = 1; sample < HEAP_SAMPLES; sample++) {
                long done = (long) count * sample / HEAP_SAMPLES;
                cluster.awaitHandled(done);
                printHeaps(done, cluster);
            }
            cluster.finishJobs();
            printHeaps(count, cluster);
            cluster.verify();
        }
    }

    static void printHeaps(long done, CallCluster cluster) throws IOException {
        long[] bytes = cluster.heaps();
        System.out.printf(
                Locale.ROOT, "| %,d | %.1f | %.1f | %.1f |%n", done, bytes[0] / 1e6, bytes[1] / 1e6, bytes[2] / 1e6);
    }

    CallCluster start(String kind, Class<?> member) throws IOException {
        List<String> options = Host.options(kind, arguments);
        return new CallCluster(kind, member, options);
    }
}
