package dev.grapevine.bench;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;

/** The loads of {@link CallBenchmark}, each with two figures per round. */
enum CallLoad {
    SEQUENTIAL_REQUESTS("One request at a time", "p50, µs", "p99, µs"),
    CONCURRENT_REQUESTS(CallHost.IN_FLIGHT + " requests in flight", "Thousand requests/s", "CPU µs per request"),
    JOBS("Acknowledged jobs", "Thousand jobs/s", "CPU µs per job");

    private final String title;
    private final String first;
    private final String second;

    CallLoad(String title, String first, String second) {
        this.title = title;
        this.first = first;
        this.second = second;
    }

    String heading() {
        return "| %s | %s | %s |".formatted(title, first, second);
    }

    void record(Recording recording, String system, double[] figures) {
        recording.add(first, system, List.of(figures[0]));
        recording.add(second, system, List.of(figures[1]));
    }

    /** Makes {@code count} calls and returns the figures that the heading names. */
    double[] measure(CallCluster cluster, int count) throws IOException {
        return this == SEQUENTIAL_REQUESTS ? latency(cluster, count) : throughput(cluster, count);
    }

    private static double[] latency(CallCluster cluster, int count) throws IOException {
        long[] nanos = Arrays.stream(cluster.call("sequential", count).split(" "))
                .mapToLong(Long::parseLong)
                .sorted()
                .toArray();
        return new double[] {nanos[count / 2] / 1e3, nanos[(int) (count * 0.99)] / 1e3};
    }

    private double[] throughput(CallCluster cluster, int count) throws IOException {
        long processor = cluster.processorNanos();
        long start = System.nanoTime();
        if (this == JOBS) {
            cluster.call("start", count);
            cluster.finishJobs();
        } else {
            cluster.call("concurrent", count);
        }
        long nanos = System.nanoTime() - start;
        return new double[] {count * 1e6 / nanos, (cluster.processorNanos() - processor) / 1e3 / count};
    }
}
