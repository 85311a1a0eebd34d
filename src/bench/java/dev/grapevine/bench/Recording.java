package dev.grapevine.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The results of one run, as {@code --record FILE} writes them: comment lines that describe the run, then one CSV line per
 * figure and system, with a value for each round.
 */
@NullMarked
final class Recording {

    private static final String HEADING = "figure,system,rounds";
    private static final MathContext PRECISION = new MathContext(4);

    private final Map<List<String>, List<Double>> rows = new LinkedHashMap<>();

    /** Adds the values of further rounds. Commas and backticks in the names are dropped. */
    void add(String figure, String system, List<Double> rounds) {
        rows.computeIfAbsent(List.of(plain(figure), plain(system)), any -> new ArrayList<>())
                .addAll(rounds);
    }

    private static String plain(String name) {
        return name.replaceAll("[,`]", "");
    }

    /** The systems that have this figure, in the order in which they ran. */
    List<String> systems(String figure) {
        return rows.keySet().stream()
                .filter(names -> names.get(0).equals(figure))
                .map(names -> names.get(1))
                .toList();
    }

    Samples rounds(String figure, String system) {
        List<Double> rounds = rows.get(List.of(figure, system));
        if (rounds == null) {
            throw new IllegalArgumentException("The recording has no '" + figure + "' for " + system);
        }
        Samples samples = new Samples();
        rounds.forEach(samples::add);
        return samples;
    }

    /** Replaces the file that {@code --record} names. Does nothing without that argument. */
    void write(Arguments arguments) throws IOException {
        String file = arguments.text("record", "");
        if (file.isEmpty()) {
            return;
        }
        List<String> lines = new ArrayList<>(List.of(
                "# date: " + LocalDate.now(ZoneOffset.UTC),
                "# commit: " + commit(),
                "# machine: " + machine(),
                "# command: " + System.getProperty("sun.java.command"),
                HEADING));
        rows.forEach((names, rounds) -> lines.add(String.join(",", names) + ","
                + rounds.stream().map(Recording::rounded).collect(Collectors.joining(" "))));
        Files.write(Path.of(file), lines);
    }

    static Recording read(Path file) {
        Recording recording = new Recording();
        try {
            for (String line : Files.readAllLines(file)) {
                if (!line.startsWith("#") && !line.equals(HEADING)) {
                    String[] cells = line.split(",", 3);
                    recording.add(
                            cells[0],
                            cells[1],
                            Arrays.stream(cells[2].split(" "))
                                    .map(Double::valueOf)
                                    .toList());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return recording;
    }

    private static String rounded(double value) {
        return BigDecimal.valueOf(value).round(PRECISION).stripTrailingZeros().toPlainString();
    }

    private static String commit() throws IOException {
        return git("rev-parse", "--short=8", "HEAD")
                + (git("status", "--porcelain", "src", "pom.xml").isEmpty() ? "" : " with uncommitted changes");
    }

    private static String git(String... arguments) throws IOException {
        ProcessBuilder git = new ProcessBuilder("git").redirectError(ProcessBuilder.Redirect.INHERIT);
        git.command().addAll(List.of(arguments));
        return new String(git.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    private static String machine() throws IOException {
        Path cpus = Path.of("/proc/cpuinfo");
        String model = (Files.exists(cpus) ? Files.readAllLines(cpus) : List.<String>of())
                .stream()
                        .filter(line -> line.startsWith("model name"))
                        .map(line -> line.substring(line.indexOf(':') + 1).strip())
                        .findFirst()
                        .orElse(System.getProperty("os.arch"));
        return "%d cores of %s; %s; JDK %s"
                .formatted(
                        Runtime.getRuntime().availableProcessors(),
                        model,
                        System.getProperty("os.name"),
                        Runtime.version());
    }
}
