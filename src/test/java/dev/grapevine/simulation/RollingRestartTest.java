package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.NodeSettings;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("ci")
class RollingRestartTest {

    /** A log of operations that forgets, so that state is transferred, in chunks of some twenty keys. */
    private static final NodeSettings FORGETFUL = NodeSettings.DEFAULT.withAntiEntropy(
            stores -> stores.withLogBytes(4096).withChunkBytes(2000));

    @Test
    void everyWriteThatASurvivorHadAppliedOutlivesRollingRestartsWithLossAndCrashes() {
        restartAll(OverlayMode.MESH, 100);
    }

    @ParameterizedTest
    @EnumSource(names = {"PARTIAL", "CROSSING"})
    @Tag("full")
    void writesOutliveRollingRestartsBeyondAFullMesh(OverlayMode mode) {
        restartAll(mode, 16);
    }

    private static void restartAll(OverlayMode mode, int seeds) {
        AtomicLong written = new AtomicLong();
        Seeds.run("RollingRestartTest", seeds, seed -> {
            int members = mode.members(1 + (int) (seed % 4));
            NodeSettings settings = mode.apply(seed % 4 < 2 ? NodeSettings.DEFAULT : FORGETFUL, members, seed);
            RollingRestart restart =
                    new RollingRestart(seed, members, settings, Seeds.replay("RollingRestartTest", seed));
            if (seed % 2 == 0) {
                restart.context().network().conditions().loss(0.05);
            }
            for (int i = 0; i < 2 * members; i++) {
                restart.replace(members > 3 && seed % 8 > 3 ? 2 : 1);
                restart.passBy();
                if (members > 2 && i == members) {
                    restart.crashOne();
                }
            }
            restart.context().network().conditions().heal();
            restart.converge();
            assertThat(restart.lost()).isLessThan(20);
            written.addAndGet(restart.written());
        });
        assertThat(written.get()).isPositive();
    }
}
