package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipEvent.Type;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The part of {@link IdleBenchmark} that runs all members in the calling process. Fails if a member is suspected. */
@NullMarked
final class IdleCluster {

    private static final int JOINS_AT_ONCE = 5;
    private static final long SAMPLE_MILLIS = 250;

    /** The share of all processors below which the process has recovered from the latest joins. */
    private static final double CALM = 0.6;

    private final List<Grapevine> nodes = new ArrayList<>();
    private final AtomicLong suspicions = new AtomicLong();
    private final String seed = Placement.HOST + ":" + FanoutCluster.freePorts(1);

    IdleCluster() throws IOException {}

    /** Grows the cluster to each of the ascending sizes, and measures it there. */
    void run(int[] sizes, int warmup, int windows, int seconds) throws IOException, InterruptedException {
        System.out.println(
                "| members | CPU of a core: process | per member | its event loop | wake-ups/s of an event loop |");
        System.out.println("|---|---|---|---|---|");
        for (int members : sizes) {
            while (nodes.size() < members) {
                join();
            }
            Thread.sleep(warmup * 1000L);
            suspicions.set(0);
            for (int window = 0; window < windows; window++) {
                Use before = Use.now();
                Thread.sleep(seconds * 1000L);
                print(before, Use.now());
            }
        }
    }

    private void join() throws InterruptedException {
        String address = nodes.isEmpty() ? seed : Placement.HOST + ":0";
        Grapevine node =
                Grapevine.builder("idle").bind(address).seeds(seed).daemon(true).build();
        node.membership()
                .filter(event -> event.type() == Type.SUSPECTED)
                .subscribe(event -> suspicions.incrementAndGet());
        nodes.add(node.start().block(Fanout.PATIENCE));
        if (nodes.size() % JOINS_AT_ONCE == 0) {
            awaitCalm();
        }
    }

    /** Busy event loops starve the JIT compiler that they share, and interpreted they cannot keep up with further joins. */
    private static void awaitCalm() throws InterruptedException {
        double limit = CALM * Runtime.getRuntime().availableProcessors() * SAMPLE_MILLIS * 1e6;
        long end = System.nanoTime() + Fanout.PATIENCE.toNanos();
        long before;
        do {
            if (System.nanoTime() - end > 0) {
                throw new IllegalStateException("The members saturate the processors");
            }
            before = cpuNanos();
            Thread.sleep(SAMPLE_MILLIS);
        } while (cpuNanos() - before > limit);
    }

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    private void print(Use before, Use after) {
        for (Grapevine node : nodes) {
            node.views().takeUntil(view -> view.size() == nodes.size()).blockLast(Duration.ofSeconds(10));
        }
        double nanos = after.at - before.at;
        double process = 100 * (after.processNanos - before.processNanos) / nanos;
        System.out.printf(
                Locale.ROOT,
                "| %d | %.2f %% | %.2f %% | %.2f %% | %.1f |%n",
                nodes.size(),
                process,
                process / nodes.size(),
                100 * (after.loopNanos - before.loopNanos) / nanos / nodes.size(),
                1e9 * (after.wakeUps - before.wakeUps) / nanos / nodes.size());
        if (suspicions.get() > 0) {
            throw new IllegalStateException("The cluster is not stable: " + suspicions + " suspicions");
        }
    }

    /** The processor time of this process and of its event loops, and how often those have slept. */
    private record Use(long at, long processNanos, long loopNanos, long wakeUps) {

        static Use now() throws IOException {
            long loopNanos = 0;
            long wakeUps = 0;
            try (Stream<Path> tasks = Files.list(Path.of("/proc/self/task"))) {
                for (Path task : tasks.toList()) {
                    List<String> status = status(task);
                    if (status.contains("Name:\tgrapevine-idle")) {
                        loopNanos += Long.parseLong(
                                Files.readString(task.resolve("schedstat")).split(" ")[0]);
                        wakeUps += field(status, "voluntary_ctxt_switches:");
                    }
                }
            }
            return new Use(System.nanoTime(), cpuNanos(), loopNanos, wakeUps);
        }

        private static List<String> status(Path task) {
            try {
                return Files.readAllLines(task.resolve("status"));
            } catch (IOException ended) { // an idle pool thread
                return List.of();
            }
        }

        private static long field(List<String> status, String name) {
            return status.stream()
                    .filter(line -> line.startsWith(name))
                    .mapToLong(
                            line -> Long.parseLong(line.substring(name.length()).strip()))
                    .sum();
        }
    }
}
