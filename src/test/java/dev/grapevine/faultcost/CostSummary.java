package dev.grapevine.faultcost;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.faultcost.Figure.Measure;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The manual's table: the slowest calls of today's code, in the worse of the two usual clusters. */
@NullMarked
final class CostSummary {

    static final Path PAGE = Path.of("docs/operations/failures.md");

    private static final String START = "<!-- generated:fault-costs -->\n";
    private static final String END = "<!-- end -->";
    private static final List<Column> COLUMNS = Stream.of(Column.values())
            .filter(column -> column != Column.NEXT_REMOVAL)
            .toList();

    private CostSummary() {}

    static String update(String page, CostTable table) {
        StringBuilder text = new StringBuilder(line("Fault", COLUMNS.stream().map(column -> column.label)));
        text.append("|---".repeat(COLUMNS.size() + 1)).append("|\n");
        for (Fault fault : Fault.values()) {
            text.append(line(fault.label, COLUMNS.stream().map(column -> cell(table, fault, column))));
        }
        int start = page.indexOf(START) + START.length();
        return page.substring(0, start) + text + "\n" + page.substring(page.indexOf(END, start));
    }

    private static String line(String first, Stream<String> cells) {
        return cells.collect(Collectors.joining(" | ", "| " + first + " | ", " |\n"));
    }

    private static String cell(CostTable table, Fault fault, Column column) {
        long millis = worst(table, fault, new Figure(column, Measure.SLOWEST));
        if (millis < 0) {
            return "";
        }
        BigDecimal seconds = BigDecimal.valueOf(millis, 3).round(new MathContext(millis < 1_000 ? 1 : 2));
        return (millis < 10 ? "–" : seconds.toPlainString())
                + (worst(table, fault, new Figure(column, Measure.FAILED)) > 0 ? " †" : "");
    }

    private static long worst(CostTable table, Fault fault, Figure figure) {
        return Stream.of(Topology.THREE, Topology.MESH)
                .mapToLong(topology ->
                        table.row(new Scenario(topology, fault), CostTable.MAIN).getOrDefault(figure, -1L))
                .max()
                .orElseThrow();
    }
}
