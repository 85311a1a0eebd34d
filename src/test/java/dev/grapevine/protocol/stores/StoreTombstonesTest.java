package dev.grapevine.protocol.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.step.RejectReason;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoreTombstonesTest {

    private static final OriginPruner.Limits FEW = new OriginPruner.Limits(8192, 4096, 1000);

    private static final int MORE_THAN_ARE_REMEMBERED = 800;

    private static CoreNetwork network(int size, int seed) {
        CoreNetwork network = new CoreNetwork(size, AntiEntropySettings.defaults(), FEW, new SplittableRandom(seed));
        network.linkAll();
        network.run(1500);
        return network;
    }

    /** A map for each job, emptied when the job is done. */
    private static void jobs(CoreNetwork network, int at, int count) {
        for (int i = 0; i < count; i++) {
            network.write(at, "job-" + i, "k", "v");
            network.write(at, "job-" + i, "k", null);
            if (i % 10 == 0) {
                network.run(1);
            }
        }
        network.run(5000);
    }

    @Test
    @Tag("full")
    void whatHoldsNothingIsLetGoEverywhereAndTakesNoPlace() {
        CoreNetwork network = network(3, 1);
        network.maxLatencyMillis = 1; // links keep the order
        jobs(network, 0, 5000);
        assertThat(IntStream.range(0, 3).map(network::open)).as("the horizons").containsOnly(1);
        assertThat(network.rejected(RejectReason.TOO_MANY_STREAMS)).isZero();
        network.write(1, "job-7", "k", "again");
        network.run(100);
        assertThat(network.content(0, "job-7")).isEqualTo(Map.of("k", "again"));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, MORE_THAN_ARE_REMEMBERED})
    void whatWasRemovedWhileAMemberWasAwayStaysRemoved(int meanwhile) {
        CoreNetwork network = network(3, 2);
        network.write(2, "k", "v");
        network.run(100);
        network.cut(2, 0);
        network.cut(2, 1);
        network.write(0, "k", null);
        network.run(15_000);
        jobs(network, 1, meanwhile);
        int horizons = meanwhile == 0 ? 0 : 1;
        assertThat(network.open(0)).isEqualTo(horizons);
        network.linkAll();
        network.run(5000);
        assertThat(IntStream.range(0, 3).mapToObj(network::content)).containsOnly(Map.of());
        assertThat(IntStream.range(0, 3).map(network::open)).containsOnly(horizons);
    }

    @Test
    void whoKnowsThatItWasRemovedMayBeReplacedMeanwhile() {
        CoreNetwork network = network(3, 3);
        network.write(2, "k", "v");
        network.run(100);
        network.cut(2, 0);
        network.cut(2, 1);
        network.write(0, "k", null);
        network.run(1000);
        for (int replaced : new int[] {0, 1}) {
            network.restart(replaced);
            network.link(0, 1);
            network.run(1000);
        }
        network.linkAll();
        network.run(5000);
        assertThat(IntStream.range(0, 3).mapToObj(network::content)).containsOnly(Map.of());
    }

    @Test
    void aNameThatWasForgottenIsWrittenToAsANewOne() {
        CoreNetwork network = network(2, 4);
        jobs(network, 0, MORE_THAN_ARE_REMEMBERED);
        // The first is forgotten here; the other member has it once more.
        network.write(1, "job-0", "k", "v");
        network.write(0, "job-1", "k", "v");
        network.write(0, "job-" + (MORE_THAN_ARE_REMEMBERED - 1), "k", "v");
        network.run(100);
        for (String job : new String[] {"job-0", "job-1", "job-" + (MORE_THAN_ARE_REMEMBERED - 1)}) {
            assertThat(network.content(0, job)).isEqualTo(Map.of("k", "v")).isEqualTo(network.content(1, job));
        }
        assertThat(network.rejected(RejectReason.FORGED_ORIGIN)).isZero();
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 6, 7, 8, 9, 10})
    void aMapThatIsEmptyNowAndThenLosesNothing(int seed) {
        CoreNetwork network = network(4, seed);
        network.loss = 0.2;
        network.duplication = 0.1;
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 300; i++) {
            int at = random.nextInt(4);
            network.write(at, "k" + random.nextInt(2), random.nextInt(3) == 0 ? "v" + i : null);
            if (random.nextInt(20) == 0) {
                network.cut(at, random.nextInt(4));
            } else if (random.nextInt(10) == 0) {
                network.linkAll();
            }
            network.run(random.nextInt(300));
        }
        network.linkAll();
        network.run(30_000);
        assertThat(IntStream.range(1, 4).mapToObj(network::content)).containsOnly(network.content(0));
        assertThat(network.isShownAsHeld()).isTrue();
        network.write(0, "last", "v");
        network.run(30_000); // idle rounds are up to 12.5 s apart, and a fifth of them are lost
        assertThat(IntStream.range(1, 4).mapToObj(network::content)).containsOnly(network.content(0));
    }
}
