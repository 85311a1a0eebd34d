package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.TestScale;
import dev.grapevine.replicated.InitialSync;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which members with storage vote, and when one with an empty directory is ready. */
@Tag("ci")
class StoredVoterTest {

    private static CensusCluster start(int members, SyncPolicy sync) {
        return new CensusCluster(SimulatedCluster.builder()
                .members(members)
                .expectedMembers(3)
                .storage(sync)
                .seed(1));
    }

    @ParameterizedTest
    @EnumSource(SyncPolicy.class)
    void aMemberThatStoppedGracefullyVotesWhileTheThirdIsLost(SyncPolicy sync) {
        CensusCluster at = start(3, sync);
        at.crash(2);

        for (int round = 0; round < 4; round++) {
            at.stop(round % 2);
            at.start(round % 2);
            assertThat(at.confirms(0)).isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"ALWAYS", "CONFIRMED", "EVERY_SECOND"})
    void afterAPowerCutTwoOfThreeVoteOnlyIfTheySyncedEveryWrite(SyncPolicy sync) {
        CensusCluster at = start(3, sync);
        at.pass(Duration.ofMinutes(1));
        at.cluster.faults().cutAllPower();

        at.start(0, 1);
        assertThat(at.confirms(0)).isEqualTo(sync == SyncPolicy.ALWAYS);

        at.start(2);
        assertThat(at.confirms(0)).isTrue();
    }

    @Test
    void aGracefulRestartDoesNotReturnAVoteThatAPowerCutTook() {
        CensusCluster at = start(3, SyncPolicy.EVERY_SECOND);
        at.cluster.faults().cutAllPower();
        at.start(0, 1);

        at.stop(0, 1);
        at.start(0, 1);

        assertThat(at.catchesUp(0)).isFalse();
        assertThatThrownBy(() -> at.await(at.config(0).put("key", "value", Replicas.majority(), CensusCluster.LIMIT)))
                .hasMessageContainingAll(
                        "Members required: 2; confirmed: 2 (this member, node-1), not all of which count. Absent voters: ",
                        "The wait ends when they return or are replaced",
                        "retireAbsentMembers()");
    }

    @Test
    void aWipedMemberDoesNotVoteUntilTheOneWithTheWriteIsBack() {
        CensusCluster at = start(3, SyncPolicy.ALWAYS);
        assertNoStaleRead(at, Map.of());
    }

    @Test
    void aMemberRestoredFromABackupDoesNotVoteUntilTheOneWithTheWriteIsBack() {
        CensusCluster at = start(3, SyncPolicy.ALWAYS);
        assertNoStaleRead(at, at.cluster.disk(1).copy());
    }

    private static void assertNoStaleRead(CensusCluster at, Map<String, byte[]> restored) {
        assertThat(at.confirms(0, "old")).isTrue();
        at.stop(2);
        assertThat(at.confirms(0, "new")).isTrue();
        at.cluster.faults().cutAllPower();
        at.cluster.disk(1).wipe().restore(restored);

        at.start(1, 2);
        assertThat(at.catchesUp(2)).isFalse();
        at.pass(Duration.ofMinutes(TestScale.size(2, 70)));
        assertThat(at.catchesUp(1)).isFalse();

        at.start(0);
        assertThat(at.catchesUp(2)).isTrue();
        assertThat(at.config(2).get("key")).isEqualTo("new");
    }

    @Test
    void theLearnedSizeSurvivesAPowerCut() {
        CensusCluster at = start(6, SyncPolicy.ALWAYS);
        at.cluster.faults().cutAllPower();

        at.start(0, 1, 2);
        assertThat(at.catchesUp(0)).isFalse();

        at.start(3);
        assertThat(at.confirms(0)).isTrue();
    }

