package dev.grapevine.protocol.topics.backpressure;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bytes.Bytes;
import dev.grapevine.protocol.frame.StreamName;
import dev.grapevine.protocol.step.Effect;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class JoinGuardTest {

    private static final long SECOND = 1_000_000_000L;

    private final JoinGuard guard = new JoinGuard(4_000);
    private final List<Effect> effects = new ArrayList<>();

    private boolean holdsAt(long now, boolean seeking) {
        guard.update(() -> seeking, true, now, effects::add);
        return guard.parkIfFull("t");
    }

    private void publish(int bytes) {
        guard.published(List.of(Bytes.wrap(new byte[bytes])), 0);
    }

    @Test
    void holdsBeforeTheJoinFromHalfTheWindowForTenSeconds() {
        publish(1_000);
        assertThat(holdsAt(0, false)).isFalse();
        publish(1_000);
        assertThat(holdsAt(10 * SECOND - 1, false)).isTrue();
        assertThat(guard.parkIfFull(StreamName.critical("t"))).isFalse();
        assertThat(effects).isEmpty();

        assertThat(holdsAt(10 * SECOND, false)).isFalse();
        assertThat(effects).containsExactly(new Effect.CreditAvailable("t"));
    }

    @Test
    void releasesASecondAfterTheLastRepair() {
        guard.join(0);
        publish(2_000);
        guard.linkUp(SECOND / 2);
        guard.repairing(SECOND);

        assertThat(holdsAt(2 * SECOND - 1, false)).isTrue();
        assertThat(holdsAt(2 * SECOND, false)).isFalse();
    }

    @Test
    void aSeedThatNeverAnswersHoldsForTenSecondsAfterTheJoin() {
        publish(2_000);
        guard.join(5 * SECOND);

        assertThat(holdsAt(15 * SECOND - 1, true)).isTrue();
        assertThat(holdsAt(15 * SECOND, true)).isFalse();
        assertThat(guard.isWaiting()).isFalse();
    }

    @Test
    void aMemberThatPublishesOnlyAfterItsLinksAreUpNeverWaits() {
        guard.join(0);
        guard.linkUp(0);
        publish(2_000);

        assertThat(holdsAt(1, false)).isFalse();
    }
}
