package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Replicated maps: how long writes take until all members hold them, what an entry takes of the heap, and how long a read takes.
 * Each kind of cluster has a process of its own and is asked in turn. Run: {@code mvn -Pbench
 * -Dbench.main=dev.grapevine.bench.MapsBenchmark}, with {@code -Pbench,peers} and {@code MapsPeersBenchmark} beside its peers;
 * {@code -Dbench.args="--members 8 --writes 10000 --warmups 10 --rounds 11 --entries 1000000 --kinds Grapevine"} to change.
 */
public final class MapsBenchmark {

    private static final int REST_MILLIS = 200;

    /** Who has taken longer for its puts takes part in no further round. */
    private static final long LONGEST_NANOS = 20_000_000_000L;

    private final Map<String, Class<?>> kinds;
    private final Arguments arguments;

    MapsBenchmark(Map<String, Class<?>> kinds, Arguments arguments) {
        this.kinds = kinds;
        this.arguments = arguments;
        kinds.keySet()
                .retainAll(Set.of(arguments
                        .text("kinds", String.join(",", kinds.keySet()))
                        .split(",")));
    }

    static Map<String, Class<?>> ownKinds() {
        Map<String, Class<?>> kinds = new LinkedHashMap<>();
        kinds.put("Grapevine", GrapevineMaps.class);
        return kinds;
    }

    /**
     * Measures Grapevine alone.
     *
     * @param args {@code --name value} pairs
     * @throws Exception if a process cannot be started
     */
    public static void main(String[] args) throws Exception {
        new MapsBenchmark(ownKinds(), new Arguments(args)).run();
    }

    void run() throws IOException, InterruptedException {
        System.out.println("| | puts by one, ms: median (least) | updates by all, ms: median (least) |");
        System.out.println("|---|---|---|");
        writes(arguments.number("members", 8), arguments.number("writes", 10_000));
        System.out.println();
        System.out.println("| | entries | heap an entry, B | get of a hot key, ns | of any key, ns |");
        System.out.println("|---|---|---|---|---|");
        for (String kind : kinds.keySet()) {
            entries(kind, arguments.number("entries", 1_000_000));
        }
    }

    private void writes(int members, int count) throws IOException, InterruptedException {
        Map<String, Host> hosts = new LinkedHashMap<>();
        Map<String, List<Long>> puts = new LinkedHashMap<>();
        Map<String, List<Long>> updates = new LinkedHashMap<>();
        try {
            for (String kind : kinds.keySet()) {
                hosts.put(kind, host(kind, members, "-Xmx2g"));
                hosts.get(kind).answer();
            }
            int warmups = arguments.number("warmups", 10);
            for (int round = 0; round < warmups + arguments.number("rounds", 11); round++) {
                for (String kind : kinds.keySet()) {
                    List<Long> putsSoFar = puts.computeIfAbsent(kind, any -> new ArrayList<>());
                    List<Long> updatesSoFar = updates.computeIfAbsent(kind, any -> new ArrayList<>());
                    if (putsSoFar.stream().mapToLong(Long::longValue).sum() < LONGEST_NANOS) {
                        Thread.sleep(REST_MILLIS);
                        putsSoFar.add(Long.valueOf(hosts.get(kind).ask("puts " + count)));
                        updatesSoFar.add(Long.valueOf(hosts.get(kind).ask("updates " + count)));
                    }
                }
            }
            for (String kind : kinds.keySet()) {
                System.out.printf(
                        "| %s | %s | %s |%n", kind, text(puts.get(kind), warmups), text(updates.get(kind), warmups));
            }
        } finally {
            hosts.values().forEach(Host::close);
        }
    }

    /** Of the rounds after those to warm up; of the last one where there was no time for more. */
    private static String text(List<Long> nanos, int warmups) {
        List<Long> sorted = nanos.stream()
                .skip(Math.min(warmups, nanos.size() - 1))
                .sorted()
                .toList();
        return String.format(Locale.ROOT, "%.0f (%.0f)", sorted.get(sorted.size() / 2) / 1e6, sorted.get(0) / 1e6);
    }

    private void entries(String kind, int count) throws IOException {
        try (Host host = host(kind, 2, "-Xmx5g", "-Dlog=0")) {
            host.answer();
            String[] heap = host.ask("heap " + count).split(" ");
            System.out.printf(
                    "| %s | %,d | %s | %s | %s |%n",
                    kind, Integer.valueOf(heap[0]), heap[1], host.ask("hot 1"), host.ask("any " + heap[0]));
        }
    }

    private Host host(String kind, int members, String... options) throws IOException {
        List<String> all = new ArrayList<>(FanoutBenchmark.OPENED);
        all.addAll(arguments.options());
        all.addAll(List.of(options));
        return new Host(all, MapsHost.class, kinds.get(kind).getName(), FanoutCluster.freePorts(members));
    }
}
