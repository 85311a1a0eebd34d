package dev.grapevine.process;

import static dev.grapevine.process.BadLinkCluster.IMPAIRED;

import dev.grapevine.bench.Arguments;
import dev.grapevine.process.MemberProcess.Told;
import dev.grapevine.simulation.IsolationChecker;
import dev.grapevine.simulation.LinkEvent;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.NullMarked;

/**
 * Exposes Grapevine and Serf to the same faults of one host's link, and prints a Markdown table.
 *
 * <p>The manual's results use {@code --rounds 3 --only forgotten,reaches,loss,saturated}. Each round has a new cluster.
 * The benchmark needs Linux, root, and Debian's iproute2, nftables and serf.
 * Four network namespaces share a bridge, and each runs a member and a Serf agent
 * with default settings. Only Grapevine also carries a feed: 3 MB/s with the thin link, and otherwise 50 kB/s.
 *
 * <p>Removals are counted per observer, including the impaired host. The message delay is the longest time until a
 * healthy host's message, or a later one, arrives or the fault ends. Serf's messages are two user events per second,
 * and their delay includes the start of its command-line client. The slowest operation covers messages, writes,
 * requests and keyed jobs among the healthy members.
 */
@NullMarked
public final class BadLinkBenchmark {

    private static final long NEVER = IsolationChecker.NEVER;
    private static final long NOT_APPLICABLE = -1;

    private static final List<Scenario> SCENARIOS = List.of(
            new Scenario("vanished host", 50, network -> network.isolate(IMPAIRED)),
            new Scenario("forgotten connections", 50, network -> network.forgetConnections(IMPAIRED)),
            new Scenario("reaches only one host", 50, network -> network.isolateExceptFrom(IMPAIRED, 2)),
            new Scenario("40 % packet loss", 50, network -> network.losePackets(IMPAIRED, 40)),
            new Scenario("10 Mbit/s, saturated", 3_000, network -> network.limitBandwidth(IMPAIRED, 10)));

    private final Map<String, List<Result>> rows = new LinkedHashMap<>();

    private BadLinkBenchmark() {}

    /** Takes {@code --rounds}, each fault's {@code --seconds}, and {@code --only} with parts of faults' names. */
    public static void main(String[] args) throws IOException, InterruptedException {
        Arguments arguments = new Arguments(args);
        BadLinkBenchmark benchmark = new BadLinkBenchmark();
        List<String> only = List.of(arguments.text("only", "").split(",", -1));
        for (int round = 0; round < arguments.number("rounds", 3); round++) {
            for (Scenario scenario : SCENARIOS) {
                if (only.stream().anyMatch(scenario.name()::contains)) {
                    benchmark.run(scenario, Duration.ofSeconds(arguments.number("seconds", 20)));
                }
            }
        }
        benchmark.print();
    }

    private void run(Scenario scenario, Duration length) throws IOException, InterruptedException {
        try (BadLinkCluster cluster = BadLinkCluster.create();
                SerfCluster serf = new SerfCluster(cluster.network)) {
            serf.start();
            cluster.start(scenario.feedRate());
            scenario.fault().inject(cluster.network);
            long from = System.currentTimeMillis();
            cluster.runFor(length);
            Period fault = new Period(from, System.currentTimeMillis());
            cluster.network.healLink(IMPAIRED);
            long slowestOperation = cluster.finish(Duration.ofSeconds(20)).longestHealthyDelay();
            List<Arrival> arrivals = cluster.events().stream()
                    .filter(event -> event.kind() == LinkEvent.Kind.MESSAGE && event.from() == 0)
                    .map(event -> new Arrival(event.to(), event.value(), event.millis()))
                    .toList();
            List<Long> removals = cluster.removals().stream().map(Told::millis).toList();
            add(scenario.name() + " | Grapevine", fault.result(removals, arrivals, slowestOperation));
            add(scenario.name() + " | Serf", fault.result(serf.removals, serf.arrivals, NOT_APPLICABLE));
        }
    }

    private void add(String row, Result result) {
        System.out.println(row + ": " + result);
        rows.computeIfAbsent(row, unused -> new ArrayList<>()).add(result);
    }

    private void print() {
        System.out.println("\n| Fault | System | Removals | First removal, s | Message delay to that host, s"
                + " | Message delay to the others, s | Slowest operation of the others, s |\n" + "|---".repeat(7)
                + "|");
        rows.forEach((row, results) -> System.out.printf(
                "| %s | %s | %s | %s | %s | %s |%n",
                row,
                cell(results, Result::removals, Long::toString),
                cell(results, Result::firstRemoval, millis -> seconds(millis, "none")),
                cell(results, Result::impairedDelay, millis -> seconds(millis, "none arrived")),
                cell(results, Result::healthyDelay, millis -> seconds(millis, "none arrived")),
                cell(results, Result::slowestOperation, millis -> seconds(millis, "failed"))));
    }

    /** Formats the median, and the range if there is one. */
    private static String cell(List<Result> results, ToLongFunction<Result> figure, LongFunction<String> format) {
        List<String> sorted =
                results.stream().mapToLong(figure).sorted().mapToObj(format).toList();
        String min = sorted.get(0);
        String max = sorted.get(sorted.size() - 1);
        return min.equals(max) ? min : sorted.get(sorted.size() / 2) + " (" + min + "–" + max + ")";
    }

    private static String seconds(long millis, String never) {
        if (millis == NOT_APPLICABLE) {
            return "";
        }
        return millis == NEVER ? never : String.format(Locale.ROOT, millis < 995 ? "%.2f" : "%.1f", millis / 1000.0);
    }

    /** A message of the first host has reached a member. */
    record Arrival(int member, long sent, long received) {}

    private record Period(long from, long to) {

        Result result(List<Long> removals, List<Arrival> arrivals, long slowestOperation) {
            List<Long> during =
                    removals.stream().filter(this::contains).sorted().toList();
            return new Result(
                    during.size(),
                    during.isEmpty() ? NEVER : during.get(0) - from,
                    longestDelay(arrivals, IMPAIRED),
                    Math.max(longestDelay(arrivals, 1), longestDelay(arrivals, 2)),
                    slowestOperation);
        }

        /** A message counts until it or a later one arrives, or the fault ends, so that a lost one has a delay too. */
        private long longestDelay(List<Arrival> arrivals, int member) {
            List<Arrival> there = arrivals.stream()
                    .filter(arrival ->
                            arrival.member() == member && contains(arrival.sent()) && contains(arrival.received()))
                    .toList();
            if (there.isEmpty()) {
                return NEVER;
            }
            return arrivals.stream()
                    .mapToLong(Arrival::sent)
                    .filter(this::contains)
                    .map(sent -> there.stream()
                                    .filter(arrival -> arrival.sent() >= sent)
                                    .mapToLong(Arrival::received)
                                    .min()
                                    .orElse(to)
                            - sent)
                    .max()
                    .orElseThrow();
        }

        private boolean contains(long millis) {
            return from <= millis && millis <= to;
        }
    }

    private record Result(
            long removals, long firstRemoval, long impairedDelay, long healthyDelay, long slowestOperation) {}

    private record Scenario(String name, int feedRate, Fault fault) {}

    private interface Fault {
        void inject(NamespaceNetwork network) throws IOException, InterruptedException;
    }
}