    @Test
    void theVolumesOfAScaleDownFormNoMajorityWithoutTheMembersThatOutlivedThem() {
        CensusCluster at = start(5, SyncPolicy.ALWAYS);
        at.stop(4, 3, 2);
        assertThat(at.confirms(0, "new")).isTrue();
        at.stop(1, 0);

        at.start(2, 3, 4);
        at.pass(Duration.ofMinutes(2));
        assertThat(at.catchesUp(2)).isFalse();

        at.start(0);
        assertThat(at.catchesUp(3)).isTrue();
        assertThat(at.config(3).get("key")).isEqualTo("new");
    }

    @Test
    void oldVolumesGiveTheSmallerSideOfASplitNoMajority() {
        CensusCluster at = start(7, SyncPolicy.EVERY_SECOND);
        at.stop(5, 6);
        at.cluster.partition(Set.of(0, 1, 2), Set.of(3, 4, 5, 6));
        at.pass(Duration.ofSeconds(30));

        at.start(5, 6);

        assertThat(at.confirms(0)).isTrue();
        assertThat(at.confirms(3)).isFalse();
        assertThat(at.cluster.node(3).currentQuorum().isMajority()).isFalse();
    }

    @Test
    void anOldVolumeThatStartsFirstDoesNotBringBackTheMembersThatLeftAfterIt() {
        CensusCluster at = start(8, SyncPolicy.EVERY_SECOND);
        at.stop(2, 3, 4, 5, 6, 7);
        at.pass(Duration.ofMinutes(2));
        at.stop(1, 0);

        at.start(2);
        at.pass(Duration.ofSeconds(5));
        at.start(0, 1);

        assertThat(at.confirms(0)).isTrue();
    }

    @Test
    void aRestartAndANewMemberThatStartTogetherTakeDifferentPlaces() {
        CensusCluster at = start(5, SyncPolicy.EVERY_SECOND);
        for (int round = 0; round < 5; round++) {
            int restarted = round;
            int wiped = (round + 1) % 5;
            at.crash(restarted, wiped);
            assertThat(at.confirms((round + 2) % 5)).as("round %d", round).isTrue();
            at.cluster.disk(wiped).wipe();
            at.start(restarted, wiped);
            at.pass(Duration.ofSeconds(3));
        }
    }

    @Test
    @Tag("full")
    void afterAPowerCutTwoOfThreeWaitAnHourForTheThird() {
        CensusCluster at = start(3, SyncPolicy.EVERY_SECOND);
        at.cluster.faults().cutAllPower();
        at.start(0, 1);

        at.pass(Duration.ofMinutes(58));
        assertThat(at.confirms(0)).isFalse();
        at.pass(Duration.ofMinutes(3));
        assertThat(at.confirms(0)).isTrue();
    }

