package dev.grapevine.faultcost;

import dev.grapevine.faultcost.Figure.Column;
import dev.grapevine.faultcost.Figure.Measure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** The results as Markdown: a preamble with the reasons, and then a table for each cluster. */
@NullMarked
final class CostTable {

    static final Path FILE = Path.of("src/test/fault-costs.md");

    /** Stands for the version of today's code. */
    static final String MAIN = "main";

    private static final Pattern NUMBER = Pattern.compile("\\d+");

    private static final List<Measure> CELL = List.of(Measure.SLOWEST, Measure.MEAN, Measure.FAILED);

    private final String preamble;

    /** The versions of a scenario are in the order of their releases. */
    private final Map<Scenario, Map<String, Map<Figure, Long>>> rows = new HashMap<>();

    CostTable(String markdown) {
        String[] sections = markdown.split("(?m)^## (?=\\d)");
        preamble = sections[0];
        for (String section : List.of(sections).subList(1, sections.length)) {
            Topology topology =
                    named(Topology.values(), value -> value.label, section.substring(0, section.indexOf('\n')));
            for (List<String> cells : cells(section)) {
                Fault fault = named(Fault.values(), value -> value.label, cells.get(0));
                put(new Scenario(topology, fault), cells.get(1), parseFigures(cells.subList(2, cells.size())));
            }
        }
    }

    static CostTable read() throws IOException {
        return new CostTable(Files.readString(FILE));
    }

    static <T> T named(T[] values, Function<T, String> label, String name) {
        return Stream.of(values)
                .filter(value -> label.apply(value).equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(FILE + " has the unknown name '" + name + "'"));
    }

    /** Returns the body of the only table in a text. */
    private static List<List<String>> cells(String text) {
        return text.lines()
                .filter(line -> line.startsWith("|"))
                .skip(2)
                .map(line -> Stream.of(line.substring(1).split("\\|"))
                        .map(String::trim)
                        .toList())
                .toList();
    }

    private static Map<Figure, Long> parseFigures(List<String> cells) {
        Map<Figure, Long> figures = new HashMap<>();
        Iterator<String> cell = cells.iterator();
        for (Column column : Column.values()) {
            List<String> numbers = NUMBER.matcher(cell.next())
                    .results()
                    .map(MatchResult::group)
                    .toList();
            if (column.isCall() && !numbers.isEmpty()) {
                figures.put(new Figure(column, Measure.FAILED), 0L);
            }
            for (int i = 0; i < numbers.size(); i++) {
                figures.put(new Figure(column, CELL.get(i)), Long.parseLong(numbers.get(i)));
            }
        }
        return figures;
    }

    List<Reason> reasons() {
        return cells(preamble).stream().map(Reason::parse).toList();
    }

    /** Returns the figures of each version. */
    Map<String, Map<Figure, Long>> versions(Scenario scenario) {
        return rows.getOrDefault(scenario, Map.of());
    }

    String latestRelease() {
        List<String> versions = List.copyOf(versions(Scenario.all().get(0)).keySet());
        return versions.get(versions.indexOf(MAIN) - 1);
    }

    /** Returns no figures if the version has no row. */
    Map<Figure, Long> row(Scenario scenario, String version) {
        return versions(scenario).getOrDefault(version, Map.of());
    }

    void put(Scenario scenario, String version, Map<Figure, Long> figures) {
        Map<String, Map<Figure, Long>> versions = rows.computeIfAbsent(scenario, first -> new LinkedHashMap<>());
        versions.put(version, figures);
        Map<Figure, Long> main = versions.remove(MAIN);
        if (main != null) {
            versions.put(MAIN, main);
        }
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder(preamble);
        for (Topology topology : Topology.values()) {
            List<List<String>> lines = new ArrayList<>();
            lines.add(line("Fault", "Version", column -> column.label));
            for (Fault fault : Fault.values()) {
                versions(new Scenario(topology, fault))
                        .forEach((version, figures) ->
                                lines.add(line(fault.label, version, column -> cell(figures, column))));
            }
            text.append("## ")
                    .append(topology.label)
                    .append("\n\n")
                    .append(align(lines))
                    .append('\n');
        }
        return text.toString().stripTrailing() + "\n";
    }

    private static List<String> line(String fault, String version, Function<Column, String> cell) {
        return Stream.concat(
                        Stream.of(fault, version), Stream.of(Column.values()).map(cell))
                .toList();
    }

    private static String cell(Map<Figure, Long> figures, Column column) {
        Long slowest = figures.get(new Figure(column, Measure.SLOWEST));
        Long mean = figures.get(new Figure(column, Measure.MEAN));
        long failed = figures.getOrDefault(new Figure(column, Measure.FAILED), 0L);
        return (slowest == null ? "" : slowest.toString())
                + (mean == null ? "" : " / " + mean)
                + (failed == 0 ? "" : ", " + failed + " failed");
    }

    private static String align(List<List<String>> lines) {
        int[] widths = new int[lines.get(0).size()];
        for (List<String> line : lines) {
            for (int i = 0; i < widths.length; i++) {
                widths[i] = Math.max(widths[i], line.get(i).length());
            }
        }
        List<String> texts = new ArrayList<>();
        for (List<String> line : lines) {
            StringBuilder text = new StringBuilder("|");
            for (int i = 0; i < widths.length; i++) {
                text.append(' ')
                        .append(line.get(i))
                        .append(" ".repeat(widths[i] - line.get(i).length()))
                        .append(" |");
            }
            texts.add(text.toString());
        }
        texts.add(1, texts.get(0).replaceAll("[^|]", "-"));
        return texts.stream().collect(Collectors.joining("\n", "", "\n"));
    }
}
