package dev.grapevine.faultcost;

import dev.grapevine.faultcost.Figure.Column;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Explains why some figures are worse than on a release. */
@NullMarked
record Reason(String release, Column column, List<Topology> topologies, List<Fault> faults, String text) {

    static Reason parse(List<String> cells) {
        if (cells.size() != 5 || cells.get(4).isEmpty()) {
            throw new IllegalArgumentException("A reason needs five cells, but has " + cells);
        }
        return new Reason(
                cells.get(0),
                CostTable.named(Column.values(), column -> column.label, cells.get(1)),
                list(Topology.values(), topology -> Integer.toString(topology.members), cells.get(2)),
                list(Fault.values(), fault -> fault.label, cells.get(3)),
                cells.get(4));
    }

    private static <T> List<T> list(T[] values, Function<T, String> label, String cell) {
        return Stream.of(cell.split(", "))
                .map(name -> CostTable.named(values, label, name))
                .toList();
    }

    boolean explains(Regression regression) {
        return release.equals(regression.baseline())
                && column == regression.figure().column()
                && topologies.contains(regression.scenario().topology())
                && faults.contains(regression.scenario().fault());
    }
}
