package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Replicated maps: how long writes take until all members hold them, what an entry takes of the heap, and how long a read takes.
 * Each kind of cluster has a process of its own and is asked in turn. Run: {@code mvn -Pbench
 * -Dbench.main=dev.grapevine.bench.MapsBenchmark};
 * {@code -Dbench.args="--members 8 --writes 10000 --warmups 10 --rounds 11 --entries 1000000 --kinds Grapevine"} to change.
 * A system drops out when its puts have taken {@code --seconds} (20) in all. {@code --entries 0} leaves out heap and reads, and
 * {@code --record} names a file for the {@link Recording} of the writes. {@code --baseline} names the jar of another build,
 * which then takes turns with this one, and {@code --footprint 1} adds the heap per key of a small map.
 */
public final class MapsBenchmark {

    private static final int REST_MILLIS = 200;
    private static final String BASELINE = "Grapevine, baseline";

    private final Map<String, Class<?>> kinds;
    private final Arguments arguments;

    MapsBenchmark(Map<String, Class<?>> kinds, Arguments arguments) {
        this.kinds = kinds;
        this.arguments = arguments;
        kinds.keySet()
                .retainAll(Set.of(arguments
                        .text("kinds", String.join(",", kinds.keySet()))
                        .split(",")));
        if (!arguments.text("baseline", "").isEmpty()) {
            kinds.put(BASELINE, GrapevineMaps.class);
        }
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
        System.out.println("| | puts by one, ms: median (range) | updates by all, ms: median (range) |");
        System.out.println("|---|---|---|");
        writes(arguments.number("members", 8), arguments.number("writes", 10_000));
        if (arguments.number("footprint", 0) > 0) {
            footprints(arguments.number("members", 8), arguments.number("writes", 10_000));
        }
        int entries = arguments.number("entries", 1_000_000);
        if (entries == 0) {
            return;
        }
        System.out.println();
        System.out.println("| | entries | heap an entry, B | get of a hot key, ns | of any key, ns |");
        System.out.println("|---|---|---|---|---|");
        for (String kind : kinds.keySet()) {
            entries(kind, entries);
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
            long longestNanos = arguments.number("seconds", 20) * 1_000_000_000L;
            for (int round = 0; round < warmups + arguments.number("rounds", 11); round++) {
                for (String kind : kinds.keySet()) {
                    List<Long> putsSoFar = puts.computeIfAbsent(kind, any -> new ArrayList<>());
                    List<Long> updatesSoFar = updates.computeIfAbsent(kind, any -> new ArrayList<>());
                    if (putsSoFar.stream().mapToLong(Long::longValue).sum() < longestNanos) {
                        Thread.sleep(REST_MILLIS);
                        putsSoFar.add(Long.valueOf(hosts.get(kind).ask("puts " + count)));
                        updatesSoFar.add(Long.valueOf(hosts.get(kind).ask("updates " + count)));
                    }
                }
            }
            report(puts, updates, warmups);
        } finally {
            hosts.values().forEach(Host::close);
        }
    }

    private void report(Map<String, List<Long>> puts, Map<String, List<Long>> updates, int warmups) throws IOException {
        Recording recording = new Recording();
        for (String kind : kinds.keySet()) {
            Samples put = millis(puts.get(kind), warmups);
            Samples updated = millis(updates.get(kind), warmups);
            System.out.printf("| %s | %s | %s |%n", kind, put.cell(0), updated.cell(0));
            recording.add("ms for puts by one", kind, put.values());
            recording.add("ms for updates by all", kind, updated.values());
        }
        recording.write(arguments);
    }

    /** Of the rounds after those to warm up; of the last one where there was no time for more. */
    private static Samples millis(List<Long> nanos, int warmups) {
        Samples millis = new Samples();
        nanos.stream().skip(Math.min(warmups, nanos.size() - 1)).forEach(each -> millis.add(each / 1e6));
        return millis;
    }

    private void footprints(int members, int count) throws IOException {
        System.out.printf("%n| | heap per key of %,d, B |%n|---|---|%n", count);
        for (String kind : kinds.keySet()) {
            try (Host host = host(kind, members, "-Xmx2g")) {
                host.answer();
                host.ask("puts 100"); // what a map needs once is not counted
                System.out.printf("| %s | %s |%n", kind, host.ask("footprint " + count));
            }
        }
    }

    private void entries(String kind, int count) throws IOException {
        try (Host host = host(kind, 2, "-Xmx5g")) {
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
        return new Host(
                kind.equals(BASELINE) ? Host.withBaseline(all, arguments.text("baseline", "")) : all,
                MapsHost.class,
                kinds.get(kind).getName(),
                FanoutCluster.freePorts(members));
    }
}
