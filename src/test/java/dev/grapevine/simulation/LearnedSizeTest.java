package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Majorities while more members run than are expected. */
@Tag("ci")
class LearnedSizeTest {

    private static final Duration DETECTED = Duration.ofMinutes(1);

    private static CensusCluster start(int members, int expected, long seed) {
        return new CensusCluster(SimulatedCluster.builder()
                .members(members)
                .expectedMembers(expected)
                .seed(seed)
                .replay(Seeds.replay("LearnedSizeTest", seed)));
    }

    @Test
    void neitherHalfOfASurgeHasAMajorityUntilTheSplitHeals() {
        Seeds.run("LearnedSizeTest", 20, seed -> {
            CensusCluster at = start(4, 3, seed);
            List<Boolean> reported = new ArrayList<>();
            at.cluster
                    .node(0)
                    .quorum()
                    .map(quorum -> quorum.isMajority())
                    .distinctUntilChanged()
                    .subscribe(reported::add);

            at.cluster.partition(Set.of(0, 1), Set.of(2, 3));
            at.pass(DETECTED);

            assertThat(at.confirms(0)).isFalse();
            assertThat(at.confirms(2)).isFalse();
            assertThat(reported).containsExactly(true, false);
            assertThatThrownBy(() -> at.await(at.config(2).majorityOnly().put("key", "value")))
                    .hasMessageContainingAll("without a majority", "Absent voters: ", "node-0", "node-1");

            at.cluster.heal();
            at.pass(DETECTED);
            assertThat(at.confirms(0)).isTrue();
            assertThat(reported).containsExactly(true, false, true);
        });
    }

    @Test
    void membersThatReplaceTheSmallerSideLearnTheSizeFromIt() {
        CensusCluster at = start(6, 3, 1);
        at.cluster.partition(Set.of(0, 1), Set.of(2, 3, 4, 5));
        at.pass(DETECTED);

        for (int member = 0; member < 2; member++) {
            at.stop(member);
            at.start(member);
        }
        at.pass(DETECTED);

        assertThat(at.confirms(0)).isFalse();
        assertThat(at.cluster.node(0).currentQuorum().isMajority()).isFalse();
        assertThat(at.confirms(2)).isTrue();
    }

    @Test
    void aLeaveOnTheSmallerSideDoesNotLetNewMembersReplaceTheLargerSide() {
        CensusCluster at = start(5, 3, 1);
        // Rounds then fall between the leave and the end of its links.
        at.cluster.faults().latency(Duration.ofMillis(50), Duration.ZERO);
        Set<Integer> larger = Set.of(2, 3, 4);
        at.cluster.partition(Set.of(0, 1), larger);
        at.pass(DETECTED);

        addApartFrom(larger, at);
        at.stop(1);
        addApartFrom(larger, at);

        assertThat(at.confirms(0)).isFalse();
        assertThat(at.confirms(2)).isTrue();
    }

    @Test
    void aMemberThatWasReplacedAndReturnedCountsInTheNextPartition() {
        CensusCluster at = start(3, 3, 1);
        at.cluster.partition(Set.of(0, 1), Set.of(2));
        at.pass(DETECTED);
        addApartFrom(Set.of(2), at);
        at.cluster.heal();
        at.pass(DETECTED);

        at.cluster.partition(Set.of(0, 3), Set.of(1, 2));
        at.pass(DETECTED);

        assertThat(at.confirms(0)).isFalse();
        assertThat(at.confirms(1)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 25})
    void aReplacementThatOnlyOneVoterKnowsGivesNoSecondMajority(int secondsBeforeShift) {
        CensusCluster at = start(3, 3, 1);
        at.cluster.partition(Set.of(0), Set.of(1, 2));
        at.pass(Duration.ofSeconds(30));
        at.cluster.grow(4);
        at.cluster.partition(Set.of(3), Set.of(1, 2));
        at.pass(Duration.ofSeconds(secondsBeforeShift));

        at.cluster.heal();
        at.cluster.partition(Set.of(0, 1), Set.of(2, 3));
        at.pass(DETECTED);

        assertThat(at.confirms(0, "new")).isTrue();
        assertThat(at.catchesUp(2)).isFalse();
        assertThat(at.confirms(3)).isFalse();

        at.cluster.heal();
        at.pass(DETECTED);
        at.crash(0);
        assertThat(at.confirms(3)).isTrue();
    }

