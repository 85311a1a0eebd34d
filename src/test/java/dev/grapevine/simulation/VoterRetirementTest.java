package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** How majorities recover from lost voters, by themselves or through an operator. */
@NullMarked
@Tag("ci")
class VoterRetirementTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private static SimulatedClusterBuilder cluster(int members) {
        return SimulatedCluster.builder().members(members).expectedMembers(3).seed(1);
    }

    @Test
    void aMajorityRemainsWhenAMinorityIsKilledEveryMinute() {
        CensusCluster at = new CensusCluster(cluster(9));
        for (int size = 9; size > 2; size = size / 2 + 1) {
            IntStream.range(size / 2 + 1, size).forEach(at.cluster::crash);
            assertThat(at.confirms(0)).as("a majority of %d", size).isTrue();
            at.pass(MINUTE);
        }
        assertThat(at.cluster.node(0).members()).hasSize(2);
        assertThat(at.cluster.node(0).currentQuorum().isMajority()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void aBareMajorityCanBeRestartedOneByOneAMinuteAfterTheOthersWereKilled(int size) {
        CensusCluster at = new CensusCluster(cluster(size).expectedMembers(size));
        IntStream.range(size / 2 + 1, size).forEach(at.cluster::crash);
        at.pass(MINUTE.plusSeconds(5));

        for (int member = 0; member <= size / 2; member++) {
            at.stop(member);
            at.start(member);
            assertThat(at.confirms(member)).as("after restart %d", member).isTrue();
        }
    }

    @Test
    @Tag("full")
    void twoMembersInACrashLoopDoNotOutvoteThreeHealthyOnes() {
        Seeds.run("VoterRetirementTest", 30, seed -> {
            CensusCluster at = new CensusCluster(cluster(5).seed(seed));
            for (int round = 0; round < 10; round++) {
                List.of(3, 4).forEach(at.cluster::crash);
                at.pass(Duration.ofSeconds(1));
                List.of(3, 4).forEach(at.cluster::replace);
                at.pass(Duration.ofSeconds(2));
            }
            at.crash(3, 4);

            assertThat(at.confirms(0)).isTrue();
        });
    }

    @ParameterizedTest
    @CsvSource({"3, 2, Start more", "6, 3, retireAbsentMembers()"})
    void aLockWithoutAMajorityNamesOnlyTheRemedyThatHelps(int size, int killed, String remedy) {
        CensusCluster at = new CensusCluster(cluster(size));
        at.crash(IntStream.range(size - killed, size).toArray());

        Throwable error = catchThrowable(
                () -> at.await(at.cluster.node(0).leases(Replicas.majority()).tryRun("a", Mono::just)));

        assertThat(List.of("Start more", "retireAbsentMembers()", "slow disk"))
                .filteredOn(error.getMessage()::contains)
                .containsExactly(remedy);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReplacedMemberStandsInForNoKilledVoterUntilItRestartsOrThatIsRetired(boolean restarts) {
        CensusCluster at = new CensusCluster(cluster(4));
        at.stop(3);
        at.cluster.partition(Set.of(0, 1, 3), Set.of(2));
        at.pass(MINUTE);
        at.start(3);
        assertThat(at.confirms(3)).isTrue();
        at.stop(1);
        at.crash(3);
        at.cluster.heal();
        at.pass(MINUTE);
        at.start(3);
        assertThat(at.cluster.node(0).members()).hasSize(3);
        assertThat(at.confirms(0)).isFalse();

        if (restarts) {
            at.stop(2);
            at.start(2);
        } else {
            at.await(at.cluster.node(0).retireAbsentMembers());
        }
        assertThat(List.of(0, 2, 3)).allMatch(at::confirms);
    }

    @Test
    void newMembersOnBothSidesOfAnEvenSplitGiveNeitherAMajority() {
        CensusCluster at = new CensusCluster(cluster(6));
        at.stop(4, 5);
        at.cluster.partition(Set.of(0, 1, 4), Set.of(2, 3, 5));
        at.pass(MINUTE);
        at.start(4, 5);

        assertThat(at.confirms(0)).isFalse();
        assertThat(at.confirms(2)).isFalse();
    }

    @Test
    void aClusterThatStartedEmptyKeepsItsMajorityWhenADirectoryOfTheEarlierOneReturns() {
        CensusCluster at = new CensusCluster(cluster(4).storage(SyncPolicy.ALWAYS));
        at.stop(3);
        at.crash(0, 1, 2);
        List.of(0, 1, 2).forEach(member -> at.cluster.disk(member).wipe());
        at.start(0, 1, 2);
        assertThat(at.confirms(0)).isTrue();

        at.start(3);

        assertThat(List.of(0, 1, 2, 3)).allMatch(at::confirms);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theYoungerHalfOfASplitClusterWithStorageHasNoMajority(boolean restarts) {
        CensusCluster at = new CensusCluster(cluster(3).storage(SyncPolicy.ALWAYS));
        at.cluster.grow(6);
        at.pass(MINUTE);
        assertThat(at.confirms(5)).isTrue();
        at.cluster.partition(Set.of(0, 1, 2), Set.of(3, 4, 5));
        if (restarts) {
            at.cluster.faults().cutAllPower();
            at.start(0, 1, 2, 3, 4, 5);
        }
        at.pass(MINUTE);

        assertThat(List.of(0, 3)).noneMatch(at::confirms);
    }

    @Test
    @Tag("full")
    void aRollingDeployGivesOneHalfOfASplitNoMajority() {
        CensusCluster at = new CensusCluster(cluster(6));
        Set<Integer> other = Set.of(3, 4, 5);
        at.cluster.partition(Set.of(0, 1, 2), other);
        for (int old = 0; old < 3; old++) {
            at.pass(MINUTE);
            at.cluster.grow(7 + old);
            at.cluster.partition(Set.of(6 + old), other);
            at.await(at.cluster.node(6 + old).ready());
            at.stop(old);
        }
        assertThat(at.confirms(8)).isFalse();

        at.cluster.heal();
        at.start(0); // the seeds connect both sides
        at.pass(MINUTE);
        assertThat(at.confirms(8)).isTrue();
    }

    @Test
    void retiredMembersThatRestartInTheirDirectoriesFormNoSecondMajority() {
        CensusCluster at = new CensusCluster(cluster(5).storage(SyncPolicy.ALWAYS));
        at.crash(3, 4);
        at.cluster.partition(Set.of(0, 1, 2), Set.of(3, 4));
        at.start(3, 4);
        at.pass(MINUTE);
        at.cluster.heal();
        at.cluster.partition(Set.of(0, 1), Set.of(2, 3, 4));
        at.pass(MINUTE);

        assertThat(at.confirms(0)).isTrue();
        assertThat(at.cluster.node(3).members()).hasSize(3);
        assertThat(at.catchesUp(3)).isFalse();
    }

    @Test
    void aNewMemberDoesNotTakeRetiredOnesForTheReplacementsOfAMajority() {
        CensusCluster at = new CensusCluster(cluster(5));
        at.cluster.partition(Set.of(0, 1, 2), Set.of(3, 4));
        at.pass(MINUTE);
        at.cluster.heal();
        at.cluster.partition(Set.of(1, 2), Set.of(0, 3, 4));
        at.pass(MINUTE);
        at.cluster.grow(6);
        at.cluster.partition(Set.of(1, 2), Set.of(5));
        at.pass(MINUTE);

        assertThat(at.confirms(1)).isTrue();
        assertThat(at.cluster.node(0).members()).hasSize(4);
        assertThat(at.catchesUp(0)).isFalse();
    }

    @ParameterizedTest
    @CsvSource({"3, true", "3, false", "6, true", "6, false"})
    @Tag("full")
    void aRollingDeployCanSwitchOnExpectedMembers(int size, boolean surges) {
        SimulatedClusterBuilder builder = SimulatedCluster.builder().members(size);
        CensusCluster at = new CensusCluster(builder);
        builder.expectedMembers(3);

        for (int old = 0; old < size; old++) {
            if (!surges) {
                at.stop(old);
            }
            at.cluster.grow(size + old + 1);
            at.await(at.cluster.node(size + old).ready());
            assertThat(at.confirms(size + old)).as("replacement %d", old).isTrue();
            if (surges) {
                at.stop(old);
            }
        }
    }

    @Test
    void startingMembersDoNotRaiseTheMajority() {
        CensusCluster at = new CensusCluster(cluster(3));
        at.cluster.grow(7);
        IntStream.range(3, 7)
                .forEach(member -> at.cluster.partition(
                        Set.of(member), IntStream.range(1, member).boxed().collect(Collectors.toSet())));
        assertThat(at.cluster.runUntil(() -> at.cluster.node(0).members().size() == 7, MINUTE))
                .isTrue();

        assertThat(at.confirms(0)).isTrue();
    }

    @Test
    void threeOfFiveAreAMajorityWhenTwoLeaveJustAfterTheFirstStart() {
        Seeds.run("VoterRetirementTest", 100, seed -> {
            SimulatedCluster cluster = cluster(5)
                    .expectedMembers(5)
                    .storage(SyncPolicy.ALWAYS)
                    .seed(seed)
                    .start();
            cluster.awaitMembership(MINUTE);
            var map = cluster.node(0).map("config", Codecs.utf8());
            cluster.await(map.put("a", "1", Replicas.all(), MINUTE), MINUTE);
            cluster.stop(2);
            cluster.stop(3);
            cluster.advance(Duration.ofSeconds(10));

            cluster.await(map.put("a", "2", Replicas.majority(), CensusCluster.LIMIT), MINUTE);
        });
    }

    @Test
    void anOperatorEndsTheWaitForTheThirdAfterAPowerCut() {
        CensusCluster at = new CensusCluster(cluster(3).storage(SyncPolicy.EVERY_SECOND));
        at.cluster.faults().cutAllPower();
        at.start(0, 1);

        assertRecoversByRetiring(at, 1);
    }

    @Test
    void anOperatorEndsTheWaitWhenOneOfTwoKilledMembersIsReplaced() {
        CensusCluster at = new CensusCluster(cluster(3));
        at.crash(1, 2);
        at.start(1);

        assertRecoversByRetiring(at, 2);
    }

    private static void assertRecoversByRetiring(CensusCluster at, int absent) {
        assertThat(at.confirms(0)).isFalse();
        assertThat(at.cluster.await(at.cluster.node(0).retireAbsentMembers(), MINUTE))
                .isEqualTo(absent);
        assertThat(at.confirms(1)).isTrue();
        assertThat(at.cluster.await(at.cluster.node(1).retireAbsentMembers(), MINUTE))
                .isZero();
    }
}
