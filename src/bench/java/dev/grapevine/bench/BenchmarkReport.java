package dev.grapevine.bench;

import static dev.grapevine.bench.ClusterSizeBenchmark.CPU;
import static dev.grapevine.bench.ClusterSizeBenchmark.FORMED;
import static dev.grapevine.bench.ClusterSizeBenchmark.FREEZE;
import static dev.grapevine.bench.ClusterSizeBenchmark.KILL;
import static dev.grapevine.bench.ClusterSizeBenchmark.MESSAGE;
import static dev.grapevine.bench.ClusterSizeBenchmark.PACKETS;
import static dev.grapevine.bench.ClusterSizeBenchmark.WRITE;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import javax.xml.parsers.ParserConfigurationException;
import org.jspecify.annotations.NullMarked;

/**
 * Generates the plots and the marked tables of the benchmark page from the {@link Recording recordings} in
 * {@code docs/benchmarks/results}. Run: {@code mvn -Pbench -Dbench.main=dev.grapevine.bench.BenchmarkReport}.
 */
@NullMarked
public final class BenchmarkReport {

    private static final Path SUMMARY = Path.of("docs/benchmarks.md");
    private static final Path PAGES = Path.of("docs/benchmarks");
    private static final String GRAPEVINE = "Grapevine";
    private static final String SINGLE = "Grapevine (single calls)";
    private static final String SMALL = "3p: thousand msg/s of 100 B";
    private static final String LARGE = "3p: thousand msg/s of 1024 B";
    private static final String P50 = "3p: p50 µs at 200 msg/s";
    private static final String P99 = "3p: p99 µs at 200 msg/s";
    private static final String REQUESTS = "Thousand requests/s";
    private static final String JOBS = "Thousand jobs/s";

    /** The smallest ratio that is shown as 1.0. */
    private static final double PARITY = 0.995;

    private final Recording three = read("messages-3");
    private final Recording calls = read("calls");

    private BenchmarkReport() {}

    /**
     * Rewrites the plots and tables.
     *
     * @param args none
     * @throws Exception if a recording lacks a figure, or a page lacks a table's markers
     */
    public static void main(String[] args) throws Exception {
        BenchmarkReport report = new BenchmarkReport();
        report.summary();
        report.throughputPlot();
        clusterSizes();
    }

    private static void clusterSizes() throws IOException {
        List<String> figures = List.of(FORMED, CPU, PACKETS, MESSAGE, WRITE, KILL, FREEZE);
        List<List<String>> rows = new ArrayList<>(List.of(row("Members", figures)));
        for (Recording sizes : List.of(read("cluster-sizes"), read("partial-view"))) {
            for (String cluster : sizes.systems(FORMED)) {
                rows.add(row(
                        cluster,
                        figures.stream()
                                .map(figure -> cell(sizes, figure, cluster))
                                .toList()));
            }
        }
        replace(SUMMARY, "sizes", rows);
    }

    private static String cell(Recording run, String figure, String system) {
        if (!run.systems(figure).contains(system)) {
            return "";
        }
        Samples values = run.rounds(figure, system);
        return values.values().size() == 1 ? rounded(values.median(), 2) : range(values, 2);
    }

    private static Recording read(String name) {
        return Recording.read(PAGES.resolve("results/" + name + ".csv"));
    }

    /** One workload of Grapevine beside its peers. */
    private record Comparison(String label, Recording run, String figure, String system, List<String> peers) {

        /** Grapevine's speed over the peer's in each round; the ratio of two times is therefore inverted. */
        Samples ratio(String peer) {
            List<Double> own = run.rounds(figure, system).values();
            List<Double> other = run.rounds(figure, peer).values();
            if (own.size() != other.size()) {
                throw new IllegalArgumentException(peer + " and " + system + " differ in their rounds of " + figure);
            }
            boolean rate = figure.toLowerCase(Locale.ROOT).contains("thousand");
            Samples ratios = new Samples();
            for (int i = 0; i < own.size(); i++) {
                ratios.add(rate ? own.get(i) / other.get(i) : other.get(i) / own.get(i));
            }
            return ratios;
        }

        String cell(String peer) {
            Samples ratio = ratio(peer);
            return (ratio.median() < PARITY ? "**%s**" : "%s").formatted(range(ratio, 2));
        }
    }

