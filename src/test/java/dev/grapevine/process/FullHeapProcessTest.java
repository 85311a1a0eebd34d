package dev.grapevine.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.process.StateFiller.Shape;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs a {@link HeapFiller} or a {@link GarbageFiller} on defaults. */
@NullMarked
@Tag("real-time")
class FullHeapProcessTest {

    @Test
    @Tag("ci")
    void growthIsRefusedWhenTheApplicationNeedsHalfOfTheHeap(@TempDir Path directory) throws Exception {
        fill(Shape.VALUES_OF_10_KB, "G1", directory);
    }

    @ParameterizedTest
    @Tag("full")
    @CsvSource({
        "TINY_ENTRIES, G1",
        "VALUES_OF_210_KB, G1",
        "EXPIRED_ENTRIES, G1",
        "JOBS_AND_ENTRIES, G1",
        "VALUES_OF_10_KB, Serial",
        "VALUES_OF_10_KB, Parallel"
    })
    void growthIsRefusedForOtherDataAndCollectors(Shape shape, String collector, @TempDir Path directory)
            throws Exception {
        fill(shape, collector, directory);
    }

    @ParameterizedTest
    @Tag("ci")
    @ValueSource(strings = {"-XX:+DisableExplicitGC", "-XX:+ExplicitGCInvokesConcurrent"})
    void garbageCausesNoRefusalWithoutAFullCollectionOnRequest(String option, @TempDir Path directory)
            throws Exception {
        String printed = FillerProcess.run(
                HeapFiller.class, Shape.VALUES_OF_10_KB, directory, "-Xmx96m", "-XX:+UseG1GC", option);

        assertThat(used(printed)).isBetween(80, 90);
    }

    @Test
    @Tag("full")
    void whatIsAllocatedDuringACollectionOfZgcCausesNoRefusal(@TempDir Path directory) throws Exception {
        String printed =
                FillerProcess.run(GarbageFiller.class, Shape.VALUES_OF_10_KB, directory, "-Xmx512m", "-XX:+UseZGC");

        assertThat(used(printed)).isBetween(75, 90);
    }

    private static void fill(Shape shape, String collector, Path directory) throws Exception {
        String printed =
                FillerProcess.run(HeapFiller.class, shape, directory, "-Xmx96m", "-XX:+Use" + collector + "GC");
        // The padding of large values is not free, and entries with a time to live may reach the budget first.
        int least = shape == Shape.VALUES_OF_210_KB || shape == Shape.EXPIRED_ENTRIES ? 75 : 80;
        assertThat(used(printed))
                .as("the percentage of the heap in use after the refusal")
                .isBetween(least, 90);
    }

    private static int used(String printed) {
        Matcher used = Pattern.compile("USED (\\d+)").matcher(printed);
        assertThat(used.find()).as(printed).isTrue();
        return Integer.parseInt(used.group(1));
    }
}
