package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.process.StateFiller.Shape;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Fills a JVM up to the default budget, and compares the estimated size of the state with the heap in use. */
@Tag("full")
class StateBudgetProcessTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(Shape.class)
    void writesAreRefusedBeforeTheHeapRunsOut(Shape shape) throws Exception {
        fill(shape, "-XX:+UseG1GC");
    }

    @Test
    void theBudgetAlsoHoldsWithTheCollectorOfSmallContainers() throws Exception {
        fill(Shape.TINY_ENTRIES, "-XX:+UseSerialGC");
    }

    private void fill(Shape shape, String collector) throws Exception {
        String printed = FillerProcess.run(StateFiller.class, shape, directory, "-Xmx128m", collector);
        Matcher result = Pattern.compile("RESULT (\\d+) (\\d+) (\\d+)").matcher(printed);
        assertThat(result.find()).as(printed).isTrue();
        double estimated = Double.parseDouble(result.group(1));
        double measured = Double.parseDouble(result.group(2));
        System.out.printf("%s %s: measured %.2f of the estimate%n", shape, collector, measured / estimated);
        assertThat(estimated / Double.parseDouble(result.group(3)))
                .as("estimate / heap")
                .isBetween(0.7, 0.751);
        assertThat(measured / estimated).as("measured / estimate").isBetween(0.45, 1.05);
    }
}
