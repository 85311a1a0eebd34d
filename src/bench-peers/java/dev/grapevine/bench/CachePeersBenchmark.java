package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Spring's caching annotations in three processes, on Grapevine and on Redis: the latency of an eviction and of a hit,
 * and how often a read in another process is stale after a change. The systems take turns in each round.
 *
 * <p>Run: {@code mvn -Pbench,peers -Dbench.main=dev.grapevine.bench.CachePeersBenchmark}. The default arguments are
 * {@code --warmups 15 --rounds 7 --millis 1000}.
 *
 * <p>Each process has 512 MB of heap, and its methods do no work of their own. The peer is Spring Data Redis 4.0 with
 * Lettuce, on one Redis 7.0 without persistence. By default, it does not wait for an eviction. For latency, one thread
 * loads and evicts a key in a loop. For stale reads, a fourth process asks one application to evict, and then asks
 * another to read. With {@code eviction-wait=0}, Grapevine sends such rapid evictions in batches of 5 ms.
 */
@NullMarked
public final class CachePeersBenchmark {

    private static final int MEMBERS = 3;
    private static final int CHANGES = 200;
    private static final int REST_MILLIS = 100;

    private CachePeersBenchmark() {}

    /**
     * Runs the comparison.
     *
     * @param args {@code --name value} pairs; {@code --redis} names the server's program if it is not on the PATH
     * @throws Exception if a process fails
     */
    public static void main(String[] args) throws Exception {
        Arguments arguments = new Arguments(args);
        boolean hasRedis = Broker.REDIS.takesPart(arguments);
        Map<CacheHost.Kind, List<Host>> clusters = new LinkedHashMap<>();
        Map<CacheHost.Kind, List<Samples>> rows = new LinkedHashMap<>();
        try {
            for (CacheHost.Kind kind : CacheHost.Kind.values()) {
                if (hasRedis || !kind.isRedis()) {
                    clusters.put(kind, start(kind, arguments));
                    rows.put(kind, Stream.generate(Samples::new).limit(4).toList());
                }
            }
            for (int round = -arguments.number("warmups", 15); round < arguments.number("rounds", 7); round++) {
                for (var cluster : clusters.entrySet()) {
                    Thread.sleep(REST_MILLIS);
                    String[] figures = measure(cluster.getValue(), arguments.number("millis", 1_000));
                    for (int i = 0; round >= 0 && i < figures.length; i++) {
                        rows.get(cluster.getKey()).get(i).add(Double.parseDouble(figures[i]));
                    }
                }
            }
        } finally {
            clusters.values().forEach(hosts -> hosts.forEach(Host::terminate));
        }
        System.out.printf(
                "%n| System | Eviction p50 µs | p99 µs | Hit p50 µs | Stale reads of %d |%n|---|---|---|---|---|%n",
                CHANGES);
        rows.forEach((kind, row) -> System.out.printf(
                "| %s | %s |%n",
                kind, row.stream().map(figure -> figure.cell(0)).collect(Collectors.joining(" | "))));
    }

    private static List<Host> start(CacheHost.Kind kind, Arguments arguments) throws IOException {
        List<String> options = new ArrayList<>(arguments.options());
        options.addAll(List.of("-Xms512m", "-Xmx512m"));
        String ports = FanoutCluster.freePorts(MEMBERS);
        List<Host> hosts = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            hosts.add(new Host(options, CacheHost.class, kind.name(), ports, Integer.toString(i)));
            hosts.get(i).answer();
        }
        return hosts;
    }

    /** A read is stale if it returns the cached value instead of the one that a load would get. */
    private static String[] measure(List<Host> hosts, int millis) throws IOException {
        String latencies = hosts.get(0).ask("time " + millis);
        int stale = 0;
        for (int change = 0; change < CHANGES; change++) {
            hosts.get(1).ask("find " + change + " old");
            hosts.get(0).ask("change " + change);
            stale += hosts.get(1).ask("find " + change + " new").equals("old") ? 1 : 0;
        }
        hosts.get(0).ask("clear");
        return (latencies + " " + stale).split(" ");
    }
}
