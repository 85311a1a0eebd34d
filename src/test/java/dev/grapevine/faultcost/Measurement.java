package dev.grapevine.faultcost;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.Grapevine;
import dev.grapevine.simulation.SimulationFailure;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Simulates scenarios in a child JVM, and takes the median of each figure over the seeds. That JVM can have another
 * version of the library, and is several times as fast as a test's, which checks invariants and lacks the C2 compiler.
 */
@NullMarked
public final class Measurement {

    private Measurement() {}

    /** Returns the classes of today's code. */
    static Path mainClasses() throws URISyntaxException {
        return Path.of(Grapevine.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI());
    }

    /** Returns a table with the rows of one version, whose classes are in {@code library}. */
    static CostTable run(String version, Path library, List<Scenario> scenarios)
            throws IOException, InterruptedException, URISyntaxException {
        Path main = mainClasses();
        String classPath = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> !Path.of(entry).toAbsolutePath().equals(main))
                .collect(Collectors.joining(File.pathSeparator, library + File.pathSeparator, ""));
        Path results = Files.createTempFile("fault-costs", ".md");
        Path errors = Files.createTempFile("fault-costs", ".log");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms1g",
                "-Xmx2g",
                "-XX:+UseParallelGC",
                "-cp",
                classPath,
                Measurement.class.getName(),
                results.toString(),
                version));
        scenarios.forEach(
                scenario -> command.add(Integer.toString(Scenario.all().indexOf(scenario))));
        Process process = new ProcessBuilder(command)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(errors.toFile())
                .start();
        try {
            if (!process.waitFor(1, TimeUnit.HOURS) || process.exitValue() != 0) {
                throw new IllegalStateException(
                        "The simulation failed: " + new String(Files.readAllBytes(errors), UTF_8));
            }
            return new CostTable(Files.readString(results));
        } finally {
            process.destroyForcibly();
            Files.delete(results);
            Files.delete(errors);
        }
    }

    /** Takes the file for the results, the version, and the indexes of the scenarios. */
    public static void main(String[] args) throws IOException {
        List<Scenario> scenarios = Stream.of(args)
                .skip(2)
                .map(index -> Scenario.all().get(Integer.parseInt(index)))
                .filter(scenario -> scenario.fault() != Fault.STARVATION || Release.CAN_STARVE)
                .toList();
        CostTable table = new CostTable("");
        scenarios.parallelStream()
                .collect(Collectors.toMap(scenario -> scenario, scenario -> medians(scenario, args[1])))
                .forEach((scenario, figures) -> table.put(scenario, args[1], figures));
        Files.writeString(Path.of(args[0]), "\n" + table);
    }

    private static Map<Figure, Long> medians(Scenario scenario, String version) {
        Map<Figure, List<Long>> values = LongStream.rangeClosed(1, scenario.seeds())
                .parallel()
                .mapToObj(seed -> measure(scenario, version, seed))
                .flatMap(figures -> figures.entrySet().stream())
                .collect(Collectors.groupingBy(
                        Map.Entry::getKey, Collectors.mapping(Map.Entry::getValue, Collectors.toList())));
        Map<Figure, Long> medians = new HashMap<>();
        values.forEach((figure, all) ->
                medians.put(figure, all.stream().sorted().toList().get(all.size() / 2)));
        return medians;
    }

    /** A release cannot be fixed, so a seed in which it violates an invariant of the simulator is replaced once. */
    private static Map<Figure, Long> measure(Scenario scenario, String version, long seed) {
        try {
            return FaultSimulation.measure(scenario.topology(), scenario.fault(), seed);
        } catch (SimulationFailure failure) {
            if (version.equals(CostTable.MAIN)) {
                throw new IllegalStateException(scenario + " has failed", failure);
            }
            return FaultSimulation.measure(scenario.topology(), scenario.fault(), seed + scenario.seeds());
        }
    }
}
