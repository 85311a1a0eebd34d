package dev.grapevine.guide;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/** The compile errors that the last release's programs may have. {@code .ci/breaks} describes the format. */
@NullMarked
final class AcceptedBreaks {

    private static final Pattern NEWEST_UPGRADE_STEPS = Pattern.compile("(?ms)^### Upgrade from .*?(?=^#{2,3} |\\z)");

    private record Entry(String program, String error, String step) {

        static Entry parse(String line) {
            List<String> cells = List.of(line.strip().split("\\s*\\|\\s*", -1));
            if (cells.size() != 3 || cells.contains("")) {
                throw new IllegalArgumentException("A break needs a program, an error and an upgrade step: " + line);
            }
            return new Entry(cells.get(0), cells.get(1), cells.get(2));
        }

        boolean accepts(String name, String message) {
            return program.equals(name) && message.contains(error);
        }
    }

    private final List<Entry> entries;

    AcceptedBreaks(String list) {
        entries = list.lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(Entry::parse)
                .toList();
    }

    /**
     * Returns the errors that are not listed, and the entries that match no error or no upgrade step.
     *
     * @param errors the compile errors of each page and sample
     */
    List<String> violations(Map<String, List<String>> errors, String changelog) {
        List<String> violations = new ArrayList<>();
        errors.forEach((program, messages) -> messages.stream()
                .filter(message -> entries.stream().noneMatch(entry -> entry.accepts(program, message)))
                .forEach(message -> violations.add(program + ", " + message)));
        Matcher section = NEWEST_UPGRADE_STEPS.matcher(changelog);
        String steps = section.find() ? section.group() : "";
        for (Entry entry : entries) {
            if (errors.getOrDefault(entry.program, List.of()).stream()
                    .noneMatch(message -> message.contains(entry.error))) {
                violations.add("%s has no error with '%s'. Delete its entry".formatted(entry.program, entry.error));
            }
            if (!steps.contains(entry.step)) {
                violations.add("The changelog's newest upgrade steps lack '%s'".formatted(entry.step));
            }
        }
        return violations;
    }
}
