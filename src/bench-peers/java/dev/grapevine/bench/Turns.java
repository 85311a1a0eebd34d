package dev.grapevine.bench;

import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** Systems of three processes each, which take turns in each round, and their figures. {@code --systems A,B} selects some. */
@NullMarked
final class Turns<K extends Enum<K>> implements AutoCloseable {

    static final int MEMBERS = 3;

    /** Measures one system once, and returns a figure for each column. */
    @FunctionalInterface
    interface Round {
        double[] measure(List<Host> hosts, int round) throws IOException, InterruptedException;
    }

    private final Arguments arguments;
    private final List<String> columns;
    private final Map<K, List<Host>> clusters = new LinkedHashMap<>();
    private final Map<K, List<Samples>> rows = new LinkedHashMap<>();

    Turns(Arguments arguments, String... columns) {
        this.arguments = arguments;
        this.columns = List.of(columns);
    }

    /** Each process takes the kind, the ports of the members, and its index. */
    void start(K kind, Class<?> main) throws IOException {
        if (!List.of(arguments.text("systems", kind.name()).split(",")).contains(kind.name())) {
            return;
        }
        String ports = FanoutCluster.freePorts(MEMBERS);
        List<Host> hosts = new ArrayList<>();
        clusters.put(kind, hosts);
        rows.put(kind, columns.stream().map(column -> new Samples()).toList());
        for (int i = 0; i < MEMBERS; i++) {
            hosts.add(new Host(Host.options(kind.name(), arguments), main, kind.name(), ports, "" + i));
        }
        for (Host host : hosts) {
            host.answer();
        }
    }

    void run(int warmups, int rounds, Round measurement) throws IOException, InterruptedException {
        for (int round = -arguments.number("warmups", warmups); round < arguments.number("rounds", rounds); round++) {
            for (var cluster : clusters.entrySet()) {
                double[] figures = measurement.measure(cluster.getValue(), round);
                for (int i = 0; round >= 0 && i < figures.length; i++) {
                    rows.get(cluster.getKey()).get(i).add(figures[i]);
                }
            }
        }
    }

    void record(Recording recording) {
        for (int i = 0; i < columns.size(); i++) {
            for (var row : rows.entrySet()) {
                recording.add(
                        columns.get(i),
                        row.getKey().name(),
                        row.getValue().get(i).values());
            }
        }
    }

    void printTable() {
        System.out.printf("%n| System | %s |%n|%s%n", String.join(" | ", columns), "---|".repeat(columns.size() + 1));
        rows.forEach((kind, row) -> System.out.printf(
                "| %s | %s |%n",
                kind, row.stream().map(figure -> figure.cell(0)).collect(Collectors.joining(" | "))));
        System.out.println();
    }

    /** Prints the ratios of the rounds, in which the systems ran under similar conditions. */
    void printRatio(String column, K dividend, K divisor, String target) {
        if (!rows.containsKey(dividend) || !rows.containsKey(divisor)) {
            return;
        }
        List<Double> above = rows.get(dividend).get(columns.indexOf(column)).values();
        List<Double> below = rows.get(divisor).get(columns.indexOf(column)).values();
        Samples ratios = new Samples();
        for (int i = 0; i < above.size(); i++) {
            ratios.add(above.get(i) / below.get(i));
        }
        System.out.printf("%s, %s / %s: %s; the target is %s%n", column, dividend, divisor, ratios.cell(2), target);
    }

    @Override
    public void close() {
        clusters.values().forEach(hosts -> hosts.forEach(Host::close));
    }
}