    private void summary() throws IOException, ParserConfigurationException {
        List<String> nats = List.of("NATS");
        List<String> peers = List.of("NATS", "Redis", "RabbitMQ", "JGroups");
        List<Comparison> ofThree = List.of(
                new Comparison("`publish`, 100 B", three, SMALL, SINGLE, peers),
                new Comparison("`publish`, 1 KiB", three, LARGE, SINGLE, peers),
                new Comparison("median latency", three, P50, SINGLE, peers),
                new Comparison("p99 latency", three, P99, SINGLE, peers));
        List<Comparison> ofCalls = List.of(
                new Comparison("`request`, 256 in flight", calls, REQUESTS, GRAPEVINE, nats),
                new Comparison("`request`, median latency", calls, "p50 µs", GRAPEVINE, nats),
                new Comparison("`request`, p99 latency", calls, "p99 µs", GRAPEVINE, nats),
                new Comparison("`sendAll`", calls, JOBS, GRAPEVINE, List.of("Redis Streams", "RabbitMQ")));
        replace(SUMMARY, "three", byPeer("Three processes", ofThree));
        List<List<String>> rows = new ArrayList<>(List.of(List.of("Three processes", "Other system", "Ratio")));
        ofCalls.forEach(each -> each.peers().forEach(peer -> rows.add(List.of(each.label(), peer, each.cell(peer)))));
        replace(SUMMARY, "calls", rows);

        RangePlot plot = new RangePlot(
                "Grapevine beside the fastest peer",
                "Grapevine's speed over the peer's: median and range",
                2,
                "Grapevine is ahead",
                "the peer is ahead");
        addFastest(plot, ofThree);
        addFastest(plot, ofCalls);
        plot.write(PAGES.resolve("ratios.svg"));
    }

    /** Adds each workload's least favourable ratio. */
    private static void addFastest(RangePlot plot, List<Comparison> comparisons) {
        for (Comparison each : comparisons) {
            String peer = each.peers().stream()
                    .min(Comparator.comparingDouble(name -> each.ratio(name).median()))
                    .orElseThrow();
            Samples ratio = each.ratio(peer);
            plot.add(
                    each.label().replace("`", "") + " (" + peer.split(" ", 2)[0] + ")",
                    ratio.median() < PARITY ? "the peer is ahead" : "Grapevine is ahead",
                    ratio);
        }
    }

    private void throughputPlot() throws IOException, ParserConfigurationException {
        RangePlot plot = new RangePlot(
                "One process publishes to two others",
                "Thousand messages per second: median and range",
                10,
                "100 B",
                "1 KiB");
        for (String system : three.systems(SMALL)) {
            String name = system.equals(SINGLE) ? GRAPEVINE : system;
            plot.add(name, "100 B", three.rounds(SMALL, system));
            plot.add(name, "1 KiB", three.rounds(LARGE, system));
        }
        plot.write(PAGES.resolve("throughput.svg"));
    }

    private static List<List<String>> byPeer(String title, List<Comparison> comparisons) {
        List<List<String>> rows =
                new ArrayList<>(List.of(row(title, comparisons.get(0).peers())));
        comparisons.forEach(each ->
                rows.add(row(each.label(), each.peers().stream().map(each::cell).toList())));
        return rows;
    }

    private static List<String> row(String first, List<String> others) {
        List<String> row = new ArrayList<>(List.of(first));
        row.addAll(others);
        return row;
    }

    private static String range(Samples values, int digits) {
        return "%s (%s–%s)"
                .formatted(
                        rounded(values.median(), digits),
                        rounded(values.quantile(0), digits),
                        rounded(values.quantile(1), digits));
    }

    private static String rounded(double value, int digits) {
        BigDecimal rounded = new BigDecimal(value).round(new MathContext(digits));
        int decimals = Math.max(0, digits - rounded.precision() + rounded.scale());
        return String.format(Locale.ROOT, "%,." + decimals + "f", rounded);
    }

    /** Replaces what stands between a table's two markers. */
    private static void replace(Path page, String table, List<List<String>> rows) throws IOException {
        String text = Files.readString(page);
        String opening = "<!-- generated:" + table + " -->";
        int start = text.indexOf(opening);
        int end = text.indexOf("<!-- end -->", start);
        if (start < 0 || end < 0) {
            throw new IllegalStateException(page + " lacks " + opening + " or its <!-- end -->");
        }
        List<String> lines = rows.stream()
                .map(row -> "| " + String.join(" | ", row) + " |\n")
                .collect(Collectors.toCollection(ArrayList::new));
        lines.add(1, "|---".repeat(rows.get(0).size()) + "|\n");
        Files.writeString(
                page, text.substring(0, start) + opening + "\n" + String.join("", lines) + "\n" + text.substring(end));
    }
}
