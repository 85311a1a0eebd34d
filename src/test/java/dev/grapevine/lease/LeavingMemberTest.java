package dev.grapevine.lease;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.codec.Codecs;
import dev.grapevine.replicated.NotConfirmedException;
import dev.grapevine.replicated.Replicas;
import dev.grapevine.simulation.Seeds;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.test.StepVerifier;

/** Spring leaves the cluster first, and then drains requests and handlers that still take leases. */
@Tag("ci")
class LeavingMemberTest {

    private static final Duration SOON = ofSeconds(30);

    private static SimulatedCluster start(int members, int expected) {
        SimulatedCluster cluster = SimulatedCluster.builder()
                .members(members)
                .expectedMembers(expected)
                .seed(3)
                .start();
        cluster.awaitMembership(SOON);
        cluster.advance(ofSeconds(5));
        return cluster;
    }

    @ParameterizedTest
    @CsvSource({
        "all, 1, 1, 1, 0",
        "all, 2, 1, 1, 0",
        "all, 3, 1, 2, 0",
        "all, 2, 1, 2, 1",
        "all, 3, 1, 3, 2",
        "majority, 2, 1, 1, 0",
        "majority, 2, 2, 1, 1",
        "majority, 4, 3, 1, 0",
        "majority, 4, 3, 2, 0",
        "majority, 2, 1, 2, 1",
        "majority, 3, 3, 3, 0",
        "majority, 5, 3, 5, 0"
    })
    @Tag("full")
    void oneOfSimultaneousCallersIsTheFirst(String rule, int members, int expected, int leaving, int refused) {
        SimulatedCluster cluster = start(members, expected);
        for (int member = 0; member < leaving; member++) {
            cluster.await(cluster.node(member).leave(), SOON);
            cluster.advance(ofMillis(500));
        }

        for (int round = 0; round < 40; round++) {
            String name = "n" + round;
            long stagger = round * 250_000L;
            List<Boolean> answers = cluster.await(
                    Flux.range(0, members)
                            .flatMap(member -> Mono.delay(Duration.ofNanos(member * stagger), cluster.scheduler())
                                    .then(cluster.node(member)
                                            .leases(rule.equals("all") ? Replicas.all() : Replicas.majority())
                                            .once(name, Duration.ofHours(1))
                                            .onErrorComplete(LeaseUnavailableException.class)))
                            .collectList(),
                    SOON);

            assertThat(answers).as(name).containsOnlyOnce(true).hasSizeGreaterThanOrEqualTo(members - refused);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 4, 6, 8, 10, 15, 20, 50})
    void aJoinerGainsItsVoteAlthoughAPeerLeavesDuringItsInitialSync(int millis) {
        SimulatedCluster cluster = start(2, 3);
        cluster.grow(3);
        cluster.advance(ofMillis(millis));
        cluster.await(cluster.node(1).leave(), SOON);
        cluster.stop(1);
        cluster.advance(ofSeconds(3));

        assertThat(cluster.await(cluster.node(0).leases(Replicas.majority()).once("a", SOON), SOON))
                .isTrue();
    }

    @Test
    void aStopWaitsForALockThatWasTakenAfterTheDrain() {
        SimulatedCluster cluster = start(3, 3);
        cluster.await(cluster.node(0).drain(), SOON);
        StepVerifier work = StepVerifier.create(cluster.node(0)
                        .leases(Replicas.majority())
                        .run("a", SOON, lease -> Mono.delay(ofSeconds(1), cluster.scheduler())))
                .expectNext(0L)
                .expectComplete()
                .verifyLater();
        cluster.advance(ofMillis(100));

        cluster.stop(0);
        cluster.advance(ofSeconds(2));

        work.verify(ofSeconds(1));
        assertThat(cluster.await(cluster.node(1).leases(Replicas.majority()).tryRun("a", Mono::just), SOON))
                .isTrue();
    }

    @Test
    void locksLastThroughTheDrainWhenAllMembersStopTogether() {
        SimulatedCluster cluster = start(3, 3);
        AtomicInteger done = new AtomicInteger();
        for (int member = 0; member < 3; member++) {
            cluster.node(member)
                    .leases(Replicas.majority())
                    .run("n" + member, SOON, lease -> Mono.delay(ofSeconds(15), cluster.scheduler()))
                    .onErrorComplete()
                    .subscribe(tick -> done.incrementAndGet());
        }
        cluster.advance(ofSeconds(1));

        List.of(0, 1, 2).forEach(cluster::stop);
        cluster.advance(SOON);

        assertThat(done).hasValue(3);
    }

