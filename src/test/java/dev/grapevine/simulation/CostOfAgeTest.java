package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import dev.grapevine.Grapevine;
import dev.grapevine.codec.Codecs;
import dev.grapevine.simulation.CallMeter.Setup;
import dev.grapevine.storage.SyncPolicy;
import dev.grapevine.storage.log.PastWriters;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the bytes of calls and joins in an old cluster with those in a new one. */
@NullMarked
@Tag("full")
class CostOfAgeTest {

    private static final Duration DEADLINE = Duration.ofMinutes(2);
    private static final int TINY_MAPS = 200;
    private static final Map<Setup, Map<String, Long>> NEW_CLUSTER = new ConcurrentHashMap<>();

    @ParameterizedTest
    @CsvSource({"7, IN_MEMORY", "1000, STORED", "5000, CONCURRENT"})
    void aCallCostsAtMostTwiceAsMuchAsInANewCluster(int restarts, Setup setup) {
        assertIsCheap(new CallMeter(setup, restarts), restarts + " restarts");
    }

    @ParameterizedTest
    @EnumSource
    void theBoundHoldsAtEveryAge(Setup setup) {
        for (int restarts : List.of(1, 3, 7, 15, 30, 60, 130, 1_000, 5_000)) {
            aCallCostsAtMostTwiceAsMuchAsInANewCluster(restarts, setup);
        }
    }

    @Test
    void theBoundHoldsAfterStopsAndKills() {
        CallMeter meter = new CallMeter(Setup.IN_MEMORY, 0);

        meter.replaceMembers(20);

        assertIsCheap(meter, "20 stops and kills");
    }

    @ParameterizedTest
    @EnumSource
    void theBoundHoldsWhileAnOldClusterAgesFurther(Setup setup) {
        CallMeter meter = new CallMeter(setup, 1_000);
        for (int replacements : List.of(1, 2, 5, 40)) {
            meter.replaceMembers(replacements);
            assertIsCheap(meter, replacements + " more stops and kills");
        }
    }

    @ParameterizedTest
    @EnumSource
    void theBoundHoldsAcrossThePruningLimit(Setup setup, @TempDir Path backups) {
        CallMeter meter = new CallMeter(setup, OldCluster.PRUNING_LIMIT - 6);
        assertIsCheap(meter, "just below the limit");
        assertThat(meter.listedWriters(backups.resolve("before"))).allMatch(listed -> listed > 8_000);

        meter.replaceMembers(4);

        assertIsCheap(meter, "across the limit");
        assertThat(meter.listedWriters(backups.resolve("after"))).allMatch(listed -> listed < 5_000);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theBoundHoldsAtTheMomentOfAnExit(boolean isKilled) {
        assertThat(new CallMeter(Setup.STORED, 5_000).bytesAroundAnExit(isKilled))
                .isLessThanOrEqualTo(2 * new CallMeter(Setup.STORED, 0).bytesAroundAnExit(isKilled));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJoinWithManyTinyMapsCostsAtMostThreeTimesAsMuchAsInANewCluster(boolean keepsDirectory) {
        assertThat(bytesToJoin(1_000, keepsDirectory)).isLessThanOrEqualTo(3 * bytesToJoin(0, keepsDirectory));
    }

    private static void assertIsCheap(CallMeter meter, String age) {
        Map<String, Long> young = NEW_CLUSTER.computeIfAbsent(meter.setup, setup -> new CallMeter(setup, 0).measure());
        Map<String, Long> old = meter.measure();
        System.out.printf("Bytes, %s, %s:%n  new %s%n  old %s%n", meter.setup, age, young, old);
        assertSoftly(softly -> young.forEach((call, bytes) ->
                softly.assertThat(old.get(call)).as("%s, %s", call, age).isBetween(1L, 2 * bytes)));
    }

    /** Includes the first round of digests. The joiner has missed a write to every tenth map. */
    private static long bytesToJoin(int restarts, boolean keepsDirectory) {
        SimulatedClusterBuilder builder = SimulatedCluster.builder();
        SimulatedCluster cluster = OldCluster.start(
                keepsDirectory ? builder.storage(SyncPolicy.EVERY_SECOND) : builder,
                new PastWriters(restarts).tinyMaps(TINY_MAPS));
        for (int i = 0; i < 3 * TINY_MAPS; i++) {
            cluster.await(
                    cluster.node(i % 3).map("tiny-" + i / 3, Codecs.utf8()).put("key", "seen"), DEADLINE);
        }
        cluster.advance(Duration.ofSeconds(2));
        cluster.stop(2);
        cluster.await(cluster.node(2).stop(), DEADLINE);
        for (int i = 0; i < TINY_MAPS; i += 10) {
            cluster.await(cluster.node(0).map("tiny-" + i, Codecs.utf8()).put("key", "missed"), DEADLINE);
        }
        cluster.advance(Duration.ofSeconds(5));

        long before = CallMeter.bytesSent(cluster);
        cluster.replace(2);
        Grapevine joiner = cluster.node(2);
        cluster.await(joiner.ready(), DEADLINE);
        cluster.advance(Duration.ofSeconds(10));
        long bytes = CallMeter.bytesSent(cluster) - before;

        for (int i = 0; i < TINY_MAPS; i++) {
            assertThat(joiner.map("tiny-" + i, Codecs.utf8()).snapshot())
                    .isEqualTo(Map.of(PastWriters.ENTRY, PastWriters.ENTRY, "key", i % 10 == 0 ? "missed" : "seen"));
        }
        System.out.printf("Bytes of a join, %d restarts, directory %s: %d%n", restarts, keepsDirectory, bytes);
        return bytes;
    }
}