    private static void addApartFrom(Set<Integer> others, CensusCluster at) {
        int added = at.cluster.size();
        at.cluster.grow(added + 1);
        at.cluster.partition(Set.of(added), others);
        at.await(at.cluster.node(added).ready());
        at.pass(Duration.ofSeconds(5));
    }

    @Test
    void aNewMemberDoesNotGiveTheSmallerSideAMajority() {
        CensusCluster at = start(4, 3, 1);
        at.stop(1);
        at.cluster.partition(Set.of(0, 1), Set.of(2, 3));
        at.pass(DETECTED);

        at.start(1);

        assertThat(at.cluster.node(1).members()).hasSize(2);
        assertThat(at.cluster.node(1).currentQuorum().isMajority()).isFalse();
        assertThat(at.confirms(0)).isFalse();
        assertThat(at.confirms(2)).isTrue();
    }

    @Test
    void aGracefulScaleDownKeepsTheMajority() {
        Seeds.run("LearnedSizeTest", 20, seed -> {
            CensusCluster at = start(9, 3, seed);
            IntStream.range(2, 9).forEach(at.cluster::stop);

            assertThat(at.confirms(0)).isTrue();
            at.pass(Duration.ofSeconds(3));

            assertThat(at.cluster.node(1).members()).hasSize(2);
            assertThat(at.confirms(1)).isTrue();
            assertThat(at.cluster.node(1).currentQuorum().isMajority()).isTrue();
        });
    }

    @Test
    @Tag("full")
    void membersThatWereCutOffDuringAScaleDownLearnOfIt() {
        CensusCluster at = start(7, 3, 1);
        at.cluster.partition(Set.of(0, 1), Set.of(2, 3, 4, 5, 6));
        at.pass(DETECTED);
        assertThat(at.confirms(3, "written")).isTrue();
        at.stop(3, 4, 5, 6);
        at.pass(Duration.ofMinutes(10));

        at.cluster.heal();
        at.pass(DETECTED);

        assertThat(at.catchesUp(0)).isTrue();
        assertThat(at.config(0).get("key")).isEqualTo("written");
        assertThat(at.cluster.node(0).currentQuorum().isMajority()).isTrue();
    }

    @Test
    void membersThatCrashTogetherAndAreReplacedDoNotRaiseTheSize() {
        Seeds.run("LearnedSizeTest", 10, seed -> {
            CensusCluster at = start(5, 3, seed);
            for (int round = 0; round < 5; round++) {
                at.crash(round, (round + 1) % 5);
                assertThat(at.confirms((round + 2) % 5))
                        .as("three of five in round %d", round)
                        .isTrue();
                at.start(round, (round + 1) % 5);
                at.pass(Duration.ofSeconds(5));
            }
        });
    }

    @Test
    void eachOldMemberOfARolloutCanBeKilledAsSoonAsTheNewOneIsReady() {
        CensusCluster at = start(2, 2, 1);
        for (int old = 0; old < 4; old++) {
            at.cluster.grow(old + 3);
            at.await(at.cluster.node(old + 2).ready());
            at.cluster.crash(old);
        }

        assertThat(at.confirms(5)).isTrue();
    }

    @Test
    void theNextMemberCanStopAsSoonAsAReplacementIsReady() {
        CensusCluster at = start(3, 3, 1);
        at.cluster.faults().latency(Duration.ofMillis(20), Duration.ZERO);
        at.crash(2);
        at.start(2);

        at.stop(1);

        assertThat(at.confirms(0)).isTrue();
    }

    @Test
    void oneOfTwoCanBeReplaced() {
        CensusCluster at = start(2, 2, 1);
        for (int round = 0; round < 4; round++) {
            at.crash(round % 2);
            at.start(round % 2);
            assertThat(at.confirms(round % 2)).isTrue();
        }
    }