    @Test
    @Tag("full")
    void aLockHasOneHolderWhileAllMembersLeaveAroundAPartition() {
        Seeds.run("lease.LeavingMemberTest", 100, seed -> {
            Random random = new Random(seed * 7_919);
            int size = 3 + random.nextInt(5);
            SimulatedCluster cluster = start(size, 2 + random.nextInt(2));
            AtomicInteger holders = new AtomicInteger();
            AtomicInteger most = new AtomicInteger();
            Mono<Long> work = Mono.using(
                    () -> most.accumulateAndGet(holders.incrementAndGet(), Math::max),
                    held -> Mono.delay(ofSeconds(2), cluster.scheduler()),
                    held -> holders.decrementAndGet());
            List<Set<Integer>> sides = List.of(new HashSet<>(), new HashSet<>());
            for (int member = 0; member < size; member++) {
                sides.get(member < 2 ? member : random.nextInt(2)).add(member);
                cluster.node(member)
                        .leases(Replicas.majority())
                        .run("a", ofSeconds(3), lease -> work)
                        .onErrorComplete()
                        .then(Mono.delay(ofMillis(200), cluster.scheduler()))
                        .repeat()
                        .subscribe();
                Mono.delay(ofMillis(random.nextInt(2_000)), cluster.scheduler())
                        .then(cluster.node(member).leave())
                        .subscribe();
            }
            cluster.advance(ofMillis(500 + random.nextInt(3_000)));
            cluster.partition(sides.get(0), sides.get(1));
            cluster.advance(ofSeconds(60));
            cluster.heal();
            cluster.advance(ofSeconds(20));

            assertThat(most).hasValue(1);
        });
    }

    @ParameterizedTest
    @CsvSource({"3, 0", "5, 0", "3, 1"})
    void aLockLastsThroughTheDrainWhileAMinorityIsPaused(int size, int joiners) {
        SimulatedCluster cluster = start(size, size);
        StepVerifier work = StepVerifier.create(cluster.node(0)
                        .leases(Replicas.majority())
                        .run("a", SOON, lease -> Mono.delay(ofSeconds(15), cluster.scheduler())))
                .expectNext(0L)
                .expectComplete()
                .verifyLater();
        cluster.advance(ofSeconds(1));

        for (int member = 1; member <= size / 2; member++) {
            cluster.stall(member, SOON);
        }
        cluster.stop(0);
        cluster.grow(size + joiners);
        cluster.advance(SOON);

        work.verify(ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4, 6, 1_000})
    @Tag("full")
    void aMemberThatHasLeftAndItsReplacementNeverBothHaveAMajority(int millis) {
        SimulatedCluster cluster = start(3, 3);
        cluster.await(cluster.node(2).leave(), SOON);
        cluster.advance(ofMillis(500));
        cluster.grow(4);
        cluster.partition(Set.of(2), Set.of(0, 3));
        cluster.advance(ofMillis(millis));
        cluster.partition(Set.of(1), Set.of(0, 3));

        assertThat(withMajority(cluster, 0, 2)).hasSizeLessThan(2);
    }

    @Test
    void onlyTheLatestMemberToLeaveARollingDeployCountsItself() {
        SimulatedCluster cluster = start(3, 3);
        cluster.await(cluster.node(2).leave(), SOON);
        cluster.grow(4);
        cluster.advance(ofSeconds(3));
        cluster.await(cluster.node(1).leave(), SOON);
        cluster.advance(ofSeconds(1));
        cluster.partition(Set.of(0, 2), Set.of(1, 3));

        assertThat(withMajority(cluster, 1, 2)).containsExactly(1);
    }

    private static List<Integer> withMajority(SimulatedCluster cluster, Integer... members) {
        Flux<Integer> confirmed = Flux.just(members).flatMap(member -> cluster.node(member)
                .map("a", Codecs.utf8())
                .put("k", "v", Replicas.majority(), SOON)
                .thenReturn(member)
                .onErrorComplete(NotConfirmedException.class));
        return cluster.await(confirmed.collectList(), SOON.multipliedBy(2));
    }

    @Test
    void aMajorityOfAMemberThatHasLeftIncludesAMajorityOfTheOthers() {
        SimulatedCluster cluster = start(4, 1);
        cluster.await(cluster.node(0).leave().and(cluster.node(3).leave()), SOON);
        cluster.advance(ofMillis(500));
        cluster.partition(Set.of(0, 1), Set.of(2, 3));

        Mono<Void> write = cluster.node(0).map("a", Codecs.utf8()).put("k", "v", Replicas.majority(), ofSeconds(2));

        assertThat(cluster.await(write.cast(Throwable.class).onErrorResume(Mono::just), SOON))
                .isInstanceOf(NotConfirmedException.class);
    }
}
