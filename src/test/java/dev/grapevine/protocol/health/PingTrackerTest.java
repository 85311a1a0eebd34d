package dev.grapevine.protocol.health;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class PingTrackerTest {

    private static final long MILLI = 1_000_000;

    private final PingTracker pings = new PingTracker(750 * MILLI, new OverloadDetector(50 * MILLI, 0), 0);

    /** A relay forwards no messages over a doubtful link, so nothing would cause the pings that clear it. */
    @Test
    void anIdleLinkIsNoLongerDoubtfulTenSecondsAfterASlowAnswer() {
        pings.pinged(1, 0);
        pings.answered(1, 2 * MILLI);
        pings.pinged(2, 1_000 * MILLI);
        pings.answered(2, 1_400 * MILLI);

        assertThat(pings.wasSlow(11_000 * MILLI)).isTrue();
        assertThat(pings.wasSlow(11_400 * MILLI)).isFalse();
    }
}
