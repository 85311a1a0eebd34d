package dev.grapevine.protocol.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.TestScale;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.step.ProtocolEvent;
import dev.grapevine.protocol.step.RejectReason;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Whole clusters of cores whose stores name few origins, over many seeds; a failure names the seed. */
@Tag("ci")
class OriginPrunerNetworkTest {

    private static final int SEEDS = TestScale.seeds(5);
    private static final int RESTARTS = Integer.getInteger("restarts", 120);
    private static final OriginPruner.Limits FEW = new OriginPruner.Limits(24, 12);

    @Test
    @Tag("full")
    void whileMembersRestartAllTheTimeNothingIsLostNorComesBackAndContextsStayShort() {
        int forgotten = 0;
        for (long seed = 0; seed < SEEDS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            boolean small = random.nextBoolean();
            AntiEntropySettings settings = small ? Fixture.settings(600, 300, 100, 10) : AntiEntropySettings.defaults();
            CoreNetwork net = new CoreNetwork(3 + random.nextInt(3), settings, FEW, random.split());
            Map<String, String> expected = new TreeMap<>();
            net.linkAll();
            for (int step = 0; step < RESTARTS; step++) {
                int at = random.nextInt(net.size());
                net.restart(at);
                net.linkAll();
                net.run(2000);
                net.loss = random.nextInt(4) == 0 ? 0.3 : 0;
                String key = "k" + random.nextInt(12);
                String value = random.nextInt(3) == 0 ? null : "v" + step;
                net.write(at, key, value);
                expected.remove(key);
                if (value != null) {
                    expected.put(key, value);
                }
                net.run(100);
                net.loss = 0;
                net.run(10_000);
                String as = "seed " + seed + " step " + step;
                for (int i = 0; i < net.size(); i++) {
                    // After many losses in a row the rounds that repair them are far apart.
                    for (int second = 0; second < 60 && !net.content(i).equals(expected); second++) {
                        net.run(1000);
                    }
                    assertThat(net.content(i)).as(as + " at " + i).isEqualTo(expected);
                }
            }
            forgotten += RESTARTS - net.named(0);
            assertThat(net.named(0)).as("seed %d", seed).isLessThan(50);
            assertThat(net.noted(ProtocolEvent.STATE_DIVERGED))
                    .as("seed %d", seed)
                    .isZero();
            assertThat(net.noted(ProtocolEvent.WRITTEN_ANEW))
                    .as("seed %d", seed)
                    .isZero();
            net.run(20_000);
            long before = net.operationsSent;
            long transfers = net.transfers;
            net.run(60_000);
            assertThat(net.operationsSent).as("seed %d: idle", seed).isEqualTo(before);
            assertThat(net.transfers).as("seed %d: idle", seed).isEqualTo(transfers);
        }
        assertThat(forgotten).isPositive();
    }

    /** The member is lost, not gone: the others keep its name, and know what they had of it. */
    @Test
    void whoWasCutOffWhileManyCameAndWentBringsWhatItWroteAndNothingThatWasRemoved() {
        for (long seed = 0; seed < SEEDS; seed++) {
            CoreNetwork net = new CoreNetwork(4, AntiEntropySettings.defaults(), FEW, new SplittableRandom(seed));
            net.linkAll();
            for (int i = 0; i < 8; i++) {
                net.write(i % 4, "old" + i, "v");
            }
            net.run(60_000); // a peer has told member 3 that it has its writes
            for (int i = 0; i < 3; i++) {
                net.cut(3, i);
            }
            for (int i = 0; i < 4; i++) {
                net.write(0, "old" + i, null);
                net.write(3, "new" + i, "v");
            }
            net.write(3, "old4", null);
            net.run(3_600_000 / 10);
            for (int i = 0; i < 60; i++) {
                net.restart(i % 3);
                net.link(0, 1);
                net.link(1, 2);
                net.link(0, 2);
                net.run(2000);
                net.write(i % 3, "k" + i % 5, "v" + i);
                net.run(2000);
            }
            int named = net.named(0);
            net.linkAll();
            net.run(20_000);
            for (int i = 0; i < 4; i++) {
                assertThat(net.content(i).keySet())
                        .as("seed %d at %d", seed, i)
                        .containsExactly(
                                "k0", "k1", "k2", "k3", "k4", "new0", "new1", "new2", "new3", "old5", "old6", "old7");
            }
            assertThat(named).as("seed %d", seed).isLessThan(40);
            assertThat(net.noted(ProtocolEvent.STATE_DIVERGED))
                    .as("seed %d", seed)
                    .isZero();
        }
    }

    @Test
    void aMemberWhoseClockIsBehindThoseOfTheForgottenWritesAllTheSame() {
        CoreNetwork net = new CoreNetwork(4, AntiEntropySettings.defaults(), FEW, new SplittableRandom(3));
        net.linkAll();
        for (int i = 0; i < 60; i++) {
            net.restart(i % 4);
            net.linkAll();
            net.run(1000);
            net.write(i % 4, "k" + i % 5, "v" + i);
            net.run(2000);
        }
        net.epochOfNextStart = 1_700_000_000_000L;
        net.restart(3);
        net.write(3, "before", "v");
        net.write(3, "k0", "mine");
        net.linkAll();
        net.write(3, "at once", "v");
        net.run(10_000);
        net.write(3, "after", "v");
        net.run(1000);
        for (int i = 0; i < 4; i++) {
            assertThat(net.content(i))
                    .containsEntry("k0", "mine")
                    .containsKeys("before", "at once", "after", "k1", "k2", "k3", "k4");
        }
        assertThat(net.noted(ProtocolEvent.WRITTEN_ANEW)).isEqualTo(3);
        assertThat(net.rejected(RejectReason.FORGOTTEN_ORIGIN)).isPositive();
    }

    @Test
    void whoAgreesIsComparedWithAHashHoweverManyAreNamed() {
        CoreNetwork net = new CoreNetwork(
                3, AntiEntropySettings.defaults(), new OriginPruner.Limits(80, 40), new SplittableRandom(4));
        net.linkAll();
        for (int i = 0; i < 100; i++) {
            net.restart(i % 3);
            net.linkAll();
            net.run(1000);
            net.write(i % 3, "k" + i % 7, "v" + i);
            net.run(1000);
        }
        net.run(30_000);
        assertThat(net.named(0)).isBetween(40, 80);
        long frames = net.framesSent;
        long digests = net.uncompressedDigests;
        net.run(60_000);
        assertThat(net.framesSent - frames).isBetween(15L, 30L);
        assertThat(net.uncompressedDigests).isEqualTo(digests);
        net.write(0, "k0", "last");
        net.run(10_000);
        assertThat(net.content(2)).containsEntry("k0", "last").hasSize(7);
    }
}
