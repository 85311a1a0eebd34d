package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.protocol.step.Time;
import org.junit.jupiter.api.Test;

class CoreGroupTest {
    private long deadline = 100;
    private final CoreGroup group = new CoreGroup("topics", now -> deadline - now.nanos());

    private long untilTickAt(long nanos) {
        return group.untilTick(new Time(nanos, 0));
    }

    @Test
    void theDeadlineIsKeptUntilAnInputTouchesTheGroup() {
        assertThat(untilTickAt(0)).isEqualTo(100);
        deadline = 500;
        assertThat(untilTickAt(30)).isEqualTo(70);

        group.touch();
        group.endStep();

        assertThat(untilTickAt(30)).isEqualTo(470);
    }

    @Test
    void aDeadlineFromTheMiddleOfAStepIsNotKept() {
        group.touch();
        assertThat(untilTickAt(0)).isEqualTo(100);
        deadline = 10;
        group.endStep();

        assertThat(untilTickAt(0)).isEqualTo(10);
    }

    /** Also shows that the build enables the checks on which the simulations rely. */
    @Test
    void workThatNoInputAnnouncedFailsTheInvariantCheck() {
        untilTickAt(0);
        deadline = 10;

        assertThatThrownBy(() -> untilTickAt(1))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("topics");
    }
}
