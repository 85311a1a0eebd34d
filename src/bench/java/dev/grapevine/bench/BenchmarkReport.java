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
import java.util.stream.Stream;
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
    private static final String SEQUENTIAL = "Grapevine (sequential calls)";
    private static final String SMALL = "thousand msg/s of 100 B";
    private static final String LARGE = "thousand msg/s of 1024 B";
    private static final String P50 = "p50 µs at 200 msg/s";
    private static final String P99 = "p99 µs at 200 msg/s";
    private static final String REQUESTS = "Thousand requests/s";
    private static final String JOBS = "Thousand jobs/s";
    private static final String PUTS = "ms for puts by one";
    private static final String UPDATES = "ms for updates by all";

    /** The smallest ratio that is shown as 1.0. */
    private static final double PARITY = 0.995;

    private final Recording three = read("messages-3");
    private final Recording eight = read("messages-8");
    private final Recording calls = read("calls");
    private final Recording maps = read("maps");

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

    private static void clusterSizes() throws IOException, ParserConfigurationException {
        Recording sizes = read("cluster-sizes");
        List<String> figures = List.of(FORMED, CPU, PACKETS, MESSAGE, WRITE, KILL, FREEZE);
        List<List<String>> rows = new ArrayList<>(List.of(row("Members", figures)));
        for (String cluster : sizes.systems(FORMED)) {
            rows.add(row(
                    cluster,
                    figures.stream().map(figure -> cell(sizes, figure, cluster)).toList()));
        }
        replace(SUMMARY, "sizes", rows);
        SizePlot.write(sizes, List.of(CPU, PACKETS, MESSAGE, KILL, FREEZE), PAGES.resolve("cluster-sizes.svg"));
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

    private static List<Comparison> messages(Recording run, String arrangement, String... systems) {
        List<String> peers = List.of(systems);
        Stream<Comparison> all = Stream.of(
                new Comparison("`publish`, 100 B", run, arrangement + SMALL, SINGLE, peers),
                new Comparison("`publish` in `concatMap`, 100 B", run, arrangement + SMALL, SEQUENTIAL, peers),
                new Comparison("`publishAll`, 100 B", run, arrangement + SMALL, GRAPEVINE, peers),
                new Comparison("`publish`, 1 KiB", run, arrangement + LARGE, SINGLE, peers),
                new Comparison("`publish` in `concatMap`, 1 KiB", run, arrangement + LARGE, SEQUENTIAL, peers),
                new Comparison("`publishAll`, 1 KiB", run, arrangement + LARGE, GRAPEVINE, peers),
                new Comparison("median latency", run, arrangement + P50, SINGLE, peers),
                new Comparison("p99 latency", run, arrangement + P99, SINGLE, peers));
        return all.filter(each -> !each.system().equals(SEQUENTIAL) || arrangement.startsWith("3p"))
                .toList();
    }

    private static List<Comparison> writes(Recording run, String... peers) {
        return List.of(
                new Comparison("`put` by one member", run, PUTS, GRAPEVINE, List.of(peers)),
                new Comparison("`put` by all members", run, UPDATES, GRAPEVINE, List.of(peers)));
    }

    private void summary() throws IOException, ParserConfigurationException {
        List<String> nats = List.of("NATS");
        List<Comparison> ofThree = messages(three, "3p: ", "NATS", "Redis", "RabbitMQ", "JGroups");
        List<Comparison> ofEight = messages(eight, "8p: ", "NATS", "Redis");
        List<Comparison> ofMaps = writes(maps, "JGroups", "Infinispan");
        List<Comparison> ofCalls = List.of(
                new Comparison("`request`, 256 in flight", calls, REQUESTS, GRAPEVINE, nats),
                new Comparison("`request`, median latency", calls, "p50 µs", GRAPEVINE, nats),
                new Comparison("`request`, p99 latency", calls, "p99 µs", GRAPEVINE, nats),
                new Comparison("`sendAll`", calls, JOBS, GRAPEVINE, List.of("Redis Streams", "RabbitMQ")));
        replace(SUMMARY, "three", byPeer("Three processes", ofThree));
        replace(SUMMARY, "eight", byPeer("Eight processes", ofEight));
        replace(SUMMARY, "maps", byPeer("10,000 writes", ofMaps));
        List<List<String>> rows = new ArrayList<>(List.of(List.of("Three processes", "Other system", "Ratio")));
        ofCalls.forEach(each -> each.peers().forEach(peer -> rows.add(List.of(each.label(), peer, each.cell(peer)))));
        replace(SUMMARY, "calls", rows);

        RangePlot plot = new RangePlot(
                "Grapevine beside the fastest peer",
                "Grapevine's speed over the peer's: median and range",
                2,
                "Grapevine is ahead",
                "the peer is ahead");
        addFastest(plot, "3 processes: ", ofThree);
        addFastest(plot, "8 processes: ", ofEight);
        addFastest(plot, "", ofCalls);
        addFastest(plot, "map: ", ofMaps);
        plot.write(PAGES.resolve("ratios.svg"));
    }

    /** Adds each workload's least favourable ratio. */
    private static void addFastest(RangePlot plot, String prefix, List<Comparison> comparisons) {
        for (Comparison each : comparisons) {
            String peer = each.peers().stream()
                    .min(Comparator.comparingDouble(name -> each.ratio(name).median()))
                    .orElseThrow();
            Samples ratio = each.ratio(peer);
            plot.add(
                    prefix + each.label().replace("`", "") + " (" + peer.split(" ", 2)[0] + ")",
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
        for (String system : three.systems("3p: " + SMALL)) {
            if (system.endsWith("baseline")) {
                continue;
            }
            plot.add(name(three, system), "100 B", three.rounds("3p: " + SMALL, system));
            plot.add(name(three, system), "1 KiB", three.rounds("3p: " + LARGE, system));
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

    private String name(Recording run, String system) {
        return switch (system) {
            case GRAPEVINE -> run.equals(three) || run.equals(eight) ? "Grapevine publishAll" : system;
            case SINGLE -> "Grapevine publish, flatMap";
            case SEQUENTIAL -> "Grapevine publish, concatMap";
            default -> system;
        };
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
