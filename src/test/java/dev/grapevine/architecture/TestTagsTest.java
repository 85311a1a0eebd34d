package dev.grapevine.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/**
 * Keeps the tags in line with docs/internals/testing.md#tags. It reads sources, because some test classes need another
 * class path.
 */
@NullMarked
class TestTagsTest {

    private static final Pattern UNKNOWN_TAG = lines(" *@Tag\\(\"(?!(ci|full|real-time)\")");
    private static final Pattern REAL_TIME = lines(" *@Tag\\(\"real-time\"|class \\w+ extends \\w+Nodes");
    private static final Pattern OWN_EXECUTION = lines("(public )?class \\w+(Process|Tck|BlockHound|BareClasspath"
            + "|NoActuator|SpringCloud|Tracer|NativeTls|Tomcat|Flyway|OldVersions)Test");
    private static final Pattern WAITS = lines(" [^\"\n]*(LoopbackCluster\\.start|Await\\.until)\\(");
    private static final Pattern SEEDS = lines(" +Seeds\\.run\\(");

    private static Pattern lines(String start) {
        return Pattern.compile("(?m)^(" + start + ")");
    }

    private static long count(Pattern pattern, String source) {
        return pattern.matcher(source).results().count();
    }

    private static List<String> problems(String source) {
        List<String> problems = new ArrayList<>();
        if (count(UNKNOWN_TAG, source) > 0) {
            problems.add("has an unknown tag");
        }
        boolean isRealTime = count(REAL_TIME, source) > 0 || count(OWN_EXECUTION, source) > 0;
        if (count(isRealTime ? SEEDS : WAITS, source) > 0) {
            problems.add(isRealTime ? "runs seeds beside real-time tests" : "lacks the tag real-time");
        }
        return problems;
    }

    @Test
    void tagsAreKnownAndRealTimeTestsRunApartFromSimulations() throws IOException {
        List<Path> tests;
        try (Stream<Path> files = Files.walk(Path.of("src/test/java"))) {
            tests = files.filter(file -> file.toString().endsWith("Test.java")).toList();
        }
        List<String> found = new ArrayList<>();
        for (Path test : tests) {
            problems(Files.readString(test)).forEach(problem -> found.add(test.getFileName() + " " + problem));
        }

        assertThat(tests).isNotEmpty();
        assertThat(found).isEmpty();
    }

    @Test
    void eachMistakeIsReported() {
        assertThat(problems("@Tag(\"slow\")")).containsExactly("has an unknown tag");
        assertThat(problems(" cluster = LoopbackCluster.start(3);")).containsExactly("lacks the tag real-time");
        assertThat(problems("@Tag(\"real-time\")\n Seeds.run(")).containsExactly("runs seeds beside real-time tests");
    }
}
