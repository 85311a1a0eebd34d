package dev.grapevine.protocol.step;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LifecycleTest {

    @ParameterizedTest
    @EnumSource
    void onlyALaterPhaseCanBeEntered(Phase from) {
        for (Phase to : Phase.values()) {
            boolean isPast = EnumSet.range(Phase.NEW, from).contains(to);
            Lifecycle lifecycle = new Lifecycle();
            lifecycle.enter(from);

            assertThat(lifecycle.hasReached(to)).isEqualTo(isPast);
            assertThat(lifecycle.enter(to)).isEqualTo(!isPast);
            assertThat(lifecycle.phase()).isEqualTo(isPast ? from : to);
        }
    }
}
