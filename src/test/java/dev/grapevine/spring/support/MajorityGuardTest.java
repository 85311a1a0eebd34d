package dev.grapevine.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.codec.Codecs;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Quorum;
import dev.grapevine.protocol.jobs.JobFormat;
import dev.grapevine.queue.JobOptions;
import dev.grapevine.simulation.SimulatedCluster;
import dev.grapevine.simulation.SimulatedClusterBuilder;
import dev.grapevine.spring.support.MajorityGuard.NoMajorityException;
import dev.grapevine.spring.support.MajorityGuard.UnconfirmedException;
import dev.grapevine.storage.SyncPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

@NullMarked
@Tag("ci")
class MajorityGuardTest {

    private static final Duration LIMIT = Duration.ofMinutes(2);

    private static SimulatedCluster start(int members) {
        return start(SimulatedCluster.builder().members(members));
    }

    /** Member 0 has written a map, a set and a delayed job. No member has used a majority. */
    private static SimulatedCluster start(SimulatedClusterBuilder builder) {
        SimulatedCluster cluster = builder.seed(1).start();
        cluster.awaitMembership(LIMIT);
        cluster.await(cluster.node(0).map("carts", Codecs.utf8()).put("ada", "tea"), LIMIT);
        cluster.await(cluster.node(0).set("tags", Codecs.utf8()).add("new"), LIMIT);
        JobOptions later = JobOptions.defaults().withId("reminder").withDelay(Duration.ofDays(1));
        cluster.await(cluster.node(0).queue("mails", Codecs.utf8()).enqueue("text", later), LIMIT);
        cluster.advance(Duration.ofSeconds(10));
        return cluster;
    }

    private static void trackVoters(SimulatedCluster cluster) {
        cluster.node(0).currentQuorum();
        cluster.advance(Duration.ofSeconds(5));
    }

    private static @Nullable Boolean guarded(SimulatedCluster cluster, int member, String store, Mono<Boolean> change) {
        MajorityGuard guard = new MajorityGuard(cluster.node(member));
        return cluster.await(guard.check(store).then(guard.confirm(store, change)), LIMIT);
    }

    private static @Nullable Boolean drop(SimulatedCluster cluster, int member) {
        return guarded(cluster, member, "carts", cluster.node(member).dropStore("carts"));
    }

    private static @Nullable Boolean cancel(SimulatedCluster cluster, int member) {
        return guarded(cluster, member, JobFormat.STORE, cancellation(cluster, member));
    }

