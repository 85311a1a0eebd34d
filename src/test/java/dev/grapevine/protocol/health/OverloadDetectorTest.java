package dev.grapevine.protocol.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class OverloadDetectorTest {

    private static final long MILLIS = 1_000_000;
    private static final long TICK = 50 * MILLIS;

    private final OverloadDetector detector = new OverloadDetector(TICK, 0);
    private int others = 100;
    private long now;

    /** Plans a tick a second ahead for each delay, and returns the level after each. */
    private List<Integer> ticksLateBy(long... millis) {
        return Arrays.stream(millis)
                .mapToObj(delay -> {
                    detector.planned(1_000 * MILLIS, now);
                    now += (1_000 + delay) * MILLIS;
                    detector.ticked(now);
                    detector.update(others, now);
                    return detector.level();
                })
                .toList();
    }

    private void slow(int peers) {
        for (int i = 0; i < peers; i++) {
            detector.slow(new Origin(new MemberId(0, i), 1), now);
        }
    }

    @Test
    void pausesBetweenPunctualTimersAreNoOverload() {
        assertThat(ticksLateBy(0, 9_000, 0, 0, 1_500, 0, 0, 600, 99, 99, 99)).containsOnly(0);
    }

    @Test
    void lateTimersRaiseTheLevelAtOnceAndPunctualOnesLowerItSlowly() {
        assertThat(ticksLateBy(700, 700, 700, 0, 0, 0, 0, 0, 0)).containsExactly(0, 0, 3, 3, 2, 2, 1, 1, 0);
    }

    @Test
    void theLevelIsBounded() {
        slow(100);
        assertThat(ticksLateBy(60_000, 60_000, 60_000)).endsWith(OverloadDetector.MAX_LEVEL);
    }

    @Test
    void workThatIsDueDoesNotHideALateTimer() {
        for (int tick = 0; tick < 3; tick++) {
            for (int step = 0; step < 10; step++) {
                now += TICK;
                detector.planned(TICK, now);
            }
            detector.ticked(now);
        }
        detector.update(others, now);
        assertThat(detector.level()).isEqualTo(2);
    }

    @Test
    void fourSlowPeersAreToleratedHoweverOftenTheyAreSlow() {
        slow(4);
        slow(4);
        assertThat(ticksLateBy(0)).containsExactly(0);
    }

    @Test
    void furtherSlowPeersCountForFifteenSeconds() {
        slow(6);
        assertThat(ticksLateBy(new long[14])).containsOnly(2);
        assertThat(ticksLateBy(new long[4])).containsExactly(2, 1, 1, 0);
    }

    @Test
    void slowPeersDoNotCountInAClusterOfSixteen() {
        others = 15;
        slow(15);
        assertThat(ticksLateBy(0)).containsExactly(0);
    }
}
