package dev.grapevine.protocol.stores.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberStatus;
import dev.grapevine.protocol.step.Time;
import dev.grapevine.protocol.topics.Fixture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class DeadMembersTest {

    @Test
    void threeHundredOfAThousandMembersDoNotOutnumberTheLostOnes() {
        Time now = new Time(0, 0);
        DeadMembers dead = new DeadMembers();
        for (int present = 1_000; present > 300; present--) {
            dead.resize(present);
            dead.memberChanged(Fixture.origin(present), MemberStatus.DEAD, now);
        }

        assertThat(dead.all()).hasSize(700);
        assertThat(dead.areFewerThan(300, now)).isFalse();
    }
}
