package dev.grapevine.protocol.topics.outbound;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import dev.grapevine.protocol.dissemination.DisseminationSettings;
import dev.grapevine.protocol.topics.stream.Pacer;
import dev.grapevine.protocol.topics.stream.StreamId;
import dev.grapevine.protocol.topics.stream.TreeEdges;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DigestScheduleTest {

    private static final long ROUND = 600_000_000L;

    private final Origin self = new Origin(new MemberId(1, 1), 1);
    private final LocalStream stream = new LocalStream(new StreamId(self, "news", 0, 0), new TreeEdges(), 0);
    private final DigestSchedule schedule =
            new DigestSchedule(new Pacer(DisseminationSettings.defaults(), new SplittableRandom(1)));
    private long now;

    /** Publishes, and returns the numbers of the following rounds that advertise the stream. */
    private List<Integer> advertised(Runnable afterFirstRound) {
        schedule.published(stream, now);
        List<Integer> rounds = new ArrayList<>();
        for (int round = 1; round <= 8; round++) {
            now += ROUND;
            if (!schedule.due(List.of(), 1, now).isEmpty()) {
                rounds.add(round);
                schedule.sent(100, now);
            }
            if (round == 1) {
                afterFirstRound.run();
            }
        }
        return rounds;
    }

    @Test
    void withoutLossOnlyTheFirstAndTheLastRepeatAreSent() {
        assertThat(advertised(() -> {})).containsExactly(1, 2, 3, 4, 5);
        now += DigestSchedule.LOSSLESS_NANOS;
        schedule.due(List.of(), 1, now);

        assertThat(advertised(() -> {})).containsExactly(1, 5);
    }

    @Test
    void aSignOfLossRestoresTheRemainingRepeats() {
        advertised(() -> {});
        now += DigestSchedule.LOSSLESS_NANOS;
        schedule.due(List.of(), 1, now);

        assertThat(advertised(() -> schedule.suspectLoss(now))).containsExactly(1, 2, 3, 4, 5);
    }

    /** Returns the seconds at which digests go to 96 peers within the next ones. */
    private List<Integer> digestsWithin(int seconds) {
        List<Integer> times = new ArrayList<>();
        for (int second = 1; second <= seconds; second++) {
            now += 1_000_000_000L;
            if (!schedule.due(List.of(stream), 96, now).isEmpty()) {
                times.add(second);
                schedule.sent(100, now);
            }
        }
        return times;
    }

    @Test
    void inALargeMeshOnlyTheFirstIdleDigestKeepsItsInterval() {
        advertised(() -> {});

        assertThat(digestsWithin(7)).hasSize(1);
        assertThat(digestsWithin(100)).isEmpty();
        assertThat(digestsWithin(35)).hasSize(1);
    }

    @Test
    void aSignOfLossBringsTheNextIdleDigestForward() {
        advertised(() -> {});
        digestsWithin(20);

        schedule.suspectLoss(now);

        assertThat(digestsWithin(11)).hasSize(1);
    }
}
