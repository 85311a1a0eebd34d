package dev.grapevine.protocol;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static dev.grapevine.protocol.topics.Fixture.CLE;
import static dev.grapevine.protocol.topics.Fixture.SELF;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.clock.Dot;
import dev.grapevine.clock.HybridTimestamp;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.frame.AntiEntropyFrame.Operations;
import dev.grapevine.protocol.frame.EpidemicFrame;
import dev.grapevine.protocol.frame.EpidemicFrame.Offer;
import dev.grapevine.protocol.frame.EpidemicFrame.Rumor;
import dev.grapevine.protocol.frame.Operation;
import dev.grapevine.protocol.peer.FakeCluster;
import dev.grapevine.protocol.rumor.Strategy;
import dev.grapevine.protocol.step.Effect;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.stores.StoreStack;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Ann writes, and Ben is this member's other neighbour. */
@NullMarked
class WriteSpreaderTest {

    private static final Operation WRITE =
            new Operation(new Dot(ANN, 1), new HybridTimestamp(1, 0), Bytes.utf8("key"), Bytes.utf8("1"), List.of());

    private final FakeCluster cluster = new FakeCluster() {
        @Override
        public boolean isPartial() {
            return true;
        }
    };
    private final List<Effect> effects = new ArrayList<>();
    private Time now = new Time(0, 1);
    private final StoreStack stack =
            new StoreStack(SELF, cluster, AntiEntropySettings.defaults(), new SplittableRandom(1), now);

    private WriteSpreader spreader(Strategy strategy) {
        return spreader(NodeSettings.defaults().withRumors(rumors -> rumors.withStrategy(strategy)));
    }

    private WriteSpreader spreader(NodeSettings settings) {
        WriteSpreader spreader = new WriteSpreader(SELF, settings, stack.stores, cluster, new SplittableRandom(1), now);
        stack.present(Set.of(SELF, ANN, BEN, CLE));
        for (Origin peer : List.of(ANN, BEN)) {
            cluster.link(peer);
            spreader.neighbourUp(peer);
        }
        return spreader;
    }

    private void receive(WriteSpreader spreader, Operation write, long sequence) {
        Operations batch = new Operations("prices", List.of(write), sequence);
        stack.receive(ANN, batch, now, effects::add);
        spreader.received(ANN, batch, now, effects::add);
    }

    /** Returns the gossip that is sent to Ben until some seconds have passed. */
    private List<EpidemicFrame> gossip(WriteSpreader spreader, int seconds) {
        for (int round = 0; round < 10 * seconds; round++) {
            now = new Time(now.nanos() + 100_000_000, now.wallMillis() + 100);
            spreader.tick(now, effects::add);
        }
        List<EpidemicFrame> frames = new ArrayList<>();
        for (Effect effect : effects) {
            if (effect instanceof Effect.Send send
                    && send.to().equals(BEN)
                    && send.frame() instanceof EpidemicFrame frame) {
                frames.add(frame);
            }
        }
        effects.clear();
        return frames;
    }

    private static boolean offersWrite(EpidemicFrame frame) {
        return frame instanceof Offer offer
                && offer.rumors().stream().anyMatch(rumor -> rumor.operation().equals(WRITE));
    }

    @Test
    void aWriteOnATreeStartsNoRumorAndNoPulls() {
        WriteSpreader spreader = spreader(Strategy.TREES);
        receive(spreader, WRITE, 1);

        assertThat(gossip(spreader, 5)).isNotEmpty().hasOnlyElementsOfType(EpidemicFrame.TreeUpdate.class);
        assertThat(spreader.untilTick(now)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aWriteWithoutANumberBecomesARumor() {
        WriteSpreader spreader = spreader(Strategy.TREES);
        receive(spreader, WRITE, 0);

        assertThat(gossip(spreader, 5)).anyMatch(WriteSpreaderTest::offersWrite);
    }

    @Test
    void aMemberPullsForAMinuteAfterARumorHasBroughtAWrite() {
        WriteSpreader spreader = spreader(Strategy.TREES);
        spreader.receive(ANN, new Offer(List.of(new Rumor("prices", WRITE, 0)), false, false), now, effects::add);
        gossip(spreader, 50);

        assertThat(gossip(spreader, 10)).contains(new Offer(List.of(), true, true));
        assertThat(gossip(spreader, 10)).isEmpty();
    }

    @Test
    void aConfiguredStrategyKeepsTheMembersOwnWritesOffTheTrees() {
        Operations batch = new Operations("prices", List.of(WRITE));

        assertThat(spreader(Strategy.RUMOR_MONGERING).number(batch)).isEqualTo(batch);
        assertThat(spreader(Strategy.TREES).number(batch).sequence()).isEqualTo(1);
    }

    static List<NodeSettings> tunedSettings() {
        NodeSettings defaults = NodeSettings.defaults();
        return List.of(
                defaults.withRumors(rumors -> rumors.withFanout(2)),
                defaults.withRumors(rumors -> rumors.withInterval(Duration.ofMillis(200))),
                defaults.withRumors(rumors -> rumors.withRestInterval(Duration.ofSeconds(1))),
                defaults.withRumors(rumors -> rumors.withMaxRumors(100)),
                defaults.withRumors(rumors -> rumors.withMaxBytes(100_000)),
                defaults.withRumors(rumors -> rumors.withMaxKnown(100)),
                defaults.withTuning(tuning -> tuning.withBytesPerSecond(100_000)));
    }

    @ParameterizedTest
    @MethodSource("tunedSettings")
    void tunedRumorsOrAGossipBudgetKeepRumorMongering(NodeSettings settings) {
        WriteSpreader spreader = spreader(settings);
        Operations batch = new Operations("prices", List.of(WRITE));
        stack.receive(ANN, batch, now, effects::add);
        spreader.written("prices", WRITE, effects::add);

        assertThat(spreader.number(batch)).isEqualTo(batch);
        assertThat(gossip(spreader, 5)).contains(new Offer(List.of(new Rumor("prices", WRITE, 0)), true, true));
    }

    @Test
    void anInvalidBatchIsNotForwarded() {
        WriteSpreader spreader = spreader(Strategy.TREES);
        receive(spreader, new Operation(WRITE.dot(), WRITE.stamp(), WRITE.key(), null, List.of(WRITE.dot())), 1);

        assertThat(gossip(spreader, 5)).isEmpty();
    }
}
