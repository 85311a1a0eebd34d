package dev.grapevine.faultcost;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** A figure that is more than half worse than on a baseline version, beyond its allowance. */
@NullMarked
record Regression(Scenario scenario, Figure figure, long value, String baseline, long baselineValue) {

    static List<Regression> against(String baseline, CostTable table, Scenario scenario, Map<Figure, Long> figures) {
        List<Regression> found = new ArrayList<>();
        table.row(scenario, baseline).forEach((figure, before) -> {
            long value = figures.getOrDefault(figure, Long.MAX_VALUE);
            if (value > before + before / 2 + figure.measure().allowance) {
                found.add(new Regression(scenario, figure, value, baseline, before));
            }
        });
        return found;
    }

    static List<Regression> againstReleases(CostTable table, Scenario scenario, Map<Figure, Long> figures) {
        return table.versions(scenario).keySet().stream()
                .filter(version -> !version.equals(CostTable.MAIN))
                .flatMap(release -> against(release, table, scenario, figures).stream())
                .toList();
    }

    /**
     * A reason explains the recorded figure, and not one that has become worse again. The recorded figure is also the
     * baseline of one that no release has.
     */
    static List<Regression> unexplained(CostTable table, Scenario scenario, Map<Figure, Long> figures) {
        List<Regression> sinceRecording = against(CostTable.MAIN, table, scenario, figures);
        List<Figure> worseThanRecorded =
                sinceRecording.stream().map(Regression::figure).toList();
        Stream<Regression> ofNewFigures = sinceRecording.stream()
                .filter(regression -> table.versions(scenario).values().stream()
                                .filter(row -> row.containsKey(regression.figure))
                                .count()
                        == 1);
        return Stream.concat(againstReleases(table, scenario, figures).stream(), ofNewFigures)
                .filter(regression -> worseThanRecorded.contains(regression.figure)
                        || table.reasons().stream().noneMatch(reason -> reason.explains(regression)))
                .toList();
    }

    @Override
    public String toString() {
        return "%s: %s (%s) %d, against %d on %s"
                .formatted(
                        scenario,
                        figure.column().label,
                        figure.measure().name().toLowerCase(Locale.ROOT),
                        value,
                        baselineValue,
                        baseline);
    }
}
