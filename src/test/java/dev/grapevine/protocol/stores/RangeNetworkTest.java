package dev.grapevine.protocol.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clusters of cores that were split for longer than their logs reach back; a failure names the seed. */
class RangeNetworkTest {

    private static final int KEYS = 1500;

    private static CoreNetwork filled(int members, SplittableRandom random) {
        CoreNetwork net = new CoreNetwork(members, Fixture.settings(5000, 4000, 1000, 10), random.split());
        net.linkAll();
        for (int i = 0; i < KEYS; i++) {
            net.write(i % members, "k" + i, "v");
            net.run(i % 50 == 0 ? 50 : 0);
        }
        for (int waited = 0; !net.areEqual() && waited < 60; waited++) {
            net.run(1000);
        }
        assertThat(net.areEqual()).isTrue();
        return net;
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 10})
    void afterASplitBeyondTheLogAllAreEqualAgainWhileWritesGoOnAndFramesAreLost(int members) {
        int compared = 0;
        for (long seed = 0; seed < TestScale.seeds(5); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            CoreNetwork net = filled(members, random);
            int side = 1 + random.nextInt(members - 1);
            for (int a = 0; a < side; a++) {
                for (int b = side; b < members; b++) {
                    net.cut(a, b);
                }
            }
            write(net, random, 300, 5);
            net.loss = 0.1;
            net.linkAll();
            write(net, random, 200, 30);
            net.loss = 0;
            for (int waited = 0; !net.areEqual() && waited < 60; waited++) {
                net.run(1000);
            }
            assertThat(net.areEqual())
                    .as("seed %d: equal by the deadline", seed)
                    .isTrue();
            assertThat(net.isShownAsHeld()).as("seed %d: shown as held", seed).isTrue();
            assertThat(net.noted(ProtocolEvent.STATE_DIVERGED))
                    .as("seed %d", seed)
                    .isZero();
            assertThat(net.rejected(RejectReason.INVALID_RANGE))
                    .as("seed %d", seed)
                    .isZero();
            compared += net.noted(ProtocolEvent.STATE_COMPARED);
        }
        assertThat(compared).isPositive();
    }

    private static void write(CoreNetwork net, SplittableRandom random, int count, int pause) {
        for (int i = 0; i < count; i++) {
            String key = "k" + random.nextInt(KEYS + 200);
            net.write(random.nextInt(net.size()), key, random.nextInt(3) == 0 ? null : "w" + i);
            net.run(random.nextInt(pause));
        }
    }
}
