package dev.grapevine.faultcost;

import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Measures all scenarios, and rewrites the table of fault costs and its summary in the manual. */
@NullMarked
public final class CostRecorder {

    private CostRecorder() {}

    /** Takes no arguments for today's code, or else a release's version and the path of its jar. */
    public static void main(String[] args) throws Exception {
        if (args.length != 0 && (args.length != 2 || !Files.exists(Path.of(args[1])))) {
            throw new IllegalArgumentException("Give no arguments, or a release's version and the path of its jar");
        }
        String version = args.length == 0 ? CostTable.MAIN : args[0];
        Path library = args.length == 0 ? Measurement.mainClasses() : Path.of(args[1]);
        CostTable measured = Measurement.run(version, library, Scenario.all());
        CostTable table = CostTable.read();
        for (Scenario scenario : Scenario.all()) {
            measured.versions(scenario).forEach((same, figures) -> table.put(scenario, version, figures));
            if (args.length == 0) {
                Regression.unexplained(table, scenario, table.row(scenario, version))
                        .forEach(System.out::println);
            }
        }
        Files.writeString(CostTable.FILE, table.toString());
        Files.writeString(CostSummary.PAGE, CostSummary.update(Files.readString(CostSummary.PAGE), table));
    }
}
