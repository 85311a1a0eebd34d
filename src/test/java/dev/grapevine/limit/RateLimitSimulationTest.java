package dev.grapevine.limit;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.simulation.Seeds;
import dev.grapevine.simulation.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How often a limit is granted while members come, go and fail. */
@NullMarked
class RateLimitSimulationTest {

    private static final int PERMITS = 100;
    private static final RateLimit LIMIT = RateLimit.of(PERMITS, ofDays(100));
    private static final int KEYS = 8;

    private static final class Scenario {
        final SimulatedCluster cluster;
        final SplittableRandom random;
        final Map<Integer, RateLimiter> limiters = new HashMap<>();
        /** The members that a load balancer sends calls to. */
        final List<Integer> serving = new ArrayList<>();

        final Map<String, Integer> granted = new TreeMap<>();
        Duration slowest = Duration.ZERO;
        int open;

        Scenario(long seed, int members) {
            random = new SplittableRandom(seed);
            cluster = SimulatedCluster.builder()
                    .members(members)
                    .seed(seed)
                    .clockSkew(ofSeconds(20))
                    .start();
            cluster.awaitMembership(ofSeconds(20));
            for (int member = 0; member < members; member++) {
                serving.add(member);
            }
            cluster.onStart((index, node) -> limiters.put(index, node.rateLimiter("api", LIMIT)));
        }

        void call(int member, String key) {
            Duration start = cluster.time();
            open++;
            limiters.get(member).tryAcquire(key).subscribe(verdict -> {
                open--;
                granted.merge(key, verdict.isGranted() ? 1 : 0, Integer::sum);
                Duration took = cluster.time().minus(start);
                slowest = took.compareTo(slowest) > 0 ? took : slowest;
            });
        }

        void step() {
            call(serving.get(random.nextInt(serving.size())), "key" + random.nextInt(KEYS));
            cluster.advance(ofMillis(2));
        }

        void load(Duration duration) {
            for (Duration end = cluster.time().plus(duration); cluster.time().compareTo(end) < 0; ) {
                step();
            }
        }

        void add() {
            int member = cluster.size();
            cluster.grow(member + 1);
            while (!cluster.isRunning(member)) {
                step();
            }
            var ready = cluster.node(member).ready().toFuture();
            while (!ready.isDone()) {
                step();
            }
            serving.add(member);
        }

        /** The member still gets calls after it has left, as a web server does. */
        void remove(int member) {
            var left = cluster.node(member).leave().toFuture();
            while (!left.isDone()) {
                step();
            }
            load(ofMillis(20));
            serving.remove((Integer) member);
            cluster.stop(member);
        }

        /** Uses up what is left, and returns each key's total. */
        Map<String, Integer> totals() {
            for (int call = 0; call < 2 * PERMITS * KEYS; call++) {
                call(serving.get(call / KEYS % serving.size()), "key" + call % KEYS);
            }
            assertThat(cluster.runUntil(() -> open == 0, ofSeconds(5)))
                    .as("all calls are answered")
                    .isTrue();
            return granted;
        }
    }

    private static void run(int members, Consumer<Scenario> test) {
        Seeds.run("RateLimitSimulationTest", 200, seed -> test.accept(new Scenario(seed, members)));
    }

    /** A key gets about two of the calls in the 25 ms by which a copy lags. */
    private static void assertWithinLag(int total) {
        assertThat(total).isBetween(PERMITS, PERMITS + 8);
    }

    @Test
    void exactlyTheLimitPassesOfSimultaneousCallsRightAfterTheLimitersOpen() {
        run(3, scenario -> {
            for (int call = 0; call < 600; call++) {
                scenario.call(call % 3, "ann");
            }
            scenario.cluster.advance(ofMillis(200));

            assertThat(scenario.open).isZero();
            assertThat(scenario.granted).containsExactly(Map.entry("ann", PERMITS));
        });
    }

    @Test
    @Tag("ci")
    void aRollingDeployUnderLoadGrantsExactlyTheLimit() {
        run(3, scenario -> {
            scenario.load(ofMillis(300));
            for (int old = 0; old < 3; old++) {
                scenario.add();
                scenario.remove(old);
            }

            assertThat(scenario.totals().values()).containsOnly(PERMITS);
            assertThat(scenario.slowest).isLessThan(ofMillis(200));
        });
    }