    @Test
    void twoMembersConfirmWhileTheReplacementOfTheThirdCannotSync() {
        CensusCluster at = start(3, 3, 1);
        at.crash(2);
        at.cluster.partition(Set.of(1), Set.of(2));

        at.start(2);

        assertThat(at.confirms(0)).isTrue();
    }

    @Test
    @Tag("full")
    void halfOfTheMembersCountAfterTheirCrashUntilAnOperatorRetiresThem() {
        CensusCluster at = start(6, 3, 1);
        at.crash(3, 4, 5);
        IntStream.range(0, 3).forEach(member -> at.cluster.faults().clock(member, Duration.ofDays(1)));
        at.pass(Duration.ofMinutes(65));

        assertThatThrownBy(() -> at.await(at.config(0).put("key", "value", Replicas.majority(), CensusCluster.LIMIT)))
                .hasMessageContaining("Members required: 4")
                .hasMessageContaining("retireAbsentMembers()");

        assertThat(at.cluster.await(at.cluster.node(1).retireAbsentMembers(), DETECTED))
                .isEqualTo(3);
        assertThat(at.confirms(0)).isTrue();
        at.pass(Duration.ofSeconds(1));
        assertThat(at.cluster.node(0).currentQuorum().isMajority()).isTrue();
    }

    @Test
    void membersThatWereReplacedDuringASplitLoseTheirVotesUntilTheyMeetAMajority() {
        CensusCluster at = start(7, 5, 1);
        at.stop(5, 6);
        Partition first = at.cluster.partition(Set.of(0, 1, 2, 5, 6), Set.of(3, 4));
        at.pass(DETECTED);
        at.start(5, 6);
        at.pass(Duration.ofSeconds(5));

        at.cluster.partition(Set.of(0, 5, 6), Set.of(1, 2, 3, 4));
        first.heal();
        at.pass(DETECTED);

        assertThat(at.confirms(0)).isTrue();
        assertThat(at.cluster.node(3).members()).hasSize(4);
        assertThat(at.catchesUp(3)).isFalse();

        at.cluster.heal();
        at.pass(DETECTED);
        at.crash(0, 5, 6);
        assertThat(at.confirms(3)).isTrue();
    }

    @Test
    @Tag("full")
    void aReplacementWinsOverWhatTheSmallerSideRecordedMeanwhile() {
        CensusCluster at = start(5, 3, 1);
        at.stop(3, 4);
        at.cluster.partition(Set.of(0, 1, 3, 4), Set.of(2));
        at.pass(DETECTED);
        at.start(3);
        at.cluster.partition(Set.of(0, 3, 4), Set.of(1));
        at.pass(DETECTED);
        at.start(4);
        at.pass(Duration.ofMinutes(5));

        at.cluster.heal();
        at.cluster.partition(Set.of(3, 4), Set.of(0, 1, 2));
        at.pass(DETECTED);

        assertThat(at.confirms(3)).isTrue();
        assertThat(at.catchesUp(0)).isFalse();
        assertThat(at.cluster.node(0).currentQuorum().isMajority()).isFalse();
    }

    @Test
    void aMemberThatWasReplacedDuringASplitCompletesNoSecondMajority() {
        Seeds.run("LearnedSizeTest", 20, seed -> {
            CensusCluster at = start(4, 3, seed);
            at.stop(3);
            Partition first = at.cluster.partition(Set.of(2), Set.of(0, 1, 3));
            at.pass(DETECTED);
            at.start(3);
            at.pass(Duration.ofSeconds(5));
            at.cluster.partition(Set.of(0, 3), Set.of(1, 2));
            at.pass(DETECTED);
            assertThat(at.confirms(0)).isTrue();

            first.heal();

            for (int i = 0; i < 5; i++) {
                assertThat(at.catchesUp(1 + i % 2)).isFalse();
            }
            assertThat(at.cluster.node(1).members()).hasSize(2);
        });
    }
}
