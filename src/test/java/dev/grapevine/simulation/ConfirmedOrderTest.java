package dev.grapevine.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.replicated.Replicas;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A confirmed operation takes effect after those that completed before it. */
@Tag("ci")
class ConfirmedOrderTest extends StateScenario {

    private static final Replicas MAJORITY = Replicas.majority();

    @ParameterizedTest
    @ValueSource(ints = {0, -2, -3600})
    @Tag("full")
    void theLaterOperationWinsWhateverTheClockSays(int skewSeconds) {
        start(5, 1);
        cluster.faults().latency(Duration.ofMillis(1), Duration.ofMillis(10)).clock(4, Duration.ofSeconds(skewSeconds));
        Map<String, String> expected = new HashMap<>();
        for (int i = 0; i < 200; i++) {
            await(map(0).put("put" + i, "first", MAJORITY, LIMIT)
                    .then(map(4).put("put" + i, "second", MAJORITY, LIMIT)));
            await(map(0).put("gone" + i, "first", MAJORITY, LIMIT).then(map(4).remove("gone" + i, MAJORITY, LIMIT)));
            expected.put("put" + i, "second");
        }
        pass(1);

        assertThat(atAll(member -> map(member).snapshot())).containsOnly(expected);
    }

    @Test
    void anIsolatedMemberGetsNoMajorityForARemovalOfNothing() {
        start(3, 1);
        cluster.partition(Set.of(2), Set.of(0, 1));
        pass(40);

        assertThat(outcome(map(2).remove("token", MAJORITY, LIMIT)))
                .contains(
                        "Members required: 2; confirmed: 1 (this member). Absent voters: ",
                        "Too few members are present (1)");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void aRestartedMemberDoesNotMakeAMajorityReadStale(int seed) {
        start(3, seed);
        await(map(0).put("k", "old", Replicas.all(), LIMIT));
        Partition cut = cluster.faults().reject(Set.of(2), Set.of(0, 1));
        pass(1);
        await(map(0).put("k", "new", MAJORITY, LIMIT));
        cluster.crash(1);
        cluster.partition(Set.of(0), Set.of(1, 2));
        cut.heal();
        cluster.restart(1);
        await(cluster.node(1).ready());

        assertThat(outcome(map(1).caughtUp(MAJORITY, LIMIT))).contains("recently started");
        assertThat(outcome(map(2).caughtUp(MAJORITY, LIMIT))).contains("recently started");
        cluster.heal();
        await(map(1).caughtUp(MAJORITY, Duration.ofMinutes(1)));
        assertThat(map(1).get("k")).isEqualTo("new");
    }

    @Test
    void twoOfThreeExpectedMembersAreAMajorityOfANewCluster() {
        cluster = SimulatedCluster.builder().members(2).expectedMembers(3).start();
        await(cluster.node(0).ready());

        assertThat(outcome(map(0).put("k", "v", MAJORITY, LIMIT))).isEqualTo("confirmed");
    }

    @Test
    void aMemberThatHasMetNobodyYetDoesNotConfirmAlone() {
        start(3, 1);
        await(map(0).put("k", "v", Replicas.all(), LIMIT));
        cluster.crash(2);
        cluster.faults().latency(Duration.ofMillis(100), Duration.ZERO);
        cluster.restart(2);
        pass(0.01);

        assertThat(await(map(2).awaitConverged(LIMIT).then(Mono.fromSupplier(() -> map(2).get("k")))))
                .isEqualTo("v");
    }

    @Test
    void callsOfOneMemberTakeEffectInTheirOrder() {
        start(3, 1);
        await(Mono.when(
                map(0).put("a", "1", Replicas.all(), LIMIT),
                map(0).put("a", "2", MAJORITY, LIMIT),
                map(0).put("b", "1", MAJORITY, LIMIT),
                map(0).remove("b")));
        pass(1);

        assertThat(atAll(member -> map(member).snapshot())).containsOnly(Map.of("a", "2"));
    }

    @Test
    void aWriteThatCouldNotBeOrderedFailsInsteadOfLosingSilently() {
        start(3, 1);
        cluster.faults().clock(2, Duration.ofMinutes(-5));
        cluster.partition(Set.of(2), Set.of(0, 1));
        await(map(0).put("k", "first", MAJORITY, LIMIT));
        cluster.scheduler().schedule(cluster::heal, 61, TimeUnit.SECONDS);

        assertThat(outcome(map(2).put("k", "second", MAJORITY, Duration.ofMinutes(2))))
                .contains("Another member wrote the same key");
    }

    @Test
    void aStalledMemberDoesNotKeepAWriteFromTheOthers() {
        start(3, 1);
        cluster.stall(2, Duration.ofSeconds(2));
        Mono<Void> call = map(0).put("k", "v", Replicas.all(), LIMIT).cache();
        call.subscribe();
        pass(0.5);

        assertThat(map(1).get("k")).isEqualTo("v");
        assertThat(outcome(call)).isEqualTo("confirmed");
    }

    @Test
    @Tag("full")
    void aBurstIsConfirmedOverSlowLinks() {
        start(3, 1);
        cluster.faults().latency(Duration.ofMillis(150), Duration.ZERO);
        await(Flux.range(0, 10_000)
                .flatMap(i -> map(i % 3).put("k" + i, "v", MAJORITY, LIMIT), 10_000)
                .then());
        pass(1);

        assertThat(atAll(member -> map(member).size())).containsOnly(10_000);
    }

    @Test
    void theSurvivorsOfACrashDuringTheFirstStartAreAMajority() {
        cluster =
                SimulatedCluster.builder().members(3).expectedMembers(3).seed(1).start();
        cluster.runUntil(() -> cluster.bytesSent(2, 1) > 0 && cluster.bytesSent(2, 0) > 0, LIMIT);
        pass(0.02);
        cluster.crash(2);
        pass(30);

        assertThat(outcome(map(0).put("k", "v", MAJORITY, LIMIT))).isEqualTo("confirmed");
    }
}
