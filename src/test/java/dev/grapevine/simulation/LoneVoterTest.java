package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A member that is a majority by itself has no second copy of a confirmed write, except on its disk. */
@NullMarked
@Tag("ci")
class LoneVoterTest {

    private static CensusCluster start(int members, SyncPolicy sync) {
        return new CensusCluster(SimulatedCluster.builder()
                .members(members)
                .expectedMembers(members)
                .storage(sync)
                .seed(1));
    }

    @ParameterizedTest
    @EnumSource(SyncPolicy.class)
    void aMajorityWriteSurvivesAKill(SyncPolicy sync) {
        CensusCluster at = start(1, sync);
        assertThat(at.confirms(0, "confirmed")).isTrue();

        at.crash(0);
        at.start(0);

        assertThat(at.catchesUp(0)).isTrue();
        assertThat(at.config(0).get("key")).isEqualTo("confirmed");
    }

    @Test
    void aDiskThatHangsDelaysAMajorityWriteOnlyBriefly() {
        assertThat(writeDespiteHangingDisk(1)).isLessThan(Duration.ofMillis(250));
    }

    @Test
    void aWriteThatAPeerHasConfirmedDoesNotWaitForTheDisk() {
        assertThat(writeDespiteHangingDisk(3)).isLessThan(Duration.ofMillis(100));
    }

    private static Duration writeDespiteHangingDisk(int members) {
        CensusCluster at = start(members, SyncPolicy.EVERY_SECOND);
        at.cluster.disk(0).stall(Duration.ofMinutes(1));
        Duration began = at.cluster.time();
        assertThat(at.confirms(0)).isTrue();
        return at.cluster.time().minus(began);
    }
}
