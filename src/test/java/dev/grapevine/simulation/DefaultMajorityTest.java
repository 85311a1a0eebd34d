package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.LogLines;
import dev.grapevine.codec.Codecs;
import dev.grapevine.lease.LeaseUnavailableException;
import dev.grapevine.membership.Quorum;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** Who continues on default settings. {@link NumberedCluster} checks at each call that no number repeats. */
@NullMarked
class DefaultMajorityTest {

    private static final Duration PROMPT = Duration.ofMillis(100);

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aRollingDeployStallsNoCall(int members) {
        NumberedCluster at = NumberedCluster.listed(members);

        for (int old = 0; old < members; old++) {
            int added = at.add();
            at.awaitReady(added);
            assertThat(at.timeToCount(old)).isLessThan(PROMPT);
            at.cluster.stop(old);
            assertThat(at.timeToCount(added)).isLessThan(PROMPT);
            at.pass(3);
        }
    }

    @Test
    void aGracefulScaleToOneStallsNoCall() {
        NumberedCluster at = NumberedCluster.listed(5);

        List.of(0, 1, 2, 4).forEach(at.cluster::stop);

        assertThat(at.timeToCount(3)).isLessThan(PROMPT);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void eitherOfTwoSurvivesAKill(int rank) {
        NumberedCluster at = NumberedCluster.fixed(2, 2);
        int killed = at.byAge(rank);

        List<String> warnings = LogLines.withInfo("dev.grapevine.runtime.node.NodeLog", () -> {
            at.cluster.crash(killed);
            assertThat(at.timeToCount(1 - killed)).isLessThan(Duration.ofSeconds(1));
        });

        assertThat(warnings).isNotEmpty().noneMatch(line -> line.contains("no majority"));
    }

    @Test
    void theYoungerHalfOfAnIdleClusterSurvivesAKill() {
        NumberedCluster at = NumberedCluster.fixed(10, 10);
        at.pass(30);
        int youngest = at.byAge(9);

        IntStream.range(0, 5).forEach(killed -> at.cluster.crash(at.byAge(0)));

        assertThat(at.timeToCount(youngest)).isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void anIdleVoterSendsAPeerLessThan100BytesPerSecond() {
        NumberedCluster at = NumberedCluster.fixed(8, 8);
        at.pass(30);
        long before = at.cluster.bytesSent(0, 1);

        at.pass(30);

        assertThat(at.cluster.bytesSent(0, 1) - before).isLessThan(30 * 100);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 4})
    void onlyTheHalfWithTheOldestVoterContinues(int members) {
        NumberedCluster at = NumberedCluster.listed(members);
        int oldest = at.byAge(0);
        int second = at.byAge(1);

        at.cutOff(members == 2 ? new Integer[] {oldest} : new Integer[] {oldest, at.byAge(3)});
        at.pass(30);

        assertThat(at.counts(oldest)).isTrue();
        assertThat(at.counts(second)).isFalse();
        at.cluster.heal();
        assertThat(at.counts(second)).isTrue();
    }

    @Test
    void aMemberThatWasPausedDoesNotTakeAClosedPortForTheEndOfItsOnlyPeer() {
        NumberedCluster at = NumberedCluster.listed(2);
        int older = at.byAge(0);
        at.cluster.stall(1 - older, Duration.ofSeconds(40));
        at.pass(30);
        assertThat(at.counts(older)).isTrue();

        at.cluster.crash(older);
        at.pass(30);

        assertThat(at.counts(1 - older)).isFalse();
    }

    @Test
    void aRetiredMemberThatResumesWhileItsPeerLeavesFirstCatchesUp() {
        NumberedCluster at = NumberedCluster.fixed(2, 2);
        int older = at.byAge(0);
        at.cluster.stall(1 - older, Duration.ofSeconds(25));
        at.pass(20);
        assertThat(at.counts(older)).isTrue();
        at.node(older).leave().subscribe();
        at.pass(4);
        at.cluster.faults().thinLink(1 - older, 20_000); // the leave overtakes the state
        at.cluster.runUntil(() -> at.node(1 - older).members().size() == 1, Duration.ofSeconds(10));

        assertThat(at.counts(1 - older)).isTrue();
    }

    @Test
    void aMinorityTakesOverOnlyWhenTheKilledMembersAreNoLongerListed() {
        NumberedCluster at = NumberedCluster.listed(3);
        at.cluster.crash(0);
        at.cluster.crash(1);
        assertThat(at.counts(2)).isFalse();

        at.listed.removeAll(Set.of(0, 1));
        at.pass(13);

        assertThat(at.timeToCount(2)).isLessThan(PROMPT);
    }

    @Test
    void aSurvivorOfAFixedListContinuesWhenOneOfTwoKilledMembersRestarts() {
        NumberedCluster at = NumberedCluster.fixed(3, 3);
        at.cluster.crash(0);
        at.cluster.crash(1);
        assertThat(at.counts(2)).isFalse();

        at.cluster.replace(0);

        assertThat(at.counts(2)).isTrue();
        assertThat(at.counts(0)).isTrue();
    }

    @Test
    void aMinorityWaitsForKilledMembersThatHaveStorage() {
        NumberedCluster at = NumberedCluster.listed(SimulatedCluster.builder().storage(SyncPolicy.EVERY_SECOND));
        at.cluster.crash(0);
        at.cluster.crash(1);
        at.listed.removeAll(Set.of(0, 1));
        at.pass(30);
        assertThat(at.counts(2)).isFalse();

        at.cluster.replace(0);
        at.cluster.replace(1);

        assertThat(at.counts(2)).isTrue();
    }

    @Test
    void aMinorityBehindARejectingFirewallDoesNotTakeOver() {
        NumberedCluster at = NumberedCluster.fixed(3, 1);

        at.cluster.faults().reject(Set.of(0), Set.of(1, 2));
        at.pass(30);

        assertThat(at.counts(1)).isTrue();
        assertThat(at.counts(0)).isFalse();
    }

    @Test
    void aMinorityDoesNotTakeOverFromSilentMembersThatAreNoLongerListed() {
        NumberedCluster at = NumberedCluster.listed(3);

        at.cutOff(2);
        at.listed.removeAll(Set.of(0, 1));
        at.pass(30);

        assertThat(at.counts(0)).isTrue();
        assertThat(at.counts(2)).isFalse();
    }

    @Test
    void aReplacementCountsOnceTheSilentOlderMemberIsNoLongerListed() {
        NumberedCluster at = NumberedCluster.listed(2);
        int older = at.byAge(0);
        at.cutOff(older);
        at.pass(15);
        int added = at.add();
        at.cutOff(older);
        at.awaitReady(added);
        assertThat(at.counts(added)).isFalse();
        assertThat(at.node(added).currentQuorum().isMajority()).isFalse();

        at.cluster.crash(older);
        at.listed.remove(older);
        at.pass(13);

        assertThat(at.timeToCount(added)).isLessThan(PROMPT);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aRestartOfAllByAKillKeepsTheStoredNumbers(int members) {
        NumberedCluster at = NumberedCluster.listed(
                SimulatedCluster.builder().members(members).storage(SyncPolicy.EVERY_SECOND));
        at.pass(2);

        at.listed.forEach(at.cluster::crash);
        at.pass(5);
        at.listed.forEach(at.cluster::replace);
        at.listed.forEach(at::awaitReady);

        assertThat(at.timeToCount(0)).isLessThan(Duration.ofSeconds(1));
    }

    @Test
    void aMemberThatStartsWhileCutOffIsReadyButDoesNotCount() {
        NumberedCluster at = NumberedCluster.fixed(3, 3);
        at.cluster.stop(2);
        at.pass(5);
        at.cutOff(2);
        at.cluster.replace(2);
        at.awaitReady(2);

        assertThat(at.counts(2)).isFalse();
        assertThat(at.node(2).currentQuorum().advice())
                .startsWith("These seeds do not answer: node-0:7946, node-1:7946.");
        at.cluster.heal();
        assertThat(at.counts(2)).isTrue();
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4})
    void aMemberOutsideItsSeedsFoundsNothingAndDoesNotHurryTheRestartedSeed(int seconds) {
        NumberedCluster at = NumberedCluster.fixed(3, 1);
        at.cluster.stop(0);
        at.cluster.stop(2);
        at.pass(40);
        at.cluster.replace(2);
        at.awaitReady(2);
        assertThat(at.counts(2)).isFalse();
        assertThat(at.node(2).currentQuorum().advice())
                .startsWith("This member is not among its seeds, and has reached none of them: node-0:7946.");

        at.cutOff(0); // after a silent host, a member takes up to 5 s to dial it again
        at.pass(10 + seconds);
        at.cluster.heal();
        at.cluster.replace(0);

        assertThat(at.counts(0)).isTrue();
        assertThat(at.counts(2)).isTrue();
    }

    @Test
    void theErrorAndTheQuorumNameTheAbsentVotersAndTheRemedyWorks() {
        NumberedCluster at = NumberedCluster.listed(3);
        at.cutOff(2);
        at.cluster.crash(0);
        at.cluster.crash(1);
        List<String> log = LogLines.withInfo("dev.grapevine.runtime.node.NodeLog", () -> at.pass(40));

        Quorum quorum = at.node(2).currentQuorum();
        assertThat(quorum.isMajority()).isFalse();
        assertThat(quorum.absent()).containsExactlyInAnyOrder("node-0", "node-1");
        assertThat(quorum.advice())
                .contains("node-0", "node-1", "return or are replaced", "grapevine.retire-absent-members=true");
        assertThat(log).filteredOn(line -> line.contains("no majority")).hasSize(1);
        assertThatThrownBy(() -> at.cluster.await(
                        at.node(2).leases().tryRun("import", lease -> Mono.empty()), Duration.ofMinutes(1)))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageEndingWith(quorum.advice());

        assertThat(at.cluster.await(at.node(2).retireAbsentMembers(), PROMPT)).isEqualTo(2);
        assertThat(at.timeToCount(2)).isLessThan(PROMPT);
    }

    @Test
    void theRemedyFoundsAVoterSetBesideSilentSeeds() {
        NumberedCluster at = NumberedCluster.unused(2, 2);
        at.cutOff(0);
        at.cluster.crash(0);
        at.cluster.restart(1);
        at.awaitReady(1);
        assertThat(at.counts(1)).isFalse();

        at.cluster.await(at.node(1).retireAbsentMembers(), PROMPT);

        assertThat(at.timeToCount(1)).isLessThan(PROMPT);
    }

    @Test
    void aClusterThatUsesNoMajorityTracksNoVoters() {
        NumberedCluster at = NumberedCluster.unused(3, 3);
        at.cluster.await(at.node(0).map("flags", Codecs.utf8()).put("beta", "on"), PROMPT);
        assertThat(at.node(1).trackedQuorum()).isEmpty();

        at.node(0).leases();
        at.pass(1);

        assertThat(at.node(1).trackedQuorum()).map(Quorum::isMajority).contains(true);
    }

    @Test
    void theFirstUseDoesNotWaitForAPausedMember() {
        NumberedCluster at = NumberedCluster.unused(3, 3);

        at.cluster.stall(2, Duration.ofSeconds(6));

        assertThat(at.timeToCount(0)).isLessThan(PROMPT);
    }

    @Test
    void aFirstUseWithStorageDoesNotWaitForMembersThatWereLostOneByOne() {
        NumberedCluster at =
                NumberedCluster.unused(SimulatedCluster.builder().members(5).storage(SyncPolicy.EVERY_SECOND));

        for (int lost = 2; lost < 5; lost++) {
            at.cluster.crash(lost);
            at.pass(10);
        }

        assertThat(at.timeToCount(0)).isLessThan(PROMPT);
    }

    @Tag("ci")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFirstUseAfterAnHourOfPartitionFailsOnTheSmallerSide(boolean hasStorage) {
        SimulatedClusterBuilder builder = SimulatedCluster.builder().seedMembers(3);
        NumberedCluster at = NumberedCluster.unused(hasStorage ? builder.storage(SyncPolicy.EVERY_SECOND) : builder);
        at.cutOff(0);
        at.pass(70 * 60);

        assertThat(at.counts(1)).isTrue();
        assertThat(at.counts(0)).isFalse();
        at.cluster.heal();
        at.pass(30);
        assertThat(at.counts(0)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 30})
    void aFirstUseDuringAPartitionSucceedsOnlyOnTheLargerSide(int secondsLater) {
        NumberedCluster at = NumberedCluster.unused(5, 1);
        at.cutOff(0, 1);
        at.pass(secondsLater);

        assertThat(at.counts(0)).isFalse();
        assertThat(at.counts(4)).isTrue();
        at.cluster.heal();
        assertThat(at.counts(0)).isTrue();
        assertThat(at.counts(3)).isTrue();
    }

    @Test
    void aDirectoryOfMembersThatStoppedTogetherLacksNoNumber() {
        NumberedCluster at =
                NumberedCluster.listed(SimulatedCluster.builder().members(2).storage(SyncPolicy.EVERY_SECOND));
        List.of(0, 1).forEach(member -> at.node(member).leave().subscribe());
        at.pass(1);
        assertThat(at.counts(1)).isTrue();
        at.cluster.stop(0);
        at.pass(5);
        at.counts(1); // it may fail, but the restarted member must not repeat its number
        at.cluster.stop(1);
        at.pass(5);

        at.cluster.replace(0);
        at.awaitReady(0);

        assertThat(at.counts(0)).isTrue();
    }

    @Test
    void twoOfThreeThatReturnFromAPowerCutReportThatTheyWait() {
        NumberedCluster at = NumberedCluster.listed(SimulatedCluster.builder().storage(SyncPolicy.EVERY_SECOND));
        at.pass(2);
        at.cluster.faults().cutAllPower();
        List.of(0, 1).forEach(at.cluster::replace);
        at.pass(20);

        assertThat(at.counts(0)).isFalse();
        assertThat(at.node(0).currentQuorum().isMajority()).isFalse();
        assertThat(at.node(0).currentQuorum().advice()).contains("retireAbsentMembers()");
        at.cluster.await(at.node(0).retireAbsentMembers(), PROMPT);
        assertThat(at.counts(0)).isTrue();
    }

    @Test
    void membersThatStopTogetherHandOutEachNumberOnce() {
        NumberedCluster at = NumberedCluster.listed(2);
        List.of(0, 1).forEach(member -> at.node(member).leave().subscribe());
        at.pass(1);

        assertThat(at.counts(0)).isTrue();
        assertThat(at.counts(1)).isTrue();
        at.cluster.stop(0);
        at.pass(5);

        assertThat(at.counts(1)).isTrue();
    }
}
