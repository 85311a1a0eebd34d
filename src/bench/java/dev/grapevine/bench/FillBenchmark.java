package dev.grapevine.bench;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.ReplicatedMap;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import reactor.core.publisher.Flux;

/**
 * How long a newcomer takes to be filled with a replicated map over real sockets, how long its node's thread stands still
 * meanwhile at the longest, and what an entry takes of its heap beyond key and value. Run: {@code mvn -Pbench
 * -Dbench.main=dev.grapevine.bench.FillBenchmark -Dbench.args="--entries 1000000 --bytes 100 --runs 3"}.
 */
public final class FillBenchmark {

    private static final String CLUSTER = "fill";
    private static final int KEY_BYTES = 12;

    private FillBenchmark() {}

    /**
     * Fills newcomers one after the other and prints a line for each.
     *
     * @param args {@code --name value} pairs
     */
    public static void main(String[] args) throws InterruptedException {
        Arguments arguments = new Arguments(args);
        int entries = arguments.number("entries", 1_000_000);
        int bytes = arguments.number("bytes", 100);
        Grapevine first = node(null);
        ReplicatedMap<String, String> full = first.map("filled", Codecs.utf8());
        String value = "v".repeat(bytes);
        Flux.range(0, entries).flatMap(i -> full.put(key(i), value)).then().block();
        System.out.println("| entries | value, B | filled, s | processor time of both nodes' threads, s"
                + " | longest standstill, ms | heap an entry, B |");
        System.out.println("|---|---|---|---|---|---|");
        long heap = usedBytes();
        for (int run = 0; run < arguments.number("runs", 3); run++) {
            run(first, entries, bytes, heap);
        }
        first.stop().block();
    }

    private static void run(Grapevine first, int entries, int bytes, long heap) throws InterruptedException {
        long processorBefore = processorNanos();
        long begin = System.nanoTime();
        Grapevine joiner = node(first.self().address().toString());
        ReplicatedMap<String, String> filled = joiner.map("filled", Codecs.utf8());
        AtomicLong longest = new AtomicLong();
        Thread probe = new Thread(() -> probe(joiner.map("probe", Codecs.utf8()), longest), "probe");
        probe.start();
        while (filled.get(key(entries - 1)) == null) {
            LockSupport.parkNanos(1_000_000);
        }
        double seconds = (System.nanoTime() - begin) / 1e9;
        double processor = (processorNanos() - processorBefore) / 1e9;
        probe.interrupt();
        probe.join();
        long each = (usedBytes() - heap) / entries - KEY_BYTES - bytes;
        System.out.printf(
                Locale.ROOT,
                "| %,d | %d | %.2f | %.2f | %.0f | %d |%n",
                entries,
                bytes,
                seconds,
                processor,
                longest.get() / 1e6,
                each);
        joiner.stop().block();
    }

    /** A write completes when the node's thread has taken it. */
    private static void probe(ReplicatedMap<String, String> map, AtomicLong longest) {
        while (!Thread.currentThread().isInterrupted()) {
            long begin = System.nanoTime();
            map.put("key", "value").toFuture().join();
            longest.accumulateAndGet(System.nanoTime() - begin, Math::max);
            LockSupport.parkNanos(1_000_000);
        }
    }

    /** What the threads of the nodes have used, which a busy machine does not change much. */
    private static long processorNanos() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        return Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
                .filter(thread -> thread != null && thread.getThreadName().equals("grapevine-" + CLUSTER))
                .mapToLong(thread -> threads.getThreadCpuTime(thread.getThreadId()))
                .sum();
    }

    private static Grapevine node(String seed) {
        var builder = Grapevine.builder(CLUSTER).bind("127.0.0.1:0");
        Grapevine node = (seed == null ? builder : builder.seeds(seed)).build();
        node.start().block();
        return node;
    }

    private static String key(int number) {
        return String.format(Locale.ROOT, "key-%08d", number);
    }

    private static long usedBytes() {
        System.gc();
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory();
    }
}
