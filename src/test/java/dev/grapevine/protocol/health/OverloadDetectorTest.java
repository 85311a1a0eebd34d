package dev.grapevine.protocol.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class OverloadDetectorTest {

    private static final long MILLIS = 1_000_000;
    private static final long TICK = 50 * MILLIS;

    private final OverloadDetector detector = new OverloadDetector(TICK, 0);
    private int others = 15;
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

    @Test
    void pausesBetweenPunctualTimersAreNoOverload() {
        assertThat(ticksLateBy(0, 9_000, 0, 0, 1_500, 0, 0, 600, 99, 99, 99)).containsOnly(0);
    }

    @Test
    void lateTimersRaiseTheLevelAtOnceAndPunctualOnesLowerItSlowly() {
        assertThat(ticksLateBy(700, 700, 700)).containsExactly(0, 0, 3);
        assertThat(ticksLateBy(new long[10])).containsExactly(3, 3, 3, 3, 3, 2, 2, 1, 1, 0);
    }

    @Test
    void theLevelFallsEverySixSecondsWhileSomeTimersAreLate() {
        ticksLateBy(700, 700, 700, 0, 0, 0, 0);
        assertThat(ticksLateBy(100, 0, 0, 0, 100, 0, 0, 0, 100, 0, 0, 0, 100))
                .containsExactly(3, 2, 2, 2, 2, 2, 2, 1, 1, 1, 1, 1, 1);
    }

    @ParameterizedTest
    @CsvSource({
        "15, 99, 0",
        "23, 49, 0",
        "23, 50, 1",
        "99, 19, 0",
        "99, 20, 1",
        "249, 19, 0",
        "249, 20, 3",
        "249, 60, 8"
    })
    void aDelayWeighsMoreInALargeCluster(int otherMembers, long millis, int level) {
        others = otherMembers;
        assertThat(ticksLateBy(millis, millis, millis)).containsExactly(0, 0, level);
    }

    @Test
    void theLevelIsBounded() {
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
}
