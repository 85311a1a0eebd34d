package dev.grapevine.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.SimulatedCluster;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
class SeedReplayTest {

    /** The other JVM is that of {@code JAVA_HOME_25}, which CI sets. */
    @Test
    void aSeedTakesTheSameStepsWithAnotherJdkCollectorAndHeap(@TempDir Path directory) throws Exception {
        int seeds = TestScale.size(2, 50);
        String home = System.getenv().getOrDefault("JAVA_HOME_25", System.getProperty("java.home"));
        Path output = directory.resolve("output");
        Process other = new ProcessBuilder(
                        Path.of(home, "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+UseG1GC",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        TraceHashes.class.getName(),
                        String.valueOf(seeds))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            List<String> here = TraceHashes.lines(seeds).toList();

            assertThat(other.waitFor()).as(Files.readString(output)).isZero();
            assertThat(Files.readAllLines(output))
                    .filteredOn(line -> line.startsWith(TraceHashes.PREFIX))
                    .isEqualTo(here);
            assertThat(here).map(line -> line.substring(line.lastIndexOf(' '))).doesNotHaveDuplicates();
        } finally {
            other.destroyForcibly();
        }
    }

    @Test
    void aGarbageCollectionDoesNotReopenAnEmptyStore() {
        assertThat(hashOfWriteAfter(System::gc)).isEqualTo(hashOfWriteAfter(() -> {}));
    }

    /** Thousands of seeds share one heap. */
    @Test
    void aFinishedRunWithResumedStreamsCanBeCollected() {
        WeakReference<SwarmRun> run = new WeakReference<>(
                new SwarmRun(Plan.plan(1, 3, Feature.BROWSER_STREAMS).fault(Fault.Kind.DEPLOY, 9_000, 0, 0, 1))
                        .execute());

        System.gc();

        assertThat(run.refersTo(null)).isTrue();
    }

    private static long hashOfWriteAfter(Runnable pause) {
        SimulatedCluster cluster = SimulatedCluster.builder().start();
        cluster.advance(Duration.ofSeconds(10));
        assertThat(cluster.node(0).map("carts", Codecs.utf8()).size()).isZero();
        cluster.advance(Duration.ofSeconds(1));
        pause.run();
        cluster.node(0).map("carts", Codecs.utf8()).put("ann", "tea").subscribe();
        cluster.advance(Duration.ofSeconds(10));
        return cluster.traceHash();
    }
}