    @Test
    void aJoiningMemberGrantsNothingToExhaustedKeysAndDropsTheBucketsFromBeforeItsStart() {
        run(2, scenario -> {
            scenario.totals();
            scenario.cluster.onStart((index, node) -> {
                Runnable callAll = () -> IntStream.range(0, KEYS).forEach(key -> scenario.call(index, "key" + key));
                callAll.run(); // the new member is not bound yet, and grants one permit alone
                node.joinState().take(1).subscribe(joining -> callAll.run());
            });
            scenario.cluster.grow(3);
            scenario.cluster.advance(ofSeconds(3));
            scenario.serving.add(0, 2);

            assertThat(scenario.totals().values()).containsOnly(PERMITS + 1);
        });
    }

    @Test
    void anOnlyInstanceHandsItsBucketsToItsSuccessor() {
        run(1, scenario -> {
            scenario.load(ofMillis(300));
            scenario.add();
            scenario.remove(0);

            assertThat(scenario.totals().values()).containsOnly(PERMITS);
        });
    }

    @Test
    @Tag("ci")
    void membersThatStopTogetherHandTheirBucketsToTheLast() {
        run(4, scenario -> {
            scenario.load(ofMillis(300));
            scenario.serving.retainAll(Set.of(3));
            scenario.load(ofMillis(50));
            for (int member = 0; member < 3; member++) {
                scenario.cluster.stop(member);
            }
            scenario.load(ofMillis(500));

            assertThat(scenario.totals().values()).containsOnly(PERMITS);
        });
    }

    @Test
    @Tag("ci")
    void aFrozenMemberDelaysCallsByASecondAndGrantsOnlyItsLastPermitsAgain() {
        run(3, scenario -> {
            scenario.load(ofMillis(300));
            scenario.serving.remove((Integer) 2);
            scenario.load(ofMillis(50));
            scenario.cluster.stall(2, ofSeconds(3));
            scenario.load(ofMillis(1_200));
            assertThat(scenario.slowest).isLessThan(ofMillis(1_100));
            scenario.cluster.advance(ofSeconds(1));
            scenario.slowest = Duration.ZERO;
            scenario.load(ofMillis(500));
            assertThat(scenario.slowest).as("once it is known").isLessThan(ofMillis(50));
            scenario.cluster.advance(ofSeconds(2));

            assertThat(scenario.totals().values()).allSatisfy(RateLimitSimulationTest::assertWithinLag);
        });
    }

    @Test
    @Tag("ci")
    void aCrashGrantsOnlyTheLastPermitsAgain() {
        run(3, scenario -> {
            scenario.load(ofMillis(300));
            scenario.serving.remove((Integer) 2);
            scenario.load(ofMillis(50));
            scenario.cluster.crash(2);
            scenario.load(ofSeconds(2));

            assertThat(scenario.totals().values()).allSatisfy(RateLimitSimulationTest::assertWithinLag);
            assertThat(scenario.slowest).isLessThan(ofMillis(1_100));
        });
    }

    @Test
    @Tag("ci")
    void eachSideOfAPartitionGrantsTheLimitOnceAndHealingGrantsNoMore() {
        run(3, scenario -> {
            scenario.load(ofMillis(100));
            scenario.cluster.partition(Set.of(0, 1), Set.of(2));
            scenario.load(ofSeconds(3));
            Map<String, Integer> during = new TreeMap<>(scenario.totals());
            assertThat(during.values()).allSatisfy(total -> assertThat(total).isBetween(PERMITS, 2 * PERMITS));
            assertThat(scenario.slowest).isLessThan(ofMillis(1_100));
            scenario.cluster.advance(ofSeconds(30));
            scenario.cluster.heal();
            scenario.cluster.awaitMembership(ofSeconds(60));
            scenario.cluster.advance(ofSeconds(2));

            assertThat(scenario.totals()).isEqualTo(during);
        });
    }

    @Test
    void aMemberWithoutALimiterHoldsNoBuckets() {
        SimulatedCluster cluster = SimulatedCluster.builder().members(3).start();
        cluster.awaitMembership(ofSeconds(20));
        cluster.advance(ofSeconds(5));
        RateLimit once = RateLimit.of(1, ofDays(1));
        RateLimiter first = cluster.node(0).rateLimiter("api", once);
        for (int key = 0; key < 20; key++) {
            cluster.await(first.tryAcquire("key" + key), ofMillis(100));
        }
        cluster.crash(2);
        cluster.advance(ofSeconds(30));

        RateLimiter late = cluster.node(1).rateLimiter("api", once);

        for (int key = 0; key < 20; key++) {
            assertThat(cluster.await(late.tryAcquire("key" + key).map(RateLimiter.Verdict::isGranted), ofMillis(100)))
                    .isFalse();
        }
    }
}