    private static Mono<Boolean> cancellation(SimulatedCluster cluster, int member) {
        return cluster.node(member).queueAdmin("mails").cancel("reminder");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void aHealthyClusterOfAnySizeConfirmsAChangeWithoutDelay(int members) {
        SimulatedCluster cluster = start(members);
        Duration before = cluster.time();

        assertThat(drop(cluster, members - 1)).isTrue();
        assertThat(cancel(cluster, members - 1)).isTrue();

        assertThat(cluster.time().minus(before)).isLessThan(Duration.ofSeconds(1));
    }

    @ParameterizedTest
    @CsvSource({"0, true", "1, true", "0, false", "1, false"})
    void theSurvivorOfTwoMembersStillActs(int crashed, boolean isTracked) {
        SimulatedCluster cluster = start(2);
        if (isTracked) {
            trackVoters(cluster);
        }

        cluster.crash(crashed);
        cluster.advance(Duration.ofSeconds(30));

        assertThat(cancel(cluster, 1 - crashed)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 60})
    void anIsolatedMemberChangesNothingEvenBeforeItNoticesThePartition(int seconds) {
        for (boolean isTracked : List.of(true, false)) {
            SimulatedCluster cluster = start(3);
            if (isTracked) {
                trackVoters(cluster);
            }
            cluster.partition(Set.of(0), Set.of(1, 2));
            cluster.advance(Duration.ofSeconds(seconds));

            assertThatThrownBy(() -> cancel(cluster, 0)).isInstanceOf(NoMajorityException.class);
            assertThatThrownBy(() -> drop(cluster, 0)).isInstanceOf(NoMajorityException.class);

            assertThat(cluster.node(0).storeStats()).hasSize(2);
            assertThat(cluster.node(0).queueStats()).hasSize(1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"carts", "tags", JobFormat.STORE})
    void aPartitionAfterTheCheckLeavesTheChangeUnconfirmed(String store) {
        SimulatedCluster cluster = start(3);
        Mono<Boolean> change = store.equals(JobFormat.STORE)
                ? cancellation(cluster, 0)
                : cluster.node(0).dropStore(store);
        MajorityGuard guard = new MajorityGuard(cluster.node(0));
        cluster.await(guard.check(store), LIMIT);

        cluster.partition(Set.of(0), Set.of(1, 2));

        assertThatThrownBy(() -> cluster.await(guard.confirm(store, change), LIMIT))
                .isInstanceOf(UnconfirmedException.class);
    }

    @Test
    void aConfirmedDropOfADataTypeHasReachedASecondMember() {
        SimulatedCluster cluster = start(2);

        assertThat(guarded(cluster, 0, "tags", cluster.node(0).dropStore("tags")))
                .isTrue();
        cluster.crash(0);
        cluster.advance(Duration.ofSeconds(10));

        assertThat(cluster.node(1).storeStats()).hasSize(1);
    }

    @Test
    void aFirstUseDuringAPartitionFindsTheMajorityOnOneSideOnly() {
        SimulatedCluster cluster = start(3);
        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(Duration.ofMinutes(1));

        trackVoters(cluster);

        assertThat(cluster.node(0).trackedQuorum()).map(Quorum::isMajority).contains(false);
        assertThat(drop(cluster, 1)).isTrue();
    }

    @Test
    void theMajorityActsAndNamesTheMemberThatLacksTheChange() {
        SimulatedCluster cluster = start(3);
        cluster.partition(Set.of(0), Set.of(1, 2));

        assertThat(drop(cluster, 1)).isTrue();

        assertThat(cluster.await(new MajorityGuard(cluster.node(1)).stragglers("carts"), LIMIT))
                .extracting(Member::origin)
                .containsExactly(cluster.origin(0));
    }

    @Test
    void retiringTheAbsentMembersEndsTheRefusal() {
        SimulatedCluster cluster = start(3);
        trackVoters(cluster);
        cluster.partition(Set.of(0), Set.of(1, 2));
        cluster.advance(Duration.ofSeconds(30));
        assertThatThrownBy(() -> drop(cluster, 0)).hasMessageContaining("Absent voters");

        cluster.await(cluster.node(0).retireAbsentMembers(), LIMIT);

        assertThat(drop(cluster, 0)).isTrue();
    }

    @ParameterizedTest
    @EnumSource(value = SyncPolicy.class, mode = EnumSource.Mode.EXCLUDE, names = "ALWAYS")
    void fullDisksDoNotPreventTheDropThatMayFreeThem(SyncPolicy policy) {
        SimulatedCluster cluster = start(SimulatedCluster.builder().members(3).storage(policy));
        trackVoters(cluster);
        for (int member = 0; member < 3; member++) {
            cluster.disk(member).capacity(0);
        }
        cluster.await(cluster.node(0).map("carts", Codecs.utf8()).put("bob", "jam"), LIMIT);
        cluster.advance(Duration.ofSeconds(5));

        MajorityGuard guard = new MajorityGuard(cluster.node(0));
        Mono<Boolean> drop = guard.confirm("carts", cluster.node(0).dropStore("carts"));
        cluster.await(guard.check("carts").then(drop).onErrorComplete(UnconfirmedException.class), LIMIT);
        cluster.advance(Duration.ofSeconds(10));

        assertThat(cluster.node(2).storeStats()).hasSize(1);
    }
}