    @Test
    void anEmptyMemberDoesNotTakeOldVolumesForTheMembersThatOutlivedThem() {
        CensusCluster at = start(5, SyncPolicy.EVERY_SECOND);
        at.stop(4, 3);
        at.await(at.config(0).put("colour", "red"));
        at.stop(2, 1, 0);
        at.cluster.disk(2).wipe();

        at.cluster.replace(2);
        at.start(3, 4);
        at.pass(Duration.ofSeconds(30));
        assertThat(at.cluster.node(2).initialSync().isReady()).isFalse();

        at.start(0, 1);
        at.await(at.cluster.node(2).ready());
        assertThat(at.cluster.node(2).initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 7})
    void aClusterRestoredFromOneBackupHasAMajorityOfItsOwnMembers(int membersInBackup) {
        CensusCluster at = start(membersInBackup, SyncPolicy.ALWAYS);
        Map<String, byte[]> backup = at.cluster.disk(0).copy();
        at.stop(IntStream.range(0, membersInBackup).toArray());
        IntStream.range(0, 3).forEach(member -> at.cluster.disk(member).wipe());
        at.cluster.disk(1).restore(backup);

        at.start(0, 1, 2);
        assertThat(at.cluster.node(0).initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
        at.pass(Duration.ofSeconds(5));
        at.crash(1);

        assertThat(at.confirms(0)).isTrue();
    }

    @Test
    void anEmptyMemberWaitsForTheStoredStateEvenBesideAStaleMemberThatIsReady() {
        CensusCluster at = start(3, SyncPolicy.EVERY_SECOND);
        at.stop(1);
        at.await(at.config(0).put("colour", "red"));
        at.stop(2, 0);
        at.cluster.disk(2).wipe();

        at.cluster.replace(2);
        at.pass(Duration.ofSeconds(40));
        assertThat(at.cluster.node(2).initialSync().missing())
                .containsExactly("2 more of the expected members, which may have the stored state");
        assertThat(at.cluster.node(2).initialSync().refusals()).isEmpty();
        at.start(1);
        at.pass(Duration.ofSeconds(40));
        assertThat(at.cluster.node(2).initialSync().isReady()).isFalse();

        at.cluster.replace(0);
        at.await(at.cluster.node(2).ready());
        assertThat(at.cluster.node(2).initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
        assertThat(at.config(2).get("colour")).isEqualTo("red");
    }

    @Test
    void emptyMembersDoNotTakeEachOtherForTheMemberThatRanLast() {
        CensusCluster at = stopAfterAWriteThatOnlyTheFirstHas();
        at.cluster.grow(5);
        at.start(2);

        assertWaitsForTheFirst(at, 3);
    }

    @Test
    void aRestartDoesNotEndTheWaitOfAnEmptyMember() {
        CensusCluster at = stopAfterAWriteThatOnlyTheFirstHas();
        at.cluster.disk(1).wipe();
        at.cluster.replace(1);
        at.start(2);
        at.pass(Duration.ofSeconds(30));

        at.stop(1);
        at.cluster.replace(1);

        assertWaitsForTheFirst(at, 1);
    }

    private static CensusCluster stopAfterAWriteThatOnlyTheFirstHas() {
        CensusCluster at = start(3, SyncPolicy.EVERY_SECOND);
        at.stop(2, 1);
        at.await(at.config(0).put("colour", "red"));
        at.stop(0);
        return at;
    }

    private static void assertWaitsForTheFirst(CensusCluster at, int member) {
        at.pass(Duration.ofMinutes(1));
        assertThat(at.cluster.node(member).initialSync().isReady()).isFalse();

        at.cluster.replace(0);
        at.await(at.cluster.node(member).ready());
        assertThat(at.cluster.node(member).initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
        assertThat(at.config(member).get("colour")).isEqualTo("red");
    }

    @ParameterizedTest
    @EnumSource(names = {"ALWAYS", "CONFIRMED", "EVERY_SECOND"})
    void aNewVolumeDoesNotWaitBesideAMajorityThatRestartedAfterAPowerCut(SyncPolicy sync) {
        CensusCluster at = start(3, sync);
        at.cluster.faults().cutAllPower();
        at.cluster.disk(1).wipe();

        at.start(0, 1, 2);

        assertThat(at.cluster.node(1).initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
        assertThat(at.confirms(1)).isTrue();
    }

    @Test
    void anEmptyMemberDoesNotWaitBesideTheLastMemberThatRan() {
        CensusCluster at = start(3, SyncPolicy.EVERY_SECOND);
        at.stop(2, 1, 0);
        at.cluster.disk(1).wipe();

        at.start(0, 1);

        assertThat(at.cluster.node(1).initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
    }

    @Test
    void onlyTheFirstOfANewClusterThatStartsInOrderWaitsForTheTimeout() {
        CensusCluster at = start(3, SyncPolicy.EVERY_SECOND);
        at.stop(0, 1, 2);
        IntStream.range(0, 3).forEach(member -> at.cluster.disk(member).wipe());

        at.start(0);
        at.start(1);

        assertThat(at.cluster.node(0).initialSync().stage()).isEqualTo(InitialSync.Stage.TIMED_OUT);
        assertThat(at.cluster.node(1).initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
        assertThat(at.confirms(1)).isTrue();
    }

    @Test
    void anEmptyMemberThatListsOnlyItselfIsReadyAtOnce() {
        CensusCluster at = start(1, SyncPolicy.EVERY_SECOND);

        assertThat(at.cluster.node(0).initialSync().stage()).isEqualTo(InitialSync.Stage.COMPLETE);
    }
}
