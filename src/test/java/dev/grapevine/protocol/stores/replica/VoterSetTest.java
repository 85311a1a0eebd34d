package dev.grapevine.protocol.stores.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MemberId;
import dev.grapevine.membership.Origin;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@NullMarked
class VoterSetTest {

    @ParameterizedTest
    @CsvSource({"1, 1, 1", "2, 2, 1", "3, 2, 2", "4, 3, 2", "5, 3, 3", "6, 4, 3"})
    void halfIntersectsEveryMajorityButIsNone(int size, int majority, int intersecting) {
        VoterSet voters = new VoterSet(Set.of(), size);
        for (int some = 0; some <= size; some++) {
            assertThat(voters.isMajority(some)).isEqualTo(some >= majority);
            assertThat(voters.intersectsEveryMajority(some)).isEqualTo(some >= intersecting);
        }
    }

    @Test
    void aRemovalLowersTheSizeNoFurtherThanTheMinimum() {
        Origin first = new Origin(new MemberId(0, 1), 1);
        Origin second = new Origin(new MemberId(0, 2), 1);
        VoterSet voters = new VoterSet(Set.of(first, second), 1);

        assertThat(voters.size()).isEqualTo(2);
        assertThat(voters.without(first::equals, 0)).isEqualTo(new VoterSet(Set.of(second), 1));
        assertThat(voters.without(first::equals, 3).size()).isEqualTo(3);
    }
}
