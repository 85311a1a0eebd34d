package dev.grapevine.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Locks among three processes: without contention, with 50 waiters, and held by the thousand. The systems take turns in
 * each round, and the figures are medians over the rounds. Two holders of a lock fail the run.
 *
 * <p>Run: {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.LockBenchmark}, or {@code LockPeersBenchmark} with {@code
 * -Pbench,peers}. The default arguments are {@code --parts uncontended,contended,held --rule majority --warmups 25
 * --rounds 7 --millis 1000 --locks 5000,16384 --seconds 32}. {@code --baseline} names another build of Grapevine to take turns with.
 * {@code --options} adds options for the members' JVMs,
 * separated by spaces.
 *
 * <p>Without contention, one caller takes and releases one lock at a time, each with a new name. With contention, the
 * waiters are spread over the processes, and each holds the lock for 50 µs. The smallest share is that of the process
 * with the fewest acquisitions, so about 32 % is fair. A wait as long as the turn means that a waiter starved.
 *
 * <p>Held locks are taken 64 at a time, and kept for longer than the lease times of Grapevine (10 s) and Redisson (30
 * s). A lock has survived if its release reports no loss. CPU time covers all processes, including Redis.
 */
public final class LockBenchmark {

    private static final int MEMBERS = 3;
    private static final int WAITERS = 50;
    private static final int REST_MILLIS = 100;

    private final Arguments arguments;
    private final int millis;
    private final Map<String, Class<? extends Locks>> kinds =
            new LinkedHashMap<>(Map.of("Grapevine", GrapevineLocks.class));
    private final Map<String, List<Host>> clusters = new LinkedHashMap<>();

    @FunctionalInterface
    private interface Turn {

        double[] measure(String kind) throws IOException;
    }

    LockBenchmark(Arguments arguments) {
        this.arguments = arguments;
        this.millis = arguments.number("millis", 1_000);
    }

    /**
     * Measures Grapevine alone.
     *
     * @param args {@code --name value} pairs
     * @throws Exception if a process fails, or a lock has two holders
     */
    public static void main(String[] args) throws Exception {
        new LockBenchmark(new Arguments(args)).run();
    }

    void addPeer(String kind, Class<? extends Locks> member) {
        kinds.put(kind, member);
    }

    void run() throws IOException, InterruptedException {
        kinds.putAll(Host.andBaseline(kinds, arguments));
        Path shared = Files.write(Files.createTempFile("holders", null), new byte[Integer.BYTES]);
        try {
            for (String kind : kinds.keySet()) {
                clusters.put(kind, start(kind, kinds.get(kind), shared));
            }
            for (String part :
                    arguments.text("parts", "uncontended,contended,held").split(",")) {
                switch (part) {
                    case "uncontended" -> compare(this::uncontended, "p50 µs", "p99 µs");
                    case "contended" -> compare(this::contended, "Locks/s", "Smallest share, %", "Longest wait, ms");
                    case "held" -> compareHeld();
                    default ->
                        throw new IllegalArgumentException(
                                "--parts takes uncontended, contended and held, not " + part);
                }
            }
        } finally {
            clusters.values().forEach(hosts -> hosts.forEach(Host::terminate));
            Files.delete(shared);
        }
    }

    private List<Host> start(String kind, Class<?> member, Path shared) throws IOException {
        List<String> options = Host.options(kind, arguments);
        String ports = FanoutCluster.freePorts(MEMBERS);
        List<Host> hosts = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            hosts.add(
                    new Host(options, LockHost.class, member.getName(), ports, Integer.toString(i), shared.toString()));
        }
        for (Host host : hosts) {
            host.answer();
        }
        return hosts;
    }

    private void compare(Turn turn, String... columns) throws IOException, InterruptedException {
        Map<String, List<Samples>> rows = new LinkedHashMap<>();
        kinds.keySet()
                .forEach(kind -> rows.put(
                        kind,
                        Arrays.stream(columns).map(column -> new Samples()).toList()));
        for (int round = -arguments.number("warmups", 25); round < arguments.number("rounds", 7); round++) {
            for (String kind : kinds.keySet()) {
                Thread.sleep(REST_MILLIS);
                double[] figures = turn.measure(kind);
                for (int i = 0; round >= 0 && i < columns.length; i++) {
                    rows.get(kind).get(i).add(figures[i]);
                }
            }
        }
        printHeading(columns);
        rows.forEach((kind, row) -> System.out.printf(
                "| %s | %s |%n",
                kind, row.stream().map(figure -> figure.cell(0)).collect(Collectors.joining(" | "))));
    }

    private double[] uncontended(String kind) throws IOException {
        return ask(clusters.get(kind).get(0), "uncontended " + millis);
    }

    private double[] contended(String kind) throws IOException {
        List<Host> hosts = clusters.get(kind);
        for (int i = 0; i < MEMBERS; i++) {
            hosts.get(i).ask("contend " + millis + " " + (WAITERS + i) / MEMBERS);
        }
        DoubleSummaryStatistics acquired = new DoubleSummaryStatistics();
        double longestWait = 0;
        for (Host host : hosts) {
            double[] answer = ask(host, "finish");
            acquired.accept(answer[0]);
            longestWait = Math.max(longestWait, answer[1]);
            if (answer[2] > 0) {
                throw new IllegalStateException(kind + " granted a held lock " + (long) answer[2] + " times");
            }
        }
        double total = acquired.getSum();
        return new double[] {total * 1e3 / millis, 100 * acquired.getMin() / Math.max(1, total), longestWait};
    }

    private void compareHeld() throws IOException, InterruptedException {
        int seconds = arguments.number("seconds", 32); // beyond Redisson's lease time, so that both must renew
        printHeading("Locks", "Granted", "Survived", "CPU ms per second");
        for (int count : arguments.numbers("locks", "5000,16384")) {
            for (String kind : kinds.keySet()) {
                Host holder = clusters.get(kind).get(0);
                double granted = ask(holder, "acquire " + count)[0];
                long before = processorNanos(kind);
                Thread.sleep(seconds * 1_000L);
                double load = (processorNanos(kind) - before) / 1e6 / seconds;
                double survived = ask(holder, "release")[0];
                System.out.printf(
                        Locale.ROOT, "| %s | %,d | %,.0f | %,.0f | %,.0f |%n", kind, count, granted, survived, load);
            }
        }
    }

    private long processorNanos(String kind) {
        return clusters.get(kind).stream().mapToLong(Host::processorNanos).sum();
    }

    private static double[] ask(Host host, String command) throws IOException {
        return Arrays.stream(host.ask(command).split(" "))
                .mapToDouble(Double::parseDouble)
                .toArray();
    }

    private static void printHeading(String... columns) {
        System.out.printf("%n| System | %s |%n|---|%s%n", String.join(" | ", columns), "---|".repeat(columns.length));
    }
}
