package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.topic.Topic;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A message that none follows reaches everybody soon, however much is lost of it, of what tells of it and of what asks for it. */
@Tag("ci")
class LoneMessageTest {

    private static final int MEMBERS = 10;

    @ParameterizedTest
    @ValueSource(doubles = {0.25, 0.5})
    void aLoneMessageReachesEverybodyWithinSecondsUnderLoss(double loss) {
        Seeds.run("LoneMessageTest", 4, seed -> publish(loss, seed));
    }

    /** In these runs it is lost on its way to somebody, and then nearly all that tells of it. */
    @ParameterizedTest
    @ValueSource(longs = {41, 93, 284, 294, 314})
    void soItDoesWhereTheFirstFramesThatTellOfItAreAllLostToo(long seed) {
        publish(0.5, seed);
    }

    private static void publish(double loss, long seed) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(MEMBERS)
                .seed(seed)
                .replay(Seeds.replay("LoneMessageTest", seed))
                .start();
        cluster.awaitMembership(Duration.ofSeconds(10));
        int[] heard = {0};
        for (int i = 0; i < MEMBERS; i++) {
            talk(cluster, i).messages().subscribe(message -> heard[0]++);
        }
        cluster.advance(Duration.ofMillis(500));
        cluster.faults().loss(loss);
        talk(cluster, 0).publish("hello").subscribe();
        cluster.runUntil(() -> heard[0] == MEMBERS, Duration.ofMillis(5200));
        assertThat(heard[0]).as("seed %d", seed).isEqualTo(MEMBERS);
    }

    private static Topic<String> talk(SimulatedCluster cluster, int member) {
        return cluster.node(member).topic("talk", Codecs.utf8());
    }
}
