package dev.grapevine.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * Stored jobs of 100 bytes from one process to two others: their throughput, the idle CPU time with delayed jobs, and
 * the heap over many jobs. A lost or repeated job fails the run.
 *
 * <p>Run: {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.EnqueueBenchmark}, or {@code EnqueuePeersBenchmark} with
 * {@code -Pbench,peers}. The default arguments are {@code --parts jobs,idle,memory --warmups 15 --rounds 9 --millis 1000
 * --delayed 100000 --seconds 10 --jobs 5000000 --directory target-bench}. {@code --options} adds options for the
 * members' JVMs, separated by spaces.
 */
public final class EnqueueBenchmark {

    private static final String GRAPEVINE = "Grapevine";
    private static final int HEAP_SAMPLES = 10;

    private final Arguments arguments;
    private final Map<String, Class<?>> kinds = new LinkedHashMap<>();

    EnqueueBenchmark(Arguments arguments) {
        this.arguments = arguments;
        kinds.put("Grapevine, `enqueue`", GrapevineStoredJobs.class);
        kinds.put("Grapevine, `enqueue`, with storage", GrapevineStoredJobs.Persistent.class);
        kinds.put("Grapevine, `enqueueAll`", GrapevineStoredJobs.Bulk.class);
        kinds.put("Grapevine, `enqueueAll`, with storage", GrapevineStoredJobs.PersistentBulk.class);
    }

    /**
     * Measures Grapevine alone.
     *
     * @param args {@code --name value} pairs
     * @throws Exception if a process fails, or a job is lost or repeated
     */
    public static void main(String[] args) throws Exception {
        new EnqueueBenchmark(new Arguments(args)).run();
    }

    void addPeer(String kind, Class<? extends Jobs> member) {
        kinds.put(kind, member);
    }

    void run() throws IOException, InterruptedException {
        for (String part : arguments.text("parts", "jobs,idle,memory").split(",")) {
            switch (part) {
                case "jobs" -> throughput();
                case "idle" -> idle(arguments.number("delayed", 100_000), arguments.number("seconds", 10));
                case "memory" -> memory(arguments.number("jobs", 5_000_000));
                default -> throw new IllegalArgumentException("--parts takes jobs, idle and memory, not " + part);
            }
        }
    }

    private void throughput() throws IOException, InterruptedException {
        try (StorageDirectory storage = StorageDirectory.in(Path.of(arguments.text("directory", "target-bench")))) {
            new CallBenchmark(arguments.with(
                            GrapevineStoredJobs.STORAGE, storage.path().toString()))
                    .compare(kinds, CallLoad.JOBS);
        }
    }

    /** Two clusters idle at the same time. Both have first run jobs, so that their code is compiled alike. */
    private void idle(int count, int seconds) throws IOException, InterruptedException {
        try (CallCluster empty = startBulk();
                CallCluster holding = startBulk()) {
            runJobs(empty, count);
            runJobs(holding, count);
            holding.call("delay", count);
            holding.awaitStored(count);
            Samples without = new Samples();
            Samples with = new Samples();
            for (int round = -1; round < arguments.number("rounds", 9); round++) {
                long emptyNanos = empty.processorNanos();
                long holdingNanos = holding.processorNanos();
                Thread.sleep(seconds * 1_000L);
                if (round >= 0) {
                    without.add((empty.processorNanos() - emptyNanos) / 1e6 / seconds);
                    with.add((holding.processorNanos() - holdingNanos) / 1e6 / seconds);
                }
            }
            holding.awaitStored(count);
            System.out.printf("%n| Delayed jobs | Idle CPU of three members, ms/s |%n|---|---|%n");
            System.out.printf(Locale.ROOT, "| 0 | %s |%n| %,d | %s |%n", without.cell(1), count, with.cell(1));
        }
    }

    /** Samples while the queue is empty, because a backlog of varying size would hide a leak. */
    private void memory(int count) throws IOException {
        System.out.printf("%n| Jobs done | Sender, MB | Worker 1, MB | Worker 2, MB |%n|---|---|---|---|%n");
        try (CallCluster cluster = startBulk()) {
            CallBenchmark.printHeaps(0, cluster);
            int batch = count / HEAP_SAMPLES;
            for (int sample = 1; sample <= HEAP_SAMPLES; sample++) {
                runJobs(cluster, batch);
                CallBenchmark.printHeaps((long) batch * sample, cluster);
            }
        }
    }

    private static void runJobs(CallCluster cluster, int count) throws IOException {
        cluster.call("start", count);
        cluster.finishJobs();
        cluster.awaitStored(0);
        cluster.verify();
    }

    private CallCluster startBulk() throws IOException {
        return new CallBenchmark(arguments).start(GRAPEVINE, GrapevineStoredJobs.Bulk.class);
    }
}
