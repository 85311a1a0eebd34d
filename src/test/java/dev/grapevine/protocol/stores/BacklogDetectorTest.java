package dev.grapevine.protocol.stores;

import static dev.grapevine.protocol.topics.Fixture.ANN;
import static dev.grapevine.protocol.topics.Fixture.BEN;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.antientropy.AntiEntropySettings;
import dev.grapevine.protocol.step.Time;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class BacklogDetectorTest {

    private Origin slow = BEN;
    private final BacklogDetector backlogs =
            new BacklogDetector(AntiEntropySettings.defaults(), peer -> peer.equals(slow));

    private static Time second(long second) {
        return new Time(second * 1_000_000_000, second * 1_000);
    }

    @Test
    void aPeerThatWasSlowInTheSameBacklogDoesNotReplaceTheCurrentOne() {
        backlogs.received(BEN, second(0));
        slow = ANN;
        for (int second = 2; second <= 20; second += 2) {
            backlogs.received(ANN, second(second));
        }

        assertThat(backlogs.givesWay(ANN, BEN, second(21))).isFalse();
    }

    @Test
    void aPeerThatWasSlowInAnEarlierFaultReplacesTheCurrentOne() {
        backlogs.received(BEN, second(0));
        slow = ANN;
        backlogs.received(ANN, second(20));

        assertThat(backlogs.givesWay(ANN, BEN, second(21))).isTrue();
    }
}
